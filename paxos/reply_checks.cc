#include "paxos/reply_checks.h"

#include "paxos/core/quorum.h"

namespace paxos {

void ReplyChecks::OnCheck(NodeId node, const ReplyCheck& check) {
  checks_[check.index][node] = check.replies;
  if (checks_.size() > kChecksMax) checks_.erase(checks_.begin());
}

std::optional<CommandIndex> ReplyChecks::WhereAstray(const Membership& members) const {
  for (const auto& [index, replies] : checks_) {
    const auto own = replies.find(self_);
    if (own == replies.end()) continue;
    std::map<std::uint32_t, Votes> against;
    for (const auto& [node, each] : replies)
      if (each != own->second) against[each].Add(members, node);
    for (const auto& [each, nodes] : against)
      if (nodes.IsQuorum(members)) return index;
  }
  return std::nullopt;
}

std::optional<CommandIndex> ReplyChecks::WhereAnyDiffers() const {
  for (const auto& [index, replies] : checks_) {
    for (const auto& [node, each] : replies)
      if (each != replies.begin()->second) return index;
  }
  return std::nullopt;
}

}  // namespace paxos
