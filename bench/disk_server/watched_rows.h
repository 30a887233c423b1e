// Rows that report the steps of snapshots, and kill their own process at one step. All steps are
// around virtual functions of DiskState, LoadedState and FrozenState, so the library has no hook.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "bench/disk_server/rows.h"

namespace bench {

inline constexpr std::array<std::string_view, 12> kSteps{
    "before-note",        "after-note",        "before-commit", "after-commit",
    "write-begins",       "mid-write",         "write-ends",    "mid-load",
    "before-load-commit", "after-load-commit", "before-switch", "after-switch"};

// Prints a line of JSON, with the seconds of CLOCK_MONOTONIC. From any thread.
void PrintEvent(std::string_view event);

// The steps of a checkpoint are deadly from the third checkpoint on that has new counts.
// "mid-write" and "mid-load" need a state of more than 2 MiB. An empty `deadly_step` is never
// reached.
std::unique_ptr<Rows> MakeWatchedRows(std::string server, std::string_view deadly_step);

}  // namespace bench
