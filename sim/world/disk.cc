#include "sim/world/disk.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "paxos/check.h"
#include "paxos/recovery/doubt.h"

namespace paxos::sim {

Disk::Disk(EventQueue& queue, Random random, const DiskOptions& options, DiskWatcher& watcher,
           StorageEvents& events)
    : queue_(queue),
      random_(random),
      reports_(Mix(random_.Next(), 1)),
      files_(Mix(reports_.Next(), 2)),
      options_(options),
      watcher_(watcher),
      events_(events) {}

// ---- the process's side ---------------------------------------------------------------------

// Reads what stands before the log, and the log above the chosen prefix.
Result<DurableState> Disk::Recover() {
  if (is_lost_) return Status(ErrorCode::kNotFound, "open: no such directory");
  const auto above = damaged_.upper_bound(image_.chosen_prefix());
  const bool is_unread_damaged =
      !Heals() && !damaged_.empty() && (checks_all_ || *damaged_.begin() <= image_.snapshot().mark);
  if (is_head_damaged_ || above != damaged_.end() || is_unread_damaged)
    return Status(ErrorCode::kDamaged, "a record does not match its checksum");
  last_named_ = image_.snapshot();
  is_checked_soon_ = false;
  if (!IsSound()) FindDamageLater();
  return image_.ToDurableState();
}

Result<std::vector<ChosenEntry>> Disk::ReadChosen(Slot first, Slot last, std::size_t bytes_max) {
  std::vector<ChosenEntry> found;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= std::min(last, image_.chosen_prefix()); ++slot) {
    const DiskImage::Stored* stored = image_.Find(slot);
    if (stored == nullptr) break;
    if (damaged_.contains(slot)) {
      if (!found.empty()) break;
      return Status(ErrorCode::kDamaged,
                    "slot " + std::to_string(slot.value()) + " does not match its checksum");
    }
    bytes += EncodedSizeBound(*stored->entry);
    if (bytes > bytes_max && !found.empty()) break;
    found.push_back(ChosenEntry{slot, stored->entry});
  }
  if (found.empty())
    return Status(ErrorCode::kNotFound, "read slot " + std::to_string(first.value()) +
                                            ": nothing chosen is stored there");
  return found;
}

void Disk::Write(std::vector<Record> batch, PersistSeq seq) {
  watcher_.OnWrite(batch, seq);
  Add(Batch{std::move(batch), seq, {}});
}

// [N2] Not before the recovered votes are stored.
void Disk::EndDoubt() {
  for (const Batch& batch : waiting_) {
    for (const Record& record : batch.records) {
      const auto* vote = std::get_if<AcceptedRecord>(&record);
      PAXOS_CHECK("N2", vote == nullptr || !paxos::detail::IsForRecovery(vote->ballot), batch.seq);
    }
  }
  is_in_doubt_ = was_interrupted_ = false;
}

void Disk::Add(Batch batch) {
  if (has_failed_) return;
  waiting_.push_back(std::move(batch));
  if (queue_.now() < full_until_) return FailSoon("write: No space left on device");
  if (FailsNow()) return FailSoon("write: Input/output error");
  if (!is_syncing_) StartSync();
}

// ---- snapshots ------------------------------------------------------------------------------

void Disk::DoSoon(std::function<void()> act) {
  work_.push_back(std::move(act));
  if (work_.size() == 1) WorkAt(queue_.now() + WorkTime());
}

// Longer than a sync, since it is a whole file.
Duration Disk::WorkTime() {
  return options_.sync_min + Exponential(files_.Next(), 4 * options_.sync_mean);
}

void Disk::WorkAt(Time when) {
  queue_.At(when, [this, number = ++worked_] {
    if (number == worked_) Work();
  });
}

void Disk::Work() {
  if (queue_.now() < stalled_until_) return WorkAt(stalled_until_);
  const std::function<void()> act = std::move(work_.front());
  work_.pop_front();
  if (!work_.empty()) WorkAt(queue_.now() + WorkTime());
  if (!has_failed_) act();
}

