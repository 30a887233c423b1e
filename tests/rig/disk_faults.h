// What a server's disk does to it during a strike. The servers are started with the library of
// disk_faults.cc, which looks at one byte of a file before each call that it stands in for.
#pragma once

#include <cstdint>

namespace rig {

enum class DiskState : char {
  kFine = '.',
  kFull = 'F',     // no free space, and files cannot grow
  kFailing = 'E',  // syncs fail
  kSlow = 'S',     // a sync takes kSlowSyncMs longer
};

inline constexpr std::uint32_t kSlowSyncMs = 200;

// The environment variable that names the file.
inline constexpr const char* kDiskStateVariable = "LOCKBENCH_DISK_STATE";

// If this one is a number N, the server gets SIGKILL at step N. The moments before and after each
// write, sync, renaming and removal in a folder `snapshots` are steps.
inline constexpr const char* kKillStepVariable = "LOCKBENCH_KILL_STEP";

}  // namespace rig
