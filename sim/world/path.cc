#include "sim/world/path.h"

#include <algorithm>

#include "paxos/codec/archive.h"

namespace paxos::sim::detail {

Duration Path::Carry(Time now, const Message& message) {
  if (bytes_per_second == 0) return delay;
  const std::uint64_t bytes = Encode(Envelope{.message = message}).size();
  busy_until = std::max(busy_until, now) + Duration{bytes * 1'000'000'000 / bytes_per_second};
  return busy_until - now + delay;
}

}  // namespace paxos::sim::detail
