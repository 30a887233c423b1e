// One process that updates a counter of the store again and again, as a careful program would. It
// uses the shipped Session and Guard:
//
//   acquire -> read in the guard -> is the lock still valid? -> write in the guard -> release
//                                                            ^ SIGSTOP comes here
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "quorate/result.h"

namespace rig {

struct UpdaterOptions {
  std::vector<std::string> endpoints{};
  std::string directory{};  // of the store and its guards
  std::chrono::milliseconds ttl{10'000};
  bool is_fenced = true;  // false: it trusts its lock, and enters no guard
};

// Returns when the store says that the run is over, or when a file fails.
paxos::Status RunUpdater(const UpdaterOptions& options, std::uint32_t number);

}  // namespace rig
