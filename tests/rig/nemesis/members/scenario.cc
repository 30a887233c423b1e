#include "tests/rig/nemesis/members/scenario.h"

#include <algorithm>

namespace rig {
namespace {

// With fewer, a lost disk and a server that is down leave no majority.
constexpr std::uint32_t kServersForAWipe = 5;

void Append(std::vector<Change>& changes, Change change, std::uint32_t times) {
  changes.insert(changes.end(), times, change);
}

void AppendScenario(std::vector<Change>& changes, const std::string& name, std::uint32_t servers) {
  const auto is = [&](const char* scenario) { return name == scenario || name == "all"; };
  if (is("replace-all")) Append(changes, Change::kReplaceOldest, servers);
  if (is("grow-shrink"))
    changes.insert(changes.end(),
                   {Change::kAdd, Change::kAdd, Change::kRemoveLeader, Change::kRemoveFollower});
  if (is("wipe")) {
    const std::uint32_t lacking = kServersForAWipe - std::min(servers, kServersForAWipe);
    Append(changes, Change::kAdd, lacking);
    changes.push_back(Change::kWipeLeader);
    Append(changes, Change::kRemoveFollower, lacking);
  }
  if (is("hand-over")) changes.push_back(Change::kHandOver);
  if (is("stop-leader")) changes.push_back(Change::kStopLeader);
}

}  // namespace

std::string_view NameOf(Change change) {
  switch (change) {
    case Change::kAdd:
      return "add";
    case Change::kRemoveLeader:
      return "remove-leader";
    case Change::kRemoveFollower:
      return "remove-follower";
    case Change::kReplaceOldest:
      return "replace";
    case Change::kWipeLeader:
      return "wipe-leader";
    case Change::kWipeFollower:
      return "wipe-follower";
    case Change::kHandOver:
      return "hand-over";
    case Change::kStopLeader:
      return "stop-leader";
  }
  return "";
}

std::vector<std::string> ScenarioNames() {
  return {"all", "replace-all", "grow-shrink", "wipe", "hand-over", "stop-leader"};
}

std::vector<Change> ChangesOf(const std::vector<std::string>& scenarios, std::uint32_t servers) {
  std::vector<Change> changes;
  for (const std::string& name : scenarios) AppendScenario(changes, name, servers);
  return changes;
}

}  // namespace rig