bool Disk::SnapshotFails(std::uint64_t one_in) {
  return options_.snapshots_fail && files_.Chance(1, one_in);
}

// The state is written when the disk gets to it, as a real one does: what is applied until then
// must not be in it.
void Disk::SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState> state) {
  DoSoon([this, snapshot, state = std::shared_ptr<FrozenState>(std::move(state))] {
    const Result<std::string> bytes = ReadAll(*state);
    PAXOS_CHECK("INV-26", bytes.has_value(), snapshot);
    const SnapshotInfo saved = Describe(snapshot, *bytes);
    watcher_.OnSnapshotTaken(saved, *bytes);
    if (queue_.now() < full_until_ || SnapshotFails(options_.saves_per_failure))
      return events_.OnSnapshotLost(saved.mark, {ErrorCode::kIo, "write: No space left on device"});
    CheckReplaces(saved);
    OnWritten(saved);
    snapshots_.Save(saved, *bytes);
    if (saved.mark == bad_snapshot_) bad_snapshot_ = Slot{};
    events_.OnSnapshotSaved(saved);
  });
}

void Disk::ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset, std::string part) {
  if (!part.empty() && SnapshotFails(16)) ++part.back();
  DoSoon([this, snapshot, offset, part = std::move(part)] {
    if (queue_.now() < full_until_)
      return events_.OnSnapshotLost(snapshot.mark,
                                    {ErrorCode::kIo, "write: No space left on device"});
    const Result<std::uint64_t> bytes = snapshots_.Receive(snapshot, offset, part);
    if (!bytes) return events_.OnSnapshotLost(snapshot.mark, bytes.error());
    if (*bytes < snapshot.bytes) return events_.OnSnapshotReceived(snapshot, *bytes);
    CheckReplaces(snapshot);
    OnWritten(snapshot);
    events_.OnSnapshotSaved(snapshot);
  });
}

// A real disk has one file for each mark, and does not start if that is not the named one.
void Disk::CheckReplaces(const SnapshotInfo& written) {
  const bool is_harmless = written.mark != last_named_.mark || written == last_named_ ||
                           written.mark == bad_snapshot_ || damaged_snapshot_ == last_named_;
  PAXOS_CHECK("INV-26", is_harmless, written, last_named_);
  last_written_[written.mark] = written;
}

void Disk::OnWritten(const SnapshotInfo& snapshot) {
  if (damaged_snapshot_ == snapshot) damaged_snapshot_.reset();
}

void Disk::NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) {
  PAXOS_CHECK("INV-26", snapshots_.Find(naming.snapshot) != nullptr, naming);
  if (const auto file = last_written_.find(naming.snapshot.mark); file != last_written_.end())
    PAXOS_CHECK("INV-26", file->second == naming.snapshot, naming, file->second);
  last_named_ = naming.snapshot;
  watcher_.OnNaming(naming);
  Add(Batch{{}, seq, naming});
}

Result<std::string> Disk::ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                       std::size_t bytes_max) {
  if (is_snapshot_unreadable_) return Status(ErrorCode::kIo, "read: Input/output error");
  // A node that restores asks for exactly the whole state. What it finds is Damage's business.
  const bool is_for_peer = offset > 0 || bytes_max != snapshot.bytes;
  if (is_for_peer && SnapshotFails(12)) bad_snapshot_ = snapshot.mark;
  if (damaged_snapshot_ == snapshot || (is_for_peer && snapshot.mark == bad_snapshot_))
    return Status(ErrorCode::kDamaged, "a block of the snapshot has a wrong checksum");
  return snapshots_.Read(snapshot, offset, bytes_max);
}

void Disk::DoInBackground(std::function<void()> work) {
  DoSoon([this, work = std::move(work)] {
    is_snapshot_unreadable_ = SnapshotFails(8);
    work();
    is_snapshot_unreadable_ = false;
    events_.OnWorkDone();
  });
}

