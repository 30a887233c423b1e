#include "paxos/core/snapshot.h"

#include <algorithm>

#include "paxos/codec/crc32c.h"

namespace paxos {

Duration TimeToHandle(const SnapshotInfo& snapshot) {
  constexpr std::uint64_t kBytesPerSecond = std::uint64_t{8} << 20;
  constexpr std::uint64_t kSecondsMax = 3600;
  return std::chrono::seconds(std::min(snapshot.bytes / kBytesPerSecond, kSecondsMax));
}

SnapshotInfo Describe(SnapshotInfo snapshot, std::string_view state) {
  snapshot.bytes = state.size();
  snapshot.checksum = Crc32c(state);
  return snapshot;
}

}  // namespace paxos
