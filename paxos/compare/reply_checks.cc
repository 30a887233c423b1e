#include "paxos/compare/reply_checks.h"

#include <algorithm>
#include <set>

#include "paxos/core/quorum.h"

namespace paxos {

bool ReplyChecks::Comparison::Differs() const {
  return std::ranges::any_of(replies, [&](const auto& each) {
    return each.second.digest != replies.begin()->second.digest;
  });
}

bool ReplyChecks::Comparison::Backs(NodeId node, std::uint32_t digest) const {
  const auto found = replies.find(node);
  return found != replies.end() && found->second == Replied{digest};
}

void ReplyChecks::OnCheck(NodeId node, const ReplyCheck& check, Origin origin) {
  Comparison& comparison = checks_.try_emplace(checks_.end(), check.index)->second;
  comparison.replies[node] = {check.replies, origin.has_own_program};
  if (origin.leader != NodeId{}) comparison.leader = origin.leader;
  has_differed_ = has_differed_ || comparison.Differs();
  if (checks_.size() > kChecksMax) checks_.erase(checks_.begin());
}

std::optional<CommandIndex> ReplyChecks::WhereAstray(const Membership& voters) const {
  for (const auto& check : checks_) {
    const Comparison& comparison = check.second;
    const auto own = comparison.replies.find(self_);
    if (own == comparison.replies.end()) continue;
    for (const auto& each : comparison.replies) {
      const std::uint32_t digest = each.second.digest;
      if (digest != own->second.digest &&
          voters.HasQuorum([&](NodeId node) { return comparison.Backs(node, digest); }))
        return check.first;
    }
  }
  return std::nullopt;
}

// A digest covers all earlier replies, so a later agreement ends a dispute. And a node that
// has differed from an earlier leader has no say when it leads.
ReplyChecks::Finding ReplyChecks::Judge(const Membership& voters) const {
  Finding finding = Finding::kRight;
  std::set<NodeId> discredited;
  for (const auto& check : checks_) {
    const Comparison& comparison = check.second;
    const auto own = comparison.replies.find(self_);
    if (own == comparison.replies.end()) continue;
    const auto backs = [&](NodeId node) { return comparison.Backs(node, own->second.digest); };
    const auto may_back = [&](NodeId node) {
      return backs(node) || !comparison.replies.contains(node);
    };
    const auto told = comparison.replies.find(comparison.leader);
    if (told == comparison.replies.end() || discredited.contains(comparison.leader)) {
      if (voters.HasQuorum(backs)) finding = Finding::kRight;
    } else if (told->second.digest == own->second.digest) {
      finding = Finding::kRight;
      for (const auto& [node, replied] : comparison.replies)
        if (replied.digest != own->second.digest) discredited.insert(node);
    } else if (!told->second.has_own_program || !voters.HasQuorum(may_back)) {
      return Finding::kWrong;
    } else {
      finding = voters.HasQuorum(backs) ? Finding::kRight : Finding::kDisputed;
    }
  }
  return finding;
}

std::optional<CommandIndex> ReplyChecks::WhereAnyDiffers() const {
  if (!has_differed_) return std::nullopt;
  for (const auto& [index, comparison] : checks_)
    if (comparison.Differs()) return index;
  return std::nullopt;
}

}  // namespace paxos
