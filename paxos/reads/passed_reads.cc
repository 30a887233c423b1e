#include "paxos/reads/passed_reads.h"

#include "paxos/reads/read_index.h"

namespace paxos::detail {
namespace {

// A read whose id has this bit is not passed on. So none goes in a circle, and kUnleasedRead never
// becomes a read under a lease [N2].
constexpr std::uint64_t kNotPassedOn = std::uint64_t{1} << 63;
static_assert((kUnleasedRead.value() & kNotPassedOn) != 0);

// As for kUnleasedRead, it sets these reads apart from those of the node's owner.
std::uint64_t LifeOfPassedReads(const ReplicaView& view) { return ~view.options.life; }

}  // namespace

void PassedReads::Pass(const ReplicaView& view, Outbox& outbox, const ReadAsked& read) {
  const std::optional<NodeId> leader = view.leader_hint();
  if (!leader || *leader == read.by || (read.tag.id.value() & kNotPassedOn) != 0)
    return RefuseRead(view, outbox, read, Refusal::kNotLeader);
  const ReadId id{kNotPassedOn | ++passed_};
  if (const auto refusal = waiting_.Ask(id, view.now + 3 * view.options.election_timeout_max))
    return RefuseRead(view, outbox, read, *refusal);
  askers_.emplace(id, read);
  outbox.Send(*leader, AskReadIndex{ReadTag{LifeOfPassedReads(view), id}});
}

bool PassedReads::OnAnswer(const ReplicaView& view, Outbox& outbox, const ReadIndex& answer) {
  const ReadId id = answer.read.id;
  if (answer.read.life != LifeOfPassedReads(view)) return false;
  if (answer.slot) return waiting_.OnAnswer(id, *answer.slot);
  if (waiting_.Forget(id))
    RefuseRead(view, outbox, askers_.extract(id).mapped(), Refusal::kNotLeader);
  return false;
}

// A node that has come to lead meanwhile can be asked directly.
void PassedReads::OnDelivered(const ReplicaView& view, Outbox& outbox, Slot delivered) {
  if (askers_.empty()) return;
  for (const ReadReady& ready : waiting_.TakeReady(delivered)) {
    const ReadAsked read = askers_.extract(ready.id).mapped();
    if (view.proposer.leading() == nullptr)
      outbox.Send(read.by, ReadIndex{read.tag, ready.slot});
    else
      RefuseRead(view, outbox, read, Refusal::kNotLeader);
  }
}

// The peer gives its read up by itself, so those that are late are only forgotten here.
void PassedReads::GiveUp(Instant now) {
  for (const ReadId late : waiting_.GiveUp(now)) askers_.erase(late);
}

}  // namespace paxos::detail
