// What may happen in the middle of a batch of requests (judges/marks.h). Each kind of client has
// these marks under names of its own.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/judges/marks.h"

namespace paxos::sim::detail {

enum class BatchMark : std::uint8_t {
  kAnswered,
  kCancelled,
  kOverloaded,
  kTooLarge,
  kWaits,
  kSliced,
  kFailedOver,
  kRegrouped,
  kSharedRead,
  kFullLog,  // only for the lock service
};

// These append the marks in the order of the enum.
void AddMachineBatchMarks(std::vector<Mark>& marks);
void AddLockBatchMarks(std::vector<Mark>& marks);

}  // namespace paxos::sim::detail
