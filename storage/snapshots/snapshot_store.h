// The snapshots of a data directory, each a file of its own (snapshot_file.h):
//
//   DIR/snapshots/
//     4711        the state behind slot 4711
//     saving      the state that is being written down
//     receiving   what a peer has sent so far, for the next start to go on with
//
// Which of the complete ones counts, the database says (F1). The others are garbage, which the next
// start removes, or the next naming.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "paxos/base/frozen_state.h"
#include "paxos/core/snapshot.h"
#include "paxos/state_source.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage {

class SnapshotWriter;

class SnapshotStore {
 public:
  // Asked again and again while a file grows; a failure ends that.
  using Permission = std::function<Status()>;

  // In `directory`, a data directory. `files` must outlive the store.
  SnapshotStore(FileSystem& files, const std::string& directory, Permission may_grow);
  ~SnapshotStore();

  // `named` is the one that counts (mark 0: none). kDamaged: it is not there.
  [[nodiscard]] Status Check(const SnapshotInfo& named) const;

  // Before the database is opened, which needs room: removes what a crash has left unfinished. What
  // was being received is kept if there is room for it.
  enum class Room : std::uint8_t { kEnough, kShort };
  Status RemoveUnfinished(Room room);

  // From any thread: what is being written or loaded fails soon.
  void Stop() { is_stopping_ = true; }

  // ---- one thread. What fails leaves no new snapshot, and can be tried again.
  // `snapshot` but for its size and checksum.
  Result<SnapshotInfo> Save(const SnapshotInfo& snapshot, FrozenState& state);
  // Takes the next part of a snapshot, and returns how many bytes of it are there. All of them:
  // it is complete and durable. kDamaged: they are not what its checksum says.
  Result<std::uint64_t> Receive(const SnapshotInfo& snapshot, std::uint64_t offset,
                                std::string_view part);
  // At a start, before anything else: removes all but this one and a later one in the making.
  Status RemoveGarbage(const SnapshotInfo& named);
  // Removes those that this one makes useless.
  Status RemoveOlderThan(const SnapshotInfo& named);

  // ---- any thread
  // As Storage::ReadSnapshot.
  [[nodiscard]] Result<std::string> Read(const SnapshotInfo& snapshot, std::uint64_t offset,
                                         std::size_t bytes_max) const;

 private:
  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return directory_ + "/" + name;
  }
  [[nodiscard]] std::string PathOf(const SnapshotInfo& snapshot) const {
    return PathOf(ShortText(snapshot.mark));
  }
  [[nodiscard]] Status MayGrow() const;
  Result<std::uint64_t> Append(const SnapshotInfo& snapshot, std::uint64_t offset,
                               std::string_view part);
  Result<SnapshotInfo> Write(const SnapshotInfo& snapshot, FrozenState& state);
  [[nodiscard]] bool IsReceivingBeyond(const SnapshotInfo& named) const;
  Status MakeDirectory();
  Status RemoveIf(const std::function<bool(const std::string& name)>& is_useless);
  Status BeginReceiving(const SnapshotInfo& snapshot);
  // Gives a finished file its name, durably.
  Status Complete(const std::string& name, const SnapshotInfo& snapshot);

  FileSystem& files_;
  const std::string directory_;
  const Permission may_grow_;
  std::atomic<bool> is_stopping_ = false;
  bool is_directory_synced_ = false;  // by this process
  std::unique_ptr<SnapshotWriter> receiving_;
  SnapshotInfo received_{};  // what it writes
};

}  // namespace paxos::storage
