#include "lockservice/lockctl/inspect/ancestors.h"

#include <algorithm>
#include <utility>

namespace lockservice {
namespace {

bool MayStopTreeRequest(const LockDetail& lock) {
  return lock.waiting > 0 ||
         std::any_of(lock.holds.begin(), lock.holds.end(),
                     [](const HoldView& hold) { return !IsIntention(hold.mode); });
}

}  // namespace

// A name with too many ancestors cannot be taken with --tree.
Answer<std::vector<Ancestor>> AskAboutAncestors(Cluster& cluster, const std::string& name) {
  std::vector<Ancestor> ancestors;
  const auto claims = Flatten({{.name = name, .tree = true}});
  if (!claims.has_value()) return {ancestors};
  for (const Claim& claim : *claims) {
    if (claim.name == name) continue;
    auto answer = AskAboutRelatedLock(cluster, claim.name);
    if (!answer.view) return {.exit_code = answer.exit_code};
    if (MayStopTreeRequest(*answer.view))
      ancestors.push_back({claim.name, *std::move(answer.view), answer.log_time});
  }
  return {ancestors};
}

bool HasTreeWaiter(const Ancestor& ancestor) {
  const std::vector<WaitView>& waiters = ancestor.lock.waiters;
  return std::any_of(waiters.begin(), waiters.end(), [](const WaitView& waiter) {
    return IsIntention(waiter.mode) || waiter.mode == Mode::kSharedIntentExclusive;
  });
}

std::string AncestorsInWords(const std::vector<Ancestor>& ancestors) {
  std::string text;
  for (const auto& [name, lock, now] : ancestors)
    text +=
        "With --tree it needs its ancestor " + Headline(name, lock, now) + QueueTable(lock, now);
  return text;
}

boost::json::array AncestorsToJson(const std::vector<Ancestor>& ancestors) {
  boost::json::array all;
  for (const auto& [name, lock, now] : ancestors) {
    boost::json::object object = LockToJson(name, lock, now);
    object["waiters"] = WaitersToJson(lock, now);
    all.push_back(std::move(object));
  }
  return all;
}

}  // namespace lockservice
