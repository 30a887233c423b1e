#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "paxos/types.h"

namespace paxos::storage {

// The log has been checked up to slot `at`, and its chosen slots end with `of`.
using CheckProgress = std::function<void(Slot at, Slot of)>;

struct StorageOptions {
  // Below so many free bytes on the disk, writing fails for good: this much is kept for the next
  // start, which needs up to 5 write_buffer_bytes (disk_space.h). To start, a merge of LevelDB's
  // tables must fit as well: at most 12.5 write_buffer_bytes more. 0: nothing is kept.
  std::uint64_t free_bytes_min = std::uint64_t{80} << 20;

  // What LevelDB gathers in memory, and in one log file, before it writes a table file. Twice this
  // can be in use while a table is written. A small one means frequent tables and merging them, a
  // large one more space on the disk: 64 MiB is faster for large batches, but needs 1 GiB free.
  std::size_t write_buffer_bytes = std::size_t{16} << 20;

  // Log files are filled with zeros in such steps while syncs are small (FileGrowth). 0: they grow
  // with each write.
  std::uint64_t log_step_bytes = std::uint64_t{1} << 20;

  // How far the anchor may lag behind the log: what a lost log file can hide from this node alone.
  std::chrono::milliseconds anchor_interval{1000};

  // Is told of each chosen slot that OpenStorage checks, and is not used afterwards. Null: nobody
  // wants to know. It is a pointer so that options can be constexpr.
  const CheckProgress* check_progress = nullptr;

  // A lent thread (LevelDbStorage::LendThread) is used only if the last write and sync took less
  // than this. Its other work, such as reads, waits for each commit that it does.
  std::chrono::microseconds quick_commit{2000};

  // [H1] The directory opens, and the storage goes on, without chosen entries or a snapshot that
  // cannot be read: see Storage::Heals. Service and lockd always set it.
  bool heals = false;
  // With `heals`, all that is stored is read again in the background, at 4 MiB a second, with this
  // pause before each pass. 0: never.
  std::chrono::milliseconds check_interval = std::chrono::minutes{10};
};

namespace detail {

struct JournalShare;
class TableFiles;
class ThreadPool;

// What a service::Host gives to the storages of its groups.
struct HostParts {
  // For writes to the log, and for snapshots and checks. Null: the storage has a thread of its own
  // for that.
  ThreadPool* log_pool = nullptr;
  ThreadPool* background_pool = nullptr;
  // The descriptors of tables. Null: the storage has its own.
  TableFiles* table_files = nullptr;
  // A directory that names a share of a journal opens only with that share, and replays it. It is
  // not used afterwards.
  const JournalShare* journal_share = nullptr;
  // Even with StorageOptions::heals, a share that lacks a batch is refused. A salvage has no peers,
  // and wants the votes before the gap, which a replay past the gap gives up.
  bool refuses_journal_gaps = false;
};

}  // namespace detail

}  // namespace paxos::storage
