#include "paxos/reply_checks.h"

#include <algorithm>

#include "paxos/core/quorum.h"

namespace paxos {
namespace {

bool Differ(const std::map<NodeId, std::uint32_t>& replies) {
  return std::ranges::any_of(
      replies, [&](const auto& each) { return each.second != replies.begin()->second; });
}

}  // namespace

void ReplyChecks::OnCheck(NodeId node, const ReplyCheck& check) {
  std::map<NodeId, std::uint32_t>& replies =
      checks_.try_emplace(checks_.end(), check.index)->second;
  replies[node] = check.replies;
  has_differed_ = has_differed_ || Differ(replies);
  if (checks_.size() > kChecksMax) checks_.erase(checks_.begin());
}

bool ReplyChecks::DiffersAt(CommandIndex index) const {
  if (!has_differed_) return false;
  const auto found = checks_.find(index);
  return found != checks_.end() && Differ(found->second);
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
  if (!has_differed_) return std::nullopt;
  for (const auto& [index, replies] : checks_)
    if (Differ(replies)) return index;
  return std::nullopt;
}

}  // namespace paxos
