// The store that updaters change under locks: a few counters in a file that all their processes
// map. Beside the counters, it has the tally of the run and what lockbench asks of the updaters.
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "quorate/result.h"

namespace rig {

inline constexpr std::size_t kCounters = 4;

// A new file is all zeros.
struct Store {
  // An update reads one, and later writes it back plus one. Only its lock keeps others away.
  std::array<std::atomic<std::uint64_t>, kCounters> counters;

  std::atomic<std::uint64_t> written;  // the sum of the counters, unless updates are lost
  std::atomic<std::uint64_t> refused;  // reads and writes that a guard kept out

  std::atomic<bool> wants_stop;  // the next updater that is about to write stops instead
  std::atomic<std::size_t> stopped_counter;
  std::atomic<pid_t> stopped;  // 0: none
  std::atomic<bool> is_over;
};

// Makes the file if it is not there.
paxos::Result<std::shared_ptr<Store>> MapStore(const std::string& file);

}  // namespace rig
