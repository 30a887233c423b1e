#include "paxos/reply_checks.h"

#include "paxos/quorum.h"

namespace paxos {

void ReplyChecks::OnCheck(NodeId node, const ReplyCheck& check) {
  checks_[check.index][node] = check.replies;
  if (checks_.size() > kChecksMax) checks_.erase(checks_.begin());
}

std::optional<CommandIndex> ReplyChecks::WhereAstray(const Membership& members) const {
  for (const auto& [index, replies] : checks_) {
    const auto own = replies.find(self_);
    if (own == replies.end()) continue;
    std::map<std::uint32_t, Votes> votes;
    for (const auto& [node, each] : replies) votes[each].Add(members, node);
    for (const auto& [each, nodes] : votes)
      if (each != own->second && nodes.IsQuorum(members)) return index;
  }
  return std::nullopt;
}

}  // namespace paxos
