#include "paxos/snapshots/snapshots_in_memory.h"

#include <algorithm>
#include <utility>

namespace paxos {

void SnapshotsInMemory::Save(const SnapshotInfo& snapshot, std::string state) {
  if (Find(snapshot) == nullptr) complete_.push_back(File{snapshot, std::move(state)});
}

Result<std::uint64_t> SnapshotsInMemory::Receive(const SnapshotInfo& snapshot, std::uint64_t offset,
                                                 const std::string& part) {
  if (received_.snapshot != snapshot) received_ = File{snapshot, {}};
  if (offset == received_.state.size()) received_.state += part;
  const std::uint64_t bytes = received_.state.size();
  if (bytes < snapshot.bytes) return bytes;
  File complete = std::exchange(received_, {});
  if (Describe(snapshot, complete.state) != snapshot)
    return Status(ErrorCode::kDamaged, "the checksum of a received snapshot is wrong");
  Save(snapshot, std::move(complete.state));
  return bytes;
}

void SnapshotsInMemory::RemoveOlderThan(const SnapshotInfo& snapshot) {
  std::erase_if(complete_, [&](const File& each) { return each.snapshot.mark < snapshot.mark; });
}

void SnapshotsInMemory::LoseSome(Random& random) {
  if (!received_.state.empty()) received_.state.resize(random.Between(0, received_.state.size()));
}

Result<std::string> SnapshotsInMemory::Read(const SnapshotInfo& snapshot, std::uint64_t offset,
                                            std::size_t bytes_max) const {
  const std::string* state = Find(snapshot);
  if (state == nullptr || offset > state->size())
    return Status(ErrorCode::kNotFound, "the snapshot of slot " + ShortText(snapshot.mark));
  return state->substr(offset, bytes_max);
}

const std::string* SnapshotsInMemory::Find(const SnapshotInfo& snapshot) const {
  const auto found = std::find_if(complete_.begin(), complete_.end(),
                                  [&](const File& each) { return each.snapshot == snapshot; });
  return found == complete_.end() ? nullptr : &found->state;
}

}  // namespace paxos
