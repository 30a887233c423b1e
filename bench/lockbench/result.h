// Result lines, with the keys that the scripts of bench/peers print too.
#pragma once

#include <string>

#include "bench/lockbench/measurement.h"
#include "tests/rig/nemesis/nemesis.h"

namespace bench {

// `client_min` and `client_max` are the operations of the least and the most served client.
// `server_cpu_s` counts all servers after the warm-up, with the processes that write snapshots.
// `rss_mb` and `dir_mb` are each server's memory and directory, `open_s` is the time until all
// clients had sessions, and `saving` says whether a snapshot was written meanwhile.
std::string ToJsonLine(const LoadResult& result);

// For comparison with changes of members, `election_ms` has the gaps of three elections, and
// `calm_wait_max_ms` the slowest commit of a calm second, whose median is `round_trip_ms`.
// `gap_max_in` names the change and fault of the longest gap. `by_change` has the median and
// maximum duration, longest gap and longest wait of each kind of change. `struck_changes` counts
// the changes that were not over when their fault came.
std::string ToJsonLine(const rig::NemesisReport& report, const rig::NemesisOptions& options);

}  // namespace bench
