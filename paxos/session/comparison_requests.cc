#include "paxos/session/comparison_requests.h"

#include <algorithm>

#include "paxos/node.h"

namespace paxos::detail {
namespace {

// A newer program may write the same state in other bytes.
bool IsBeingUpgraded(const Replica& replica) {
  const std::uint32_t own = replica.options().levels.machine;
  const Membership awaited = replica.AwaitedMembers();  // [M2]
  return replica.learner().position().levels.core < kComparingLevel ||
         std::ranges::any_of(awaited.voters(), [&](NodeId node) {
           const std::optional<Levels> told = replica.upgrade().ToldBy(node);
           return told && told->machine != own;
         });
}

}  // namespace

ComparisonAnswer AnswerComparison(Node& node, const ComparisonRequest& request) {
  const Replica& replica = node.replica();
  ComparisonAnswer answer{.comparison = replica.comparison()};
  if (node.failed()) return answer;
  if (!replica.IsLeading()) {
    const Configuration members = replica.KnownMembers();
    if (const MemberInfo* leader = members.Find(replica.leader_hint().value_or(NodeId{})))
      answer.leader = leader->client_address;
    return answer;
  }
  if (IsBeingUpgraded(replica))
    return {.obstacle = "states can be compared once all servers have run this version together"};
  answer.since = request.since != Slot{} ? request.since : replica.proposer().leading()->next_slot;
  if (const RefusedSnapshot& refused = node.refused_snapshot(); refused.mark >= answer.since)
    return {.obstacle = refused.why.message(), .is_final = true};
  // Those that are still saving would skip a further comparison.
  if (answer.comparison.slot < answer.since && !answer.comparison.Has(Likeness::kSaving))
    node.CompareStates(answer.since);
  return answer;
}

}  // namespace paxos::detail
