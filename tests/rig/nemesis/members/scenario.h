// What `lockbench --members` can do to the members of a cluster.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace rig {

enum class Change : std::uint8_t {
  kAdd,
  kRemoveLeader,
  kRemoveFollower,
  kReplaceOldest,  // by a server with other addresses, while it runs
  kWipeLeader,     // its disk is lost while a follower is down, and it comes back with a new one
  kWipeFollower,   // the same while all others run
  kHandOver,       // `lockctl leader`
  kStopLeader,     // SIGTERM, and a restart
};

std::string_view NameOf(Change change);

std::vector<std::string> ScenarioNames();
// The changes that these scenarios make to a cluster of `servers`. It has as many again afterwards.
std::vector<Change> ChangesOf(const std::vector<std::string>& scenarios, std::uint32_t servers);

}  // namespace rig
