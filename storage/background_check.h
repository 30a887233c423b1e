// Reads the snapshot and the log of a running storage from the disk, slowly and again and again, so
// that damage is found while the node can still replace it from memory [H1].
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "storage/files/durable_env.h"
#include "storage/log/leveldb_log.h"
#include "storage/snapshots/snapshot_store.h"

namespace paxos::storage::detail {

class BackgroundCheck {
 public:
  using OnSnapshotDamaged = std::function<void(const SnapshotInfo&, const Status& why)>;

  // All must outlive it. The log keeps its own damage: see LevelDbLog::needs_mending.
  BackgroundCheck(std::string directory, const DurableEnv& env, LevelDbLog& log,
                  const SnapshotStore& snapshots, OnSnapshotDamaged on_damaged);

  // The snapshot with which the log goes on.
  void OnNamed(const SnapshotInfo& snapshot);

  // Reads about a MiB. False: the pass is over, and the next call begins another.
  bool Step();
  // The part of a pass for what LevelDB reads only at a start. From any thread.
  void CheckFiles() const;

 private:
  const std::string directory_;
  const DurableEnv& env_;
  LevelDbLog& log_;
  const SnapshotStore& snapshots_;
  const OnSnapshotDamaged on_damaged_;
  SnapshotInfo named_;
  bool has_begun_ = false;
  std::optional<std::uint64_t> offset_;  // in the snapshot, while that is read
  std::string key_;                      // where the log's part goes on
};

}  // namespace paxos::storage::detail
