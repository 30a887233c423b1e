// How long to wait for an answer before the question is repeated: `interval`, and then twice as
// long each time, up to four times. On a slow link, the copies of an answer that is under way would
// be all that it carries otherwise.
#pragma once

#include <algorithm>
#include <cstdint>

#include "paxos/time.h"

namespace paxos {

// After the question was asked `tries` times.
inline Duration BackOff(Duration interval, std::uint64_t tries) {
  constexpr std::uint64_t kDoublingsMax = 2;
  const std::uint64_t repeats = tries > 0 ? tries - 1 : 0;
  return interval * (std::int64_t{1} << std::min(repeats, kDoublingsMax));
}

}  // namespace paxos
