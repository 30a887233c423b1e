// What a node does: it writes, sends, applies and reports. All of it is shown to the judges, and
// what it sends goes to the network, perhaps altered.
#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/world/host.h"

namespace paxos::sim {

// ---- to its disk ----------------------------------------------------------------------------

// [D2] A node that was told of its disk's failure writes and says nothing more.
void Host::OnWrite(const std::vector<Record>& batch, PersistSeq seq) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, id_, seq);
  world_.observer.OnWrite(id_, batch, seq);
}
void Host::OnStored(const std::vector<Record>& batch, PersistSeq seq) {
  world_.observer.OnStored(id_, batch, seq);
}

void Host::OnSnapshotTaken(const SnapshotInfo& snapshot, const std::string& state) {
  world_.observer.OnSnapshotTaken(id_, snapshot, state);
}

void Host::OnNaming(const SnapshotNaming& naming) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, id_, naming);
  world_.observer.OnNaming(id_, naming);
}

// ---- to its peers and its owner ---------------------------------------------------------------

void Host::Send(Envelope envelope) {
  PAXOS_CHECK("INV-24", !knows_of_failure_, envelope);
  world_.observer.OnSend(envelope);
  if (const auto delay = mischief_.EchoAfter(envelope)) {
    Envelope echo = envelope;
    echo.to = id_;
    ArriveAfter(*delay, std::move(echo), &Host::OnMessage);
  }
  auto lie = strangers_.Answer(envelope);
  if (lie && (options_.levels.core < kMembersLevel || Strangers::IsCounted(lie->envelope.message)))
    ArriveAfter(lie->delay, std::move(lie->envelope), &Host::OnForged);
  if (auto nonsense = babble_.Answer(envelope))
    ArriveAfter(Duration{1}, *std::move(nonsense), &Host::OnForged);
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept != nullptr && world_.swarm.spares > 0)
    mischief_.SetVoters(
        program_->node().replica().configurations().VotersOf(accept->slot).voters());
  if (auto altered = mischief_.Alter(world_.queue.now(), std::move(envelope)))
    world_.network.Send(*std::move(altered));
}

// What does not come over the network does not outlive the process.
void Host::ArriveAfter(Duration delay, Envelope envelope, Arrival arrive) {
  world_.queue.After(delay, [this, envelope = std::move(envelope), arrive, life = lives_] {
    if (life == lives_ && program_ != nullptr) (this->*arrive)(envelope);
  });
}

void Host::OnApplied(const ApplyContext& context, const Applied& applied) {
  world_.observer.OnApply(id_, context, applied);
}

void Host::OnRestored(const SnapshotInfo& snapshot) { world_.observer.OnRestored(id_, snapshot); }

void Host::OnProposal(const Done& outcome, const std::optional<std::string>& /*reply*/) {
  world_.observer.OnOutcome(id_, outcome);
}

void Host::OnRead(const Done& outcome) { world_.observer.OnRead(id_, outcome); }

void Host::OnRole() {
  const Leading* leading = program_->node().replica().proposer().leading();
  if (leading == nullptr) return world_.observer.OnStepDown(id_);
  world_.observer.OnLead(id_, leading->ballot);
}

// [INV-25] The disk failed (74), or holds what cannot be read (65).
void Host::OnFailed(const Status& why) {
  const bool is_damage = why.code() == ErrorCode::kDamaged && !disk_.IsSound();
  PAXOS_CHECK("INV-25", why.code() == ErrorCode::kIo || is_damage, id_, why);
  world_.workload.OnEnd(id_, why);
}

}  // namespace paxos::sim
