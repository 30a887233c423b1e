#include "storage/journal/journal.h"

#include <algorithm>
#include <utility>

#include "paxos/base/wakeups.h"

namespace paxos::storage::detail {

using paxos::detail::GatheredWakeups;
using paxos::detail::MutexLock;

Result<std::unique_ptr<Journal>> Journal::Open(JournalOptions options, JournalContent content,
                                               FileSystem& files) {
  std::unique_ptr<Journal> journal(new Journal(std::move(options), std::move(content), files));
  const Status begun = journal->Write(JournalWriter::Scope::kAll);
  if (!begun.ok()) {
    const MutexLock lock(journal->mutex_);
    return journal->failure_ = begun.Annotate("open the journal");
  }
  journal->Change([](JournalWriter& /*writer*/) {});  // sets the alarm
  return journal;
}

Journal::Journal(JournalOptions options, JournalContent content, FileSystem& files)
    : options_(std::move(options)),
      files_(files),
      writer_(std::move(content)),
      folder_(files, options_.folder, FileGrowth{options_.generation_bytes / 128}) {}

// If this fails, the next start finds shares that no directory names.
Journal::~Journal() {
  worker_->Join();
  if (!failure_.ok()) return;
  static_cast<void>(writer_.shares().empty() ? folder_.Remove()
                                             : Write(JournalWriter::Scope::kAll));
}

// ---- the groups' threads ------------------------------------------------------------------------

Status Journal::Attach(ShareId id, const JournalShare& empty, JournalEvents& events) {
  {
    const MutexLock lock(groups_mutex_);
    groups_[id] = {&events};
  }
  std::uint64_t number = 0;
  Change([&](JournalWriter& writer) {
    writer.Attach(id, empty);
    number = writer.next_number();
  });
  MutexLock lock(mutex_);
  while (failure_.ok() && durable_ < number) written_.wait(lock);
  return failure_;
}

void Journal::Leave(ShareId id) {
  const MutexLock lock(groups_mutex_);
  groups_.erase(id);
}

void Journal::Add(ShareId id, JournaledBatch batch) {
  Change([&](JournalWriter& writer) { writer.Add(id, std::move(batch)); });
}

// The thread that writes sees the batch and the wish together.
void Journal::AddAndNote(ShareId id, JournaledBatch batch) {
  MutexLock lock(mutex_);
  writer_.Add(id, std::move(batch));
  must_note_ = true;
  lock.unlock();
  Change([](JournalWriter& /*writer*/) {});
}

void Journal::PutFile(ShareId id, const std::string& name, std::string bytes) {
  Change([&](JournalWriter& writer) { writer.PutFile(id, name, std::move(bytes)); });
}

void Journal::Forget(ShareId id) {
  Change([id](JournalWriter& writer) { writer.Forget(id); });
}

void Journal::OnFlushed(ShareId id, PersistSeq seq) {
  const MutexLock lock(mutex_);
  writer_.OnFlushed(id, seq);
}

void Journal::Change(const std::function<void(JournalWriter&)>& change) {
  MutexLock lock(mutex_);
  change(writer_);
  if (std::exchange(is_woken_, true)) return;
  lock.unlock();
  GatheredWakeups::Wake([this, worker = worker_] { worker->Do([this] { Work(); }); });
}

JournalShares Journal::SharesOf(ClusterId cluster) const {
  const MutexLock lock(mutex_);
  JournalShares found;
  for (const auto& [id, share] : writer_.shares())
    if (share.cluster == cluster) found.emplace(id, share);
  return found;
}

Status Journal::failure() const {
  const MutexLock lock(mutex_);
  return failure_;
}

// ---- the journal's thread -----------------------------------------------------------------------

void Journal::Work() {
  MutexLock lock(mutex_);
  if (!failure_.ok()) return;
  is_woken_ = false;
  const bool has_news = writer_.has_news();
  lock.unlock();
  const Clock::time_point now = Clock::now();
  const bool checks_space =
      now >= next_anchor_ ||
      folder_.appended_bytes() >= space_checked_at_ + options_.generation_bytes / 32;
  Status status;
  if (now >= next_generation_ || folder_.appended_bytes() >= options_.generation_bytes)
    status = Write(JournalWriter::Scope::kAll);
  else if (now >= next_anchor_)
    status = WriteAnchor();
  else if (has_news)
    status = Write(JournalWriter::Scope::kNews);
  if (status.ok() && checks_space) status = CheckSpace();
  if (!status.ok()) return Fail(status);
  if (now >= next_idle_) TellIdleGroups(now);
  worker_->DoAt(std::min({next_anchor_, next_generation_, next_idle_}), [this] { Work(); });
}

Status Journal::Write(JournalWriter::Scope scope) {
  const Clock::time_point began = Clock::now();
  const bool begins = scope == JournalWriter::Scope::kAll;
  MutexLock lock(mutex_);
  if (begins || writer_.has_news())
    next_anchor_ = std::min(next_anchor_, began + options_.anchor_interval);
  const EncodedRecord record = writer_.TakeRecord(scope);
  const bool must_note = std::exchange(must_note_, false) && !begins;  // that is anchored anyway
  lock.unlock();
  if (begins) {
    next_generation_ = began + options_.generation_time;
    last_warned_ = {};
    warned_ = space_checked_at_ = 0;
  }
  Status written = begins ? folder_.BeginGeneration(record) : folder_.Append(record);
  if (written.ok() && must_note) written = folder_.Note(record.number);
  if (!written.ok()) return written;
  Announce(record, Clock::now() - began);
  lock.lock();
  durable_ = record.number;
  written_.notify_all();
  return written;
}

// The anchor stays behind the roll call, so a bad last record raises a doubt and refuses nobody.
Status Journal::WriteAnchor() {
  MutexLock lock(mutex_);
  const std::uint64_t number = durable_;
  lock.unlock();
  next_anchor_ = Clock::time_point::max();
  const Status written = Write(JournalWriter::Scope::kRollCall);
  return written.ok() ? folder_.MoveAnchor(number) : written;
}

// Only after batches, so a host on a nearly full disk can open, and delete groups.
Status Journal::CheckSpace() {
  if (!std::exchange(has_new_batches_, false)) return Status::Ok();
  space_checked_at_ = folder_.appended_bytes();
  return CheckFreeSpace(files_, options_.folder, options_.free_bytes_min);
}

// The groups are warned in turn, over the generation's last eighth.
void Journal::Announce(const EncodedRecord& record, Duration sync_time) {
  const Clock::time_point idle_at = Clock::now() + options_.idle_time;
  const GatheredWakeups once_for_each_reactor;
  const MutexLock lock(groups_mutex_);
  for (const auto& [id, last] : record.journaled) {
    const auto group = groups_.find(id);
    if (group == groups_.end()) continue;
    has_new_batches_ = true;
    group->second.idle_at = idle_at;
    next_idle_ = std::min(next_idle_, idle_at);
    group->second.events->OnJournaled(last, sync_time);
  }
  const std::uint64_t eighth = options_.generation_bytes / 8;
  auto next = groups_.upper_bound(last_warned_);
  for (; next != groups_.end(); ++next, ++warned_) {
    if (folder_.appended_bytes() < 7 * eighth + warned_ * eighth / groups_.size()) return;
    last_warned_ = next->first;
    next->second.events->OnGenerationEnding();
  }
}

// It looks at all groups, so it pauses for a while even if the next one is due sooner.
void Journal::TellIdleGroups(Clock::time_point now) {
  Clock::time_point next = Clock::time_point::max();
  const MutexLock lock(groups_mutex_);
  for (auto& [id, group] : groups_) {
    if (group.idle_at <= now) {
      group.idle_at = Clock::time_point::max();
      group.events->OnIdle();
    }
    next = std::min(next, group.idle_at);
  }
  next_idle_ = std::max(next, now + options_.idle_time / 8);
}

void Journal::Fail(const Status& why) {
  const Status failure = Status(ErrorCode::kIo, "the host's journal has failed: " + why.message())
                             .WithReason(why.reason());
  {
    const MutexLock lock(mutex_);
    failure_ = failure;
    written_.notify_all();
  }
  {
    const MutexLock lock(groups_mutex_);
    for (const auto& [id, group] : groups_) group.events->OnJournalFailed(failure);
  }
  options_.on_failure(failure);
}

}  // namespace paxos::storage::detail