// ---- syncs ----------------------------------------------------------------------------------

// Group commit: one sync for everything that waits when it starts.
void Disk::StartSync() {
  is_syncing_ = true;
  const Duration latency = options_.sync_min + Exponential(random_.Next(), options_.sync_mean);
  FinishSyncAt(queue_.now() + latency, waiting_.size());
}

void Disk::FinishSyncAt(Time when, std::size_t batches) {
  syncing_ = batches;
  queue_.At(when, [this, number = ++sync_] {
    if (number == sync_) FinishSync();
  });
}

void Disk::FinishSync() {
  if (queue_.now() < stalled_until_) return FinishSyncAt(stalled_until_, syncing_);
  if (FailsNow()) return Fail("sync: Input/output error");
  const PersistSeq seq = waiting_[syncing_ - 1].seq;
  Store(syncing_);
  is_syncing_ = false;
  if (!waiting_.empty()) StartSync();
  Report(seq);  // last, since the process may write in response
}

bool Disk::FailsNow() { return calls_to_failure_ > 0 && --calls_to_failure_ == 0; }

// A write says nothing of its outcome itself.
void Disk::FailSoon(const char* why) {
  has_failed_ = true;
  ++sync_;
  queue_.After(options_.sync_min, [this, why, life = life_] {
    if (life == life_) Fail(why);
  });
}

// [D2] What is on the disk is anybody's guess; nothing more is reported.
void Disk::Fail(const char* why) {
  has_failed_ = true;
  Store(random_.Between(0, waiting_.size()));
  waiting_.clear();
  events_.OnWriteFailed({ErrorCode::kIo, why});
}

// Reports are cumulative: one that is overtaken says nothing new.
void Disk::Report(PersistSeq seq) {
  const bool is_late = options_.late_report_max > Duration{} && reports_.Chance(1, 8);
  const Duration report_max = is_late ? options_.late_report_max : options_.report_max;
  if (report_max == Duration{}) return events_.OnDurable(seq);
  const auto report = [this, life = life_, seq] {
    if (life == life_ && !has_failed_) events_.OnDurable(seq);
  };
  const Duration delay = DurationBetween(reports_, Duration{0}, report_max);
  if (is_late) return queue_.After(delay, report);
  last_report_ = std::max(queue_.now() + delay, last_report_ + Duration{1});
  queue_.At(last_report_, report);
}

void Disk::Store(std::size_t batches) {
  for (; batches > 0; --batches) {
    const Batch& batch = waiting_.front();
    if (batch.naming) {
      const auto read = [this](Slot slot) {
        return std::optional(
            storage::LogState::StoredSlot{0, EncodedSizeBound(*image_.Find(slot)->entry)});
      };
      static_cast<void>(sums_.Add(*batch.naming, batch.seq, read));
      image_.Apply(*batch.naming, batch.seq);
      snapshots_.RemoveOlderThan(batch.naming->snapshot);
      damaged_.erase(damaged_.begin(), damaged_.upper_bound(image_.forgotten()));
    } else {
      watcher_.OnStored(batch.records, batch.seq);
      sums_.Add(batch.records, batch.seq,
                [](const AcceptedEntry& /*stored*/) { return storage::Seal{0}; });
      image_.Apply(batch.records, batch.seq);
    }
    waiting_.pop_front();
  }
}

// ---- faults ---------------------------------------------------------------------------------

void Disk::Crash() {
  was_interrupted_ = notes_crashes_;
  ++life_;
  ++sync_;
  Store(random_.Between(0, waiting_.size()));
  waiting_.clear();
  snapshots_.LoseSome(files_);
  bad_snapshot_ = Slot{};
  work_.clear();
  ++worked_;
  is_syncing_ = has_failed_ = is_checked_soon_ = false;
  calls_to_failure_ = 0;
}

