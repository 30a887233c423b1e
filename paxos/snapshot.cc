#include "paxos/snapshot.h"

#include "paxos/codec/crc32c.h"

namespace paxos {

SnapshotInfo Describe(SnapshotInfo snapshot, std::string_view state) {
  snapshot.bytes = state.size();
  snapshot.checksum = Crc32c(state);
  return snapshot;
}

}  // namespace paxos
