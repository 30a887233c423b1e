#include "lockservice/cluster_file/first_number.h"

#include <algorithm>
#include <chrono>

#include "lockservice/objects/exclusive.h"

namespace lockservice {

std::uint64_t ClockAsNumber() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const std::int64_t clock = std::chrono::floor<std::chrono::microseconds>(now).count();
  return std::clamp(static_cast<std::uint64_t>(std::max<std::int64_t>(clock, 0)),
                    kLeastOpening.value(), FirstOfEpoch(kEpochMax) - 1);
}

std::uint64_t FirstNumberOf(const ClusterFile& file, std::uint64_t clock) {
  const std::uint64_t now = std::max({clock, file.made, kLeastOpening.value()});
  if (file.above < now && FirstOfEpoch(file.epoch) <= now) return now;
  // At a quarter of the clock's pace, a sixteenth of the epoch is still left in 2056.
  const std::uint64_t later = (now - kLeastOpening.value()) / 4;
  return FirstOfEpoch(std::max(file.epoch, EpochOf(file.above) + 1)) +
         std::min(later, kTokensPerEpoch - kTokensPerEpoch / 16);
}

}  // namespace lockservice
