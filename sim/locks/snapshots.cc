#include "sim/locks/snapshots.h"

#include "paxos/check.h"
#include "sim/faults/damage.h"
#include "sim/locks/spec/reads.h"

namespace paxos::sim {

void SnapshotProbe::Begin(Cluster& cluster) {
  cluster_ = &cluster;
  LookAtNext();
}

void SnapshotProbe::LookAtNext() {
  const std::vector<NodeId> nodes = cluster_->Present();
  LookAt(nodes[looks_++ % nodes.size()]);
  cluster_->queue().After(seconds{15}, [this] { LookAtNext(); });
}

void SnapshotProbe::LookAt(NodeId node) {
  const Host& host = cluster_->host(node);
  if (!host.IsUp()) return;
  const CommandIndex applied = cluster_->invariants().log().applied(node);
  const std::string snapshot = host.program()->Snapshot();
  if (restored_ && restored_->applied == applied)
    PAXOS_CHECK("INV-9", restored_->sessions.Snapshot() == snapshot, node, applied);
  restored_.emplace(options_);
  restored_->applied = applied;
  const Status status = restored_->sessions.Restore(snapshot);
  PAXOS_CHECK("INV-9", status.ok() && restored_->sessions.Snapshot() == snapshot, status);
  if (applied == spec_.locks().index()) AskRestored();
  LookAtDamaged(snapshot);
}

// What a snapshot leaves out is missing from both of two snapshots that are compared.
void SnapshotProbe::AskRestored() const {
  for (const auto space : {lockservice::KeySpace::kFlat, lockservice::KeySpace::kTree}) {
    for (const char* first : {"", "/", "//", "///"}) {
      const lockservice::ReadKeys read{space, {{first, ""}}};
      PAXOS_CHECK("INV-9", restored_->locks.Read(read) == spec_.locks().keys().Read(read), read);
    }
  }
  const lockservice::ReadKeys oldest{.list = {{"", ""}}, .at = spec_.locks().keys().forgotten()};
  PAXOS_CHECK("INV-9", restored_->locks.Read(oldest) == spec_.locks().keys().Read(oldest), oldest);
  for (const auto& [id, lease] : spec_.locks().leases()) {
    const lockservice::Query query = lockservice::DescribeLease{.lease = id};
    PAXOS_CHECK("INV-9", restored_->locks.Answer(query) == AnswerBy(spec_, query), query);
  }
  for (const LockSpec::Hold& hold : spec_.locks().holds()) {
    if (!hold.IsGranted()) continue;
    const std::string& name = hold.claim.name;
    for (const lockservice::Query& query : std::initializer_list<lockservice::Query>{
             lockservice::DescribeLock{name}, lockservice::DescribeLease{name},
             lockservice::Check{name, spec_.locks().NewestOn(name)}})
      PAXOS_CHECK("INV-9", restored_->locks.Answer(query) == AnswerBy(spec_, query), query);
  }
}

void SnapshotProbe::LookAtDamaged(const std::string& snapshot) const {
  constexpr std::uint64_t kDamagedSnapshots = 16;
  Tables tables(options_);
  for (std::uint64_t draw = 0; draw < kDamagedSnapshots; ++draw) {
    const std::string damaged = Damaged(snapshot, Mix(cluster_->queue().events_run(), draw));
    const std::string before = tables.sessions.Snapshot();
    const bool is_taken = tables.sessions.Restore(damaged).ok();
    const std::string after = tables.sessions.Snapshot();
    PAXOS_CHECK("INV-9", is_taken ? tables.sessions.Restore(after).ok() : after == before, draw);
  }
}

void SnapshotProbe::OnApply(NodeId /*node*/, const ApplyContext& context, const Applied& applied) {
  if (!restored_ || context.index != cluster_->invariants().log().After(restored_->applied)) return;
  restored_->applied = context.index;
  const GlobalLog::Numbered& command = cluster_->invariants().log().Find(context.index);
  const bool is_equal = restored_->sessions.Apply(context, command.command()) == applied;
  PAXOS_CHECK("INV-9", is_equal, context.index);
}

}  // namespace paxos::sim
