// What stands between a request and its locks, in words for the user.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lockservice/lockctl/cluster.h"

namespace lockservice {

struct Obstacle {
  std::string text{};  // who holds, since when, their notes, and the place in the queue
  bool has_own_place = false;
  bool is_held_for_this_process = false;  // by a `run` that waits for it to end
};

// Of the first claim that cannot pass, or else of the last one. None if the cluster does not say
// within `at_most`.
std::optional<Obstacle> AskForObstacle(Cluster& cluster, const std::vector<Claim>& claims,
                                       paxos::Duration at_most,
                                       const std::string& durable_owner = "");

}  // namespace lockservice
