// [P3] A Promise reports up to 2 alpha full slots. A node whose Promise does not fit a message
// cannot help to elect a leader.
#pragma once

#include <cstdint>

#include "paxos/options.h"
#include "quorate/result.h"

namespace paxos::detail {

// kInvalidArgument names the largest alpha that would do.
Status CheckPromiseFits(const ReplicaOptions& options, std::uint64_t message_bytes_max);

}  // namespace paxos::detail
