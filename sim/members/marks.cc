// The coverage marks of changing members (judges/paxos_marks_table.h).
#include <algorithm>
#include <utility>

#include "sim/judges/paxos_marks.h"

namespace paxos::sim {

void MemberMarks::OnBegin(const Cluster& cluster) {
  PaxosMarkGroup::OnBegin(cluster);
  preparing_.resize(cluster.size());
}

// ---- the log --------------------------------------------------------------------------------

void MemberMarks::OnStored(NodeId /*node*/, const std::vector<Record>& /*batch*/,
                           PersistSeq /*seq*/) {
  const MemberLog& members = cluster().members();
  HitIf(members.ignored() > 0, PaxosMark::kChangeWithoutEffect);
  for (; followed_ < members.versions().size(); ++followed_)
    OnChange(members.versions()[followed_ - 1], members.versions()[followed_]);
}

void MemberMarks::OnChange(const MemberLog::Version& before, const MemberLog::Version& after) {
  const MemberInfo* learner = before.InRole(MemberRole::kLearner);
  HitIf(learner != nullptr && !after.Lists(learner->node), PaxosMark::kLearnerRemoved);
  if (after.voters == before.voters) return;
  for (const NodeId voter : after.voters)
    HitIf(before.IsReadReplica(voter), PaxosMark::kReplicaPromoted);
  HitIf(after.voters.size() == 1 && before.voters.size() > 1, PaxosMark::kDownToOne);
  HitIf(after.voters.size() > 1 && before.voters.size() == 1, PaxosMark::kUpFromOne);
  const std::size_t founders = cluster().swarm().nodes;
  HitIf(founders >= 3 && after.voters.begin()->value() > founders, PaxosMark::kFoundersGone);
  const MemberInfo* leaving = after.InRole(MemberRole::kLeaving);
  if (learner == nullptr || leaving == nullptr || cluster().IsFit(leaving->node)) return;
  const auto is_down = [this](NodeId voter) { return !cluster().IsUp(voter); };
  HitIf(std::ranges::any_of(after.voters, is_down), PaxosMark::kDiskReplacedWithAnotherDown);
}

void MemberMarks::OnRestored(NodeId node, const SnapshotInfo& snapshot) {
  const MemberLog& members = cluster().members();
  const Slot stored = cluster().host(node).disk().image().chosen_prefix();
  HitIf(members.KnownAt(snapshot.mark).number() > members.KnownAt(stored).number(),
        PaxosMark::kSnapshotPastChange);
  HitIf(snapshot.members.configurations.size() > 1, PaxosMark::kSnapshotWithinChange);
}

// ---- leaders and candidates -----------------------------------------------------------------

void MemberMarks::OnLead(NodeId node, const Ballot& /*ballot*/) {
  const Configurations& known = ReplicaOf(node)->configurations();
  HitIf(known.voters() != known.newest_voters(), PaxosMark::kElectedByTwoConfigurations);
  HitIf(!known.voters().Lists(node), PaxosMark::kLeavingNodeElected);
}

void MemberMarks::OnTurnEnd(NodeId id, const Node& node) {
  const Replica& replica = node.replica();
  if (replica.configurations().newest().version == 0) return;
  HitIf(replica.IsLeading() && !replica.configurations().voters().Lists(id),
        PaxosMark::kLeavingLeader);
  const Preparing* campaign = replica.proposer().preparing();
  const Ballot ballot = campaign != nullptr ? campaign->ballot : Ballot{};
  const Ballot before = std::exchange(preparing_[id.value() - 1], ballot);
  const bool has_begun_anew = before != Ballot{} && ballot > before;
  HitIf(has_begun_anew && before < replica.learner().position().last_first_ballot,
        PaxosMark::kCandidateBelowLog);
}

// ---- messages -------------------------------------------------------------------------------

void MemberMarks::OnSend(const Envelope& envelope) {
  if (std::holds_alternative<PreVote>(envelope.message))
    HitIf(cluster().members().WasRemoved(envelope.from), PaxosMark::kRemovedNodeAsksForVotes);
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || accept->entry->first_ballot != accept->ballot) return;
  if (RaiseOf(*accept->entry).value_or(Levels{}).core < kMembersLevel) return;
  const Replica& replica = *ReplicaOf(envelope.from);
  for (const NodeId member : replica.configurations().everyone().voters())
    HitIf(replica.upgrade().LevelsOf(member).core < kMembersLevel, PaxosMark::kRaisedWithoutMember);
}

void MemberMarks::OnArrive(const Envelope& envelope) {
  const Replica& replica = *ReplicaOf(envelope.to);
  const Message& message = envelope.message;
  HitIf(std::holds_alternative<Dismissed>(message), PaxosMark::kDismissed);
  HitIf(std::holds_alternative<TakeOver>(message), PaxosMark::kTakeOver);
  const Configurations& known = replica.configurations();
  if (std::holds_alternative<Heartbeat>(message) && known.voters().Lists(envelope.to))
    HitIf(!known.everyone().Lists(envelope.from), PaxosMark::kLeaderIsUnknown);
  if (const auto* read = std::get_if<ReadIndex>(&message); read != nullptr && read->slot) {
    HitIf(known.newest().IsReadReplica(envelope.to),
          replica.IsInDoubt() ? PaxosMark::kReplicaInDoubt : PaxosMark::kReadAtReplica);
  }
  const auto* promise = std::get_if<Promise>(&message);
  const Leading* leading = replica.proposer().leading();
  if (promise == nullptr || leading == nullptr || !leading->unprepared) return;
  if (promise->ballot != leading->ballot) return;
  const bool has_voted_there =
      !promise->accepted.empty() && promise->accepted.back().slot >= leading->unprepared->from;
  HitIf(has_voted_there || promise->chosen_prefix > replica.learner().prefix(),
        PaxosMark::kLatePromiseTellsMore);
}

}  // namespace paxos::sim
