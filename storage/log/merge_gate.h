// Postpones LevelDB's merges until the log is truncated.
//
// Every table holds the meta record, so all new tables overlap, and LevelDB rewrites them as soon
// as there are four. Most of their entries are deleted a moment later. A merge that waits for those
// deletions writes only the entries that stay.
//
// LevelDB has no option for that, but it schedules its background work through the Env, one step at
// a time. A step is a flush, which turns a full write buffer into a table, or else one merge. A
// closed gate holds a step back until a flush is due, which it is while there are two log files.
// Only the time of a merge depends on the gate, and nothing that is stored.
#pragma once

#include <leveldb/db.h>
#include <leveldb/env.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "paxos/base/threads.h"
#include "quorate/result.h"

namespace paxos::storage::detail {

// The Env of one database, from its opening to its end. A new gate is open.
class MergeGate final : public leveldb::EnvWrapper {
 public:
  // The gate opens by itself at so many unmerged tables. With 8, LevelDB would delay each write.
  static constexpr std::uint64_t kTablesMax = 6;

  explicit MergeGate(leveldb::Env& env) : EnvWrapper(&env) {}
  ~MergeGate() override;

  // Must precede CompactRange and the database's destructor, which wait for merges.
  void Open();
  void Close(leveldb::DB& db);

  // Turns all that `db` has logged so far into tables. Writers do not wait for that. CompactRange
  // alone may leave the write buffer out if another thread writes at that moment.
  Status Flush(leveldb::DB& db);
  // False if a step still runs after `time`.
  bool AwaitIdle(std::chrono::milliseconds time);
  std::uint64_t FlushesBegun();

  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** result) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  void Schedule(void (*work)(void*), void* argument) override;

 private:
  void ReleaseIfDue() PAXOS_REQUIRES(mutex_);
  void RunStep();
  // Also returns when no step runs, as after a failure.
  void AwaitFlushes(std::uint64_t count);

  paxos::detail::Mutex mutex_;  // LevelDB may hold its own mutex when it takes this one
  std::condition_variable changed_;
  std::function<void()> step_ PAXOS_GUARDED_BY(mutex_);
  bool is_step_held_ PAXOS_GUARDED_BY(mutex_) = false;
  int running_ PAXOS_GUARDED_BY(mutex_) = 0;  // a step schedules the next one before it returns
  std::set<std::string> log_files_ PAXOS_GUARDED_BY(mutex_);
  std::uint64_t flushes_ PAXOS_GUARDED_BY(mutex_) = 0;   // that have finished
  std::uint64_t opens_at_ PAXOS_GUARDED_BY(mutex_) = 0;  // a value of `flushes_`
};

}  // namespace paxos::storage::detail
