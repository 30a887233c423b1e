// [S24] From where on a new cluster numbers its commands and tokens, so that they are above those
// of every cluster before it. That is the clock in microseconds, since no cluster uses a million
// numbers a second for all of its life. The first leader writes the number into the log, so a
// cluster file that is used again gives a higher one.
#pragma once

#include <cstdint>

#include "lockservice/cluster_file/cluster_file.h"

namespace lockservice {

// The time of day in microseconds since 1970, within the range in which a cluster can begin.
std::uint64_t ClockAsNumber();

// `clock` counts as no earlier than the making of the file. If the file's backup or epoch is ahead
// of it, the result lies in the next epoch that is free, and still grows with the clock: the same
// backup may be restored twice.
std::uint64_t FirstNumberOf(const ClusterFile& file, std::uint64_t clock);

}  // namespace lockservice
