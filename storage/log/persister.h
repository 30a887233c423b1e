#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "quorate/result.h"
#include "storage/log/leveldb_log.h"
#include "storage/post.h"
#include "storage/worker.h"

namespace paxos::storage {

// The worker that writes. While one group of batches is on its way to the disk the next one
// gathers, and goes as a whole: one sync for as many batches as came in during the one before
// (group commit). No timer, nothing to tune.
//
// To wake the thread, and the owner again, can take half as long as the sync of a fast disk. So an
// owner may lend its own thread. It is used while commits are quick and the persister is idle.
//
// The first failure ends its work (D2): batches that wait, and those still to come, are dropped.
class Persister {
 public:
  // Called by one thread at a time: the persister's, the one that is lent, or the destructor's.
  struct Work {
    std::function<Status(const std::vector<NumberedBatch>& group)> commit{};
    // At most `tidy_interval` after a commit, but not more often; and at the end.
    std::function<Status()> tidy{};
    // Once, with the first failure of the two; then nothing more.
    std::function<void(Status why)> fail{};
  };

  // `pool` is as for a Worker.
  Persister(Work work, std::chrono::milliseconds tidy_interval, detail::ThreadPool* pool = nullptr);
  // Commits what waits, and tidies up. Not while the lent thread works.
  ~Persister() { Finish(); }
  // The same beforehand. Nothing may be added afterwards. False: some work has failed.
  bool Finish();

  Persister(const Persister&) = delete;
  Persister& operator=(const Persister&) = delete;

  // How much may wait is the caller's bound: a node has windows for what is not durable yet.
  void Add(NumberedBatch batch);
  // They go in one group.
  void AddAll(std::vector<NumberedBatch> batches);

  // From any thread: `tidy` is called soon, even if nothing was committed.
  void AskForTidying();

  // From the thread that calls Add. It is borrowed only while commits take less than `quick`.
  void Borrow(Lend lend, std::chrono::microseconds quick);

 private:
  using Clock = std::chrono::steady_clock;

  void Enqueue(std::span<NumberedBatch> batches);
  void WorkOnLentThread();
  void WakeWorker();
  void OnAlarm();
  void WorkOnOwnThread();
  void GoOn();
  [[nodiscard]] bool IsTidyingDue() const;
  void WorkOnWaiting(std::unique_lock<std::mutex>& lock, Status (Persister::*work)());
  Status Commit();
  Status CommitAndTidy();
  Status Tidy();
  void Close(std::unique_lock<std::mutex>& lock, Status why);

  const Work work_;
  const std::chrono::milliseconds tidy_interval_;
  Lend lend_;
  Clock::duration quick_{};
  // Functions that were given to `lend_` hold it weakly: they may run after the persister is gone.
  const std::shared_ptr<Persister*> self_ = std::make_shared<Persister*>(this);

  std::mutex mutex_;  // guards this group
  std::vector<NumberedBatch> waiting_;
  bool is_busy_ = false;  // one of the two threads is to work, or works
  bool is_closed_ = false;
  bool is_tidying_asked_for_ = false;
  bool has_alarm_ = false;  // for the next tidying

  // Of the thread that works; others read them under the mutex while none does.
  std::vector<NumberedBatch> group_;
  Clock::duration last_commit_took_ = Clock::duration::max();
  std::optional<Clock::time_point> tidied_at_;
  bool is_tidy_ = true;

  Worker worker_;
};

}  // namespace paxos::storage
