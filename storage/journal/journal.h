// One sync for the batches of all groups that wait (docs/internals/storage.md). This class is the
// thread that writes. JournalWriter decides what a record holds, and Attachment is a group's side.
//
// Any thread may call it. The first failure ends all writing [D2].
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "paxos/base/threads.h"
#include "storage/journal/journal_folder.h"
#include "storage/worker.h"

namespace paxos::storage::detail {

struct JournalOptions {
  std::string folder{};
  std::uint64_t generation_bytes = std::uint64_t{32} << 20;
  // [H1] After this time a generation is written anew from memory, in case the disk has damaged it.
  std::chrono::milliseconds generation_time = std::chrono::minutes{10};
  // [H1] A group that has had no batch for so long flushes. Its last vote is above its commit
  // index, so the loss of that record would put it in doubt.
  std::chrono::milliseconds idle_time = std::chrono::seconds{2};
  // These two are as in StorageOptions.
  std::uint64_t free_bytes_min = 0;
  std::chrono::milliseconds anchor_interval{1000};
  // Once, on the journal's thread, after the groups were told.
  std::function<void(const Status& why)> on_failure = [](const Status& /*why*/) {};
};

// Called on the journal's thread. They must not wait, nor call Attach or Leave.
class JournalEvents {
 public:
  virtual ~JournalEvents() = default;
  virtual void OnJournaled(PersistSeq seq, Duration sync_time) = 0;
  // What the group does not flush soon is copied into the next generation.
  virtual void OnGenerationEnding() = 0;
  // Once, about JournalOptions::idle_time after its last batch.
  virtual void OnIdle() = 0;
  virtual void OnJournalFailed(const Status& why) = 0;
};

class Journal {
 public:
  // `content` is what ReadJournal has found, without the shares that are replayed. `files` must
  // outlive the journal.
  static Result<std::unique_ptr<Journal>> Open(JournalOptions options, JournalContent content,
                                               FileSystem& files = FileSystem::Posix());
  // After all groups have left. If it holds no share, its folder is removed.
  ~Journal();

  // Begins a share, and waits until that is durable.
  Status Attach(ShareId id, const JournalShare& empty, JournalEvents& events);
  // No event follows. The share stays until it is forgotten.
  void Leave(ShareId id);

  // As in JournalWriter.
  void Add(ShareId id, JournaledBatch batch);
  void PutFile(ShareId id, const std::string& name, std::string bytes);
  void OnFlushed(ShareId id, PersistSeq seq);
  void Forget(ShareId id);
  // [N1] For a sole voter: the batch's record is noted in the anchor before it is reported.
  void AddAndNote(ShareId id, JournaledBatch batch);

  [[nodiscard]] JournalShares SharesOf(ClusterId cluster) const;
  [[nodiscard]] Status failure() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Group {
    JournalEvents* events = nullptr;
    Clock::time_point idle_at = Clock::time_point::max();
  };

  Journal(JournalOptions options, JournalContent content, FileSystem& files);
  void Change(const std::function<void(JournalWriter&)>& change);

  // ---- the journal's thread
  void Work();
  Status Write(JournalWriter::Scope scope);
  Status WriteAnchor();
  Status CheckSpace();
  void Announce(const EncodedRecord& record, Duration sync_time);
  void TellIdleGroups(Clock::time_point now);
  void Fail(const Status& why);

  const JournalOptions options_;
  FileSystem& files_;

  mutable paxos::detail::Mutex mutex_;
  std::condition_variable written_;
  JournalWriter writer_ PAXOS_GUARDED_BY(mutex_);
  std::uint64_t durable_ PAXOS_GUARDED_BY(mutex_) = 0;  // a record's number
  bool is_woken_ PAXOS_GUARDED_BY(mutex_) = false;
  bool must_note_ PAXOS_GUARDED_BY(mutex_) = false;  // the next record
  Status failure_ PAXOS_GUARDED_BY(mutex_);

  paxos::detail::Mutex groups_mutex_;  // held during events, so taken before a group's own
  std::map<ShareId, Group> groups_ PAXOS_GUARDED_BY(groups_mutex_);

  // ---- the journal's thread
  JournalFolder folder_;
  Clock::time_point next_generation_{};
  Clock::time_point next_anchor_ = Clock::time_point::max();
  Clock::time_point next_idle_ = Clock::time_point::max();
  std::uint64_t space_checked_at_ = 0;  // appended bytes
  bool has_new_batches_ = false;        // since then
  ShareId last_warned_{};               // of this generation's end
  std::uint64_t warned_ = 0;
  // A wake-up that was put off may come after the journal's end.
  const std::shared_ptr<Worker> worker_ = std::make_shared<Worker>(nullptr, "q-journal");
};

}  // namespace paxos::storage::detail
