// The snapshots of a storage that has no files (storage/memory_storage.h, the simulator's): those
// that are complete, and one that is being received.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/core/snapshot.h"
#include "quorate/result.h"

namespace paxos {

class SnapshotsInMemory {
 public:
  void Save(const SnapshotInfo& snapshot, std::string state);
  // A part from a peer. Returns how much is there; once that is all, it is saved. kDamaged: it is
  // all there, and wrong.
  Result<std::uint64_t> Receive(const SnapshotInfo& snapshot, std::uint64_t offset,
                                const std::string& part);
  void RemoveOlderThan(const SnapshotInfo& snapshot);
  // A crash: some of what was received last may not have been synced.
  void LoseSome(Random& random);

  // As Storage::ReadSnapshot.
  [[nodiscard]] Result<std::string> Read(const SnapshotInfo& snapshot, std::uint64_t offset,
                                         std::size_t bytes_max) const;
  // Null: it is not there, or not complete.
  [[nodiscard]] const std::string* Find(const SnapshotInfo& snapshot) const;

 private:
  struct File {
    SnapshotInfo snapshot{};
    std::string state{};
  };
  std::vector<File> complete_;
  File received_;
};

}  // namespace paxos