void Disk::StallUntil(Time until) { stalled_until_ = std::max(stalled_until_, until); }

void Disk::FillUntil(Time until) { full_until_ = std::max(full_until_, until); }

void Disk::Damage(std::uint64_t draw) {
  Random random(draw);
  const Slot slot{random.Between(0, image_.last_slot().value())};
  if (image_.Find(slot) == nullptr)
    is_head_damaged_ = true;
  else
    damaged_.insert(slot);
  FindDamageLater();
}

void Disk::DamageChosen(std::uint64_t draw, const std::function<bool()>& is_bearable) {
  Random random(draw);
  const auto before = std::pair(damaged_, damaged_snapshot_);
  const std::uint64_t slots = image_.chosen_prefix() - image_.forgotten();
  if (image_.snapshot().mark != Slot{} && (slots == 0 || random.Chance(1, 3))) {
    damaged_snapshot_ = image_.snapshot();
  } else if (slots > 0) {
    const Slot last = image_.forgotten() + (slots + 1 - LogUniform(random, 1, slots));
    const std::uint64_t length = std::min(random.Between(1, 8), last - image_.forgotten());
    for (std::uint64_t i = 0; i < length; ++i) damaged_.insert(Slot{last.value() - i});
  }
  if (!is_bearable()) std::tie(damaged_, damaged_snapshot_) = before;
  FindDamageLater();
}

bool Disk::IsUsable() const {
  if (!Heals()) return IsSound();
  return !is_lost_ && !is_head_damaged_ &&
         damaged_.upper_bound(image_.chosen_prefix()) == damaged_.end();
}

// The background check. A damaged vote is found again once it is chosen.
void Disk::FindDamageLater() {
  if (!Heals() || std::exchange(is_checked_soon_, true)) return;
  queue_.After(LogUniform(files_, milliseconds{1}, kCheckTimeMax), [this, life = life_] {
    if (life != life_) return;
    is_checked_soon_ = false;
    if (has_failed_ || (damaged_.empty() && !IsSnapshotDamaged())) return;
    FindDamageLater();
    const Status why(ErrorCode::kDamaged, "a block has a wrong checksum");
    if (IsSnapshotDamaged()) events_.OnSnapshotDamaged(image_.snapshot(), why);
    const auto above = damaged_.upper_bound(image_.chosen_prefix());
    if (above != damaged_.begin()) events_.OnEntriesDamaged(*std::prev(above), why);
  });
}

void Disk::RestoreCopy() {
  is_rolled_back_ = is_rolled_back_ || copy_.persisted() < image_.persisted();
  image_ = copy_;
  snapshots_ = copied_snapshots_;
  sums_ = copied_sums_;
  if (Heals()) damaged_.clear();
  damaged_snapshot_.reset();
}

void Disk::ForgetSinceCopy() {
  if (copy_.snapshot() != image_.snapshot() || copy_.forgotten() != image_.forgotten()) return;
  copy_.StoreReadLease(image_.read_lease());
  for (const std::vector<Record> none; copy_.persisted() < image_.persisted();) {
    copy_.Apply(none, copy_.persisted().next());
    copied_sums_.Add(none, copy_.persisted(),
                     [](const AcceptedEntry& /*stored*/) { return storage::Seal{0}; });
  }
  image_ = copy_;
  sums_ = copied_sums_;
}

void Disk::Calm() {
  options_.snapshots_fail = false;
  options_.report_max = options_.late_report_max = Duration{};
  options_.sync_mean = std::min(options_.sync_mean, DiskOptions{}.sync_mean);
  calls_to_failure_ = 0;
  stalled_until_ = full_until_ = Time{};
  if (is_syncing_ && !has_failed_) FinishSyncAt(queue_.now() + options_.sync_mean, syncing_);
  if (!work_.empty()) WorkAt(queue_.now() + options_.sync_mean);
}

}  // namespace paxos::sim
