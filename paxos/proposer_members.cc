// Phase 1 for the voters of a configuration that was chosen after a ballot began (M1).
//
// A ballot may propose in a slot only with promises from a quorum of those who vote on that slot.
// Without this: alpha is 2, and slot 11 changes {a, b, c} to {a, b, d}. Leader a writes X to slot
// 13 with d, and is cut off. b wins the next ballot with c and recovers 11 and 12. With d alone it
// would then choose something else in 13, or answer a read without X.
#include <algorithm>

#include "paxos/back_off.h"
#include "paxos/proposer.h"

namespace paxos {

std::vector<NodeId> Proposer::AskForPromises(const Configurations& configurations, Instant now) {
  if (const Preparing* campaign = preparing()) {
    std::vector<NodeId> missing = configurations.everyone().voters();
    std::erase_if(missing, [&](NodeId node) {
      const bool votes =
          configurations.voters().Lists(node) || configurations.newest_voters().Lists(node);
      return !votes || campaign->promises.Has(node);
    });
    return missing;
  }
  std::optional<Unprepared>& unprepared = std::get<Leading>(role_).unprepared;
  if (!unprepared) unprepared = Unprepared{.from = configurations.newest().from};
  unprepared->asked = now;
  ++unprepared->tries;
  std::vector<NodeId> missing = configurations.newest_voters().voters();
  std::erase_if(missing, [&](NodeId voter) { return unprepared->promises.Has(voter); });
  return missing;
}

bool Proposer::IsPromiseOverdue(Instant now) const {
  const Leading* lead = leading();
  if (lead == nullptr || !lead->unprepared) return false;
  return now - lead->unprepared->asked >= BackOff(retransmit_first_, lead->unprepared->tries);
}

bool Proposer::OnLatePromise(const Configurations& configurations, Slot prefix, NodeId from,
                             const Promise& promise) {
  Leading& lead = std::get<Leading>(role_);
  const Membership& voters = configurations.newest_voters();
  if (!lead.unprepared || promise.ballot != lead.ballot || !voters.Lists(from)) return true;
  const bool has_accepted_there =
      !promise.accepted.empty() && promise.accepted.back().slot >= lead.unprepared->from;
  if (has_accepted_there || promise.chosen_prefix > prefix) return false;  // [P1] [P3]
  lead.unprepared->promises.Add(voters, from);
  if (lead.unprepared->promises.IsQuorum(voters)) lead.unprepared.reset();
  return true;
}

bool Proposer::IsPreparedFor(Slot slot) const {
  const Leading* lead = leading();
  return lead != nullptr && (!lead->unprepared || slot < lead->unprepared->from);
}

}  // namespace paxos
