#include "storage/log/leveldb_log.h"

#include <fmt/format.h>
#include <leveldb/env.h>
#include <leveldb/table.h>

#include <algorithm>
#include <mutex>
#include <sstream>
#include <utility>

#include "paxos/check.h"
#include "paxos/log/journal_gaps.h"
#include "storage/files/disk_space.h"
#include "storage/log/keys.h"
#include "storage/log/leveldb_terms.h"
#include "storage/log/log_end.h"
#include "storage/log/log_recovery.h"
#include "storage/log/merge_gate.h"

namespace paxos::storage {
namespace {

leveldb::Options DatabaseOptions(leveldb::Env& env, std::size_t write_buffer_bytes) {
  leveldb::Options options;
  options.env = &env;
  options.paranoid_checks = true;
  // Commands are short and often random; the persister's thread and the compactions share two
  // cores with everything else.
  options.compression = leveldb::kNoCompression;
  options.write_buffer_size = write_buffer_bytes;
  // A merge rewrites whole tables, and so the live entries that share a table with deletions.
  // Smaller tables cost more syncs.
  constexpr std::size_t kMergedTableBytes = std::size_t{4} << 20;
  options.max_file_size = std::min(TableBytes(write_buffer_bytes), kMergedTableBytes);
  // Each table that is kept open is a file of the process, and clients and other groups want some
  // too. This is the least that LevelDB takes: 64 tables.
  options.max_open_files = 74;
  return options;
}

leveldb::WriteOptions Synced() {
  leveldb::WriteOptions options;
  options.sync = true;
  return options;
}

Result<std::unique_ptr<leveldb::DB>> OpenLevelDb(const leveldb::Options& options,
                                                 const std::string& directory) {
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(options, directory, &db);
  if (!status.ok()) return FromLevelDb(status).Annotate("open the database");
  return std::unique_ptr<leveldb::DB>(db);
}

// Reads its footer and its index.
Status OpenTableAnew(leveldb::Env& env, const std::string& path, std::uint64_t bytes) {
  std::uint64_t found = 0;
  if (!Exists(path).value_or(true) || (env.GetFileSize(path, &found).ok() && found < bytes))
    return {ErrorCode::kDamaged, path + " is missing or cut short"};
  leveldb::RandomAccessFile* opened = nullptr;
  leveldb::Status status = env.NewRandomAccessFile(path, &opened);
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  leveldb::Table* table = nullptr;
  if (status.ok()) status = leveldb::Table::Open(DatabaseOptions(env, 0), opened, bytes, &table);
  delete table;
  return FromLevelDb(status);
}

}  // namespace

Status LevelDbLog::Create(const std::string& directory, leveldb::Env& env, GroupId group) {
  leveldb::Options options = DatabaseOptions(env, StorageOptions{}.write_buffer_bytes);
  options.create_if_missing = true;
  options.error_if_exists = true;
  const Result<std::unique_ptr<leveldb::DB>> db = OpenLevelDb(options, directory);
  if (!db) return db.error();
  const Key key = Key::OfMeta(group);
  std::string sealed;
  SealTo(key.view(), LogSummary{}, &sealed);
  return FromLevelDb((*db)->Put(Synced(), SliceOf(key.view()), sealed));
}

Result<std::unique_ptr<LevelDbLog>> LevelDbLog::Open(const std::string& directory,
                                                     leveldb::Env& env, GroupId group,
                                                     const StorageOptions& options) {
  std::unique_ptr<LevelDbLog> log(new LevelDbLog(directory, env, group, options));
  if (Status opened = log->OpenDatabase(options.check_progress); !opened.ok()) return opened;
  return log;
}

LevelDbLog::LevelDbLog(std::string directory, leveldb::Env& env, GroupId group,
                       const StorageOptions& options)
    : directory_(std::move(directory)), env_(env), group_(group), options_(options) {}

LevelDbLog::~LevelDbLog() {
  if (gate_ != nullptr) gate_->Open();
  db_.reset();
}

Status LevelDbLog::OpenDatabase(const CheckProgress* progress) {
  gate_ = std::make_unique<detail::MergeGate>(env_);
  auto db = OpenLevelDb(DatabaseOptions(*gate_, options_.write_buffer_bytes), directory_);
  if (!db) return db.error();
  Result<RecoveredLog> recovered =
      (options_.heals ? RecoverMendedLog : RecoverLog)(**db, group_, progress);
  if (!recovered) return recovered.error();
  db_ = *std::move(db);
  lost_ = std::move(recovered->lost);
  state_ = std::move(recovered->state);
  committed_ = {summary(), base()};
  seal_ = recovered->seal;
  accepted_ = std::move(recovered->accepted);
  readable_ = summary().chosen_prefix.value();
  forgotten_ = base().naming.forgotten.value();
  snapshot_bytes_ = base().naming.snapshot.bytes;
  merge_due_at_.reset();
  if (gate_->AwaitIdle({})) PostponeMerges();  // a start has made room for merges that are due
  return Status::Ok();
}

Status LevelDbLog::ReadAccepted() {
  accepted_.clear();
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  at->Seek(SliceOf(Key::OfSlot(group_, summary().chosen_prefix.next()).view()));
  for (; at->Valid() && SlotOf(ViewOf(at->key()), group_); at->Next()) {
    Result<AcceptedEntry> vote = Unseal<AcceptedEntry>(ViewOf(at->key()), ViewOf(at->value()));
    if (!vote) return vote.error();
    accepted_.push_back(*std::move(vote));
  }
  return FromLevelDb(at->status());
}

Status LevelDbLog::Reopen(const std::function<Status(const detail::RunningLog&)>& mend) {
  const std::unique_lock lock(reopening_);
  needs_mending_ = lives_on_memory_ = false;
  // A merge during the copy would take the room that the copy needs.
  const auto close = [this] {
    gate_->Open();
    db_.reset();
  };
  const Status mended = mend({committed_, db_.get(), close});
  close();
  return mended.ok() ? OpenDatabase(nullptr) : mended;
}

// ---- writing ------------------------------------------------------------------------------------

Status LevelDbLog::Commit(const std::vector<NumberedBatch>& group) {
  writes_.Clear();
  if (group.front().naming) {
    PAXOS_CHECK("F1", group.size() == 1, group.size());
    if (Status added = AddNaming(group.front()); !added.ok()) return added;
    Status written = Write();
    if (written.ok()) committed_.base = base();
    return written;
  }
  for (const NumberedBatch& batch : group) {
    state_.Add(batch.records, batch.seq, [this](const AcceptedEntry& stored) {
      const Key key = Key::OfSlot(group_, stored.slot);
      const Seal seal = SealTo(key.view(), stored, &sealed_);
      writes_.Put(SliceOf(key.view()), sealed_);
      return seal;
    });
  }
  return Write();
}

Status LevelDbLog::ReplaceTail(const detail::PatchedTail& tail) {
  LogSummary next{.persisted = tail.persisted,
                  .promised = tail.head.promised,
                  .ballot_used = tail.head.ballot_used,
                  .chosen_prefix = tail.head.chosen_prefix,
                  .chain = summary().chain,
                  .log_bytes = summary().log_bytes};
  writes_.Clear();
  for (const AcceptedEntry& vote : accepted_) {
    writes_.Delete(SliceOf(Key::OfSlot(group_, vote.slot).view()));
    next.log_bytes -= EncodedSizeBound(*vote.entry);
  }
  for (const AcceptedEntry& stored : tail.slots) {
    const Key key = Key::OfSlot(group_, stored.slot);
    const Seal seal = SealTo(key.view(), stored, &sealed_);
    writes_.Put(SliceOf(key.view()), sealed_);
    detail::CountSlot(stored, seal, next);
  }
  state_ = LogState(next, {}, base());
  if (Status written = Write(); !written.ok()) return written;
  // The opening finds the lost slots and the votes, and checks the sums.
  return Reopen([](const detail::RunningLog& /*running*/) { return Status::Ok(); });
}

Status LevelDbLog::Write() {
  const Key meta = Key::OfMeta(group_);
  seal_ = SealTo(meta.view(), state_.summary(), &sealed_);
  writes_.Put(SliceOf(meta.view()), sealed_);
  bytes_written_ += writes_.ApproximateSize();
  if (leveldb::Status s = db_->Write(Synced(), &writes_); !s.ok()) {
    if (options_.heals && s.IsCorruption())
      return FromLevelDb(s);  // of a merge; nothing is written
    return Status(ErrorCode::kIo, s.ToString()).WithReason(FromLevelDb(s).reason());
  }
  committed_.summary = summary();
  has_logged_.store(true, std::memory_order_relaxed);
  forgotten_.store(base().naming.forgotten.value(), std::memory_order_release);
  readable_.store(state_.summary().chosen_prefix.value(), std::memory_order_release);
  return Status::Ok();
}

Status LevelDbLog::AddNaming(const NumberedBatch& batch) {
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  const auto read = [&](Slot slot) -> Result<std::optional<LogState::StoredSlot>> {
    if (IsLost(slot)) return std::optional<LogState::StoredSlot>();
    const Key key = Key::OfSlot(group_, slot);
    const Result<std::string> value = ReadValue(*at, slot);
    const Result<AcceptedEntry> stored =
        value ? Unseal<AcceptedEntry>(key.view(), *value) : value.error();
    if (!stored) return stored.error();
    return std::optional(
        LogState::StoredSlot{*CheckSeal(key.view(), *value), EncodedSizeBound(*stored->entry)});
  };
  if (Status added = state_.Add(*batch.naming, batch.seq, read); !added.ok()) return added;
  snapshot_bytes_ = base().naming.snapshot.bytes;
  const Key key = Key::OfBase(group_);
  SealTo(key.view(), base(), &sealed_);
  writes_.Put(SliceOf(key.view()), sealed_);
  return Status::Ok();
}

// ---- truncating ---------------------------------------------------------------------------------

// No iterator may be open during the merge: it would keep the old tables on the disk.
Result<LevelDbLog::Removal> LevelDbLog::RemoveSomeForgotten() {
  const Slot last{forgotten_.load(std::memory_order_acquire)};
  const std::shared_lock lock(reopening_);
  // A merge would stop LevelDB at a bad block, and the repair drops forgotten entries anyway.
  if (is_stopping_ || db_ == nullptr || needs_mending_) return Removal::kDone;
  const Result<Removal> removal = removed_ < last ? RemoveNextPart(last) : FollowMerges();
  if (!removal) return Note(removal.error());
  return *removal;
}

Result<LevelDbLog::Removal> LevelDbLog::RemoveNextPart(Slot last) {
  constexpr std::uint64_t kSlotsPerPart = std::uint64_t{256} * 1024;
  const Result<std::optional<Slot>> first = FirstStoredBehind(removed_);
  if (!first) return first.error();
  if (!*first || **first > last) {
    removed_ = last;
    // An earlier process may have ended before its merge.
    if (!TablesHoldRemoved()) return FollowMerges();
  } else if (Status s = RemoveUpTo(std::min(last, **first + kSlotsPerPart)); !s.ok()) {
    return s;
  }
  if (is_stopping_) return Removal::kDone;
  if (Status flushed = gate_->Flush(*db_); !flushed.ok()) return flushed;
  gate_->Open();
  if (removed_ < last) {
    if (Status merged = ForceMerge(); !merged.ok()) return merged;
    return Removal::kMoreLeft;
  }
  if (!merge_due_at_) merge_due_at_ = gate_->FlushesBegun() + detail::MergeGate::kTablesMax;
  return FollowMerges();
}

// Under load, the merges that were postponed mostly leave nothing to force. The next snapshot must
// not wait for them: the later its deletions come, the more the next merge has to write.
Result<LevelDbLog::Removal> LevelDbLog::FollowMerges() {
  if (!merge_due_at_) return Removal::kDone;
  const bool is_idle = gate_->AwaitIdle(std::chrono::milliseconds{10});
  if (TablesHoldRemoved()) {
    if (!is_idle && gate_->FlushesBegun() < *merge_due_at_) return Removal::kMoreLeft;
    if (Status merged = ForceMerge(); !merged.ok()) return merged;
  }
  merge_due_at_.reset();
  PostponeMerges();
  return Removal::kDone;
}

bool LevelDbLog::TablesHoldRemoved() const {
  const Key begin = Key::OfSlot(group_, Slot{});
  const Key end = Key::OfSlot(group_, removed_.next());
  const leveldb::Range removed(SliceOf(begin.view()), SliceOf(end.view()));
  std::uint64_t bytes = 0;
  db_->GetApproximateSizes(&removed, 1, &bytes);
  return bytes > 0;
}

// The gate is open.
Status LevelDbLog::ForceMerge() {
  // From the first key on, for what an earlier process has removed and not merged.
  const Key begin = Key::OfSlot(group_, Slot{});
  const Key end = Key::OfSlot(group_, removed_);
  const leveldb::Slice first_key = SliceOf(begin.view());
  const leveldb::Slice last_key = SliceOf(end.view());
  db_->CompactRange(&first_key, &last_key);
  // [H1] A merge does not report the bad block that has stopped it, so read what it has left.
  const Result<std::optional<Slot>> read = FirstStoredBehind(Slot{});
  return read ? Status::Ok() : read.error();
}

// A log grows as large as its snapshot before it is truncated. If no merge can wait that long,
// waiting would only make the merge longer.
void LevelDbLog::PostponeMerges() {
  if (snapshot_bytes_ < (detail::MergeGate::kTablesMax - 1) * options_.write_buffer_bytes)
    gate_->Close(*db_);
}

Result<std::optional<Slot>> LevelDbLog::FirstStoredBehind(Slot slot) const {
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  at->Seek(SliceOf(Key::OfSlot(group_, slot.next()).view()));
  if (!at->status().ok()) return FromLevelDb(at->status());
  return at->Valid() ? SlotOf(ViewOf(at->key()), group_) : std::nullopt;
}

// Each write is synced, as every record of the log is: the end of a log file could not be told from
// damage otherwise (log_end.h). Slots are counted off, since an iterator would read their entries.
Status LevelDbLog::RemoveUpTo(Slot last) {
  constexpr std::uint64_t kSlotsPerWrite = 4096;
  for (Slot done = removed_; done < last;) {
    const Result<std::optional<Slot>> first = FirstStoredBehind(done);
    if (!first) return first.error();
    if (!*first || **first > last) break;
    done = std::min(last, **first + (kSlotsPerWrite - 1));
    leveldb::WriteBatch removals;
    for (Slot slot = **first; slot <= done; ++slot)
      removals.Delete(SliceOf(Key::OfSlot(group_, slot).view()));
    if (leveldb::Status s = db_->Write(Synced(), &removals); !s.ok()) return FromLevelDb(s);
  }
  removed_ = last;
  return Status::Ok();
}

// ---- reading ------------------------------------------------------------------------------------

std::uint64_t LevelDbLog::table_bytes() const {
  const std::string behind_all_keys(Key::kBytes + 1, '\xff');
  const leveldb::Range all("", behind_all_keys);
  std::uint64_t bytes = 0;
  db_->GetApproximateSizes(&all, 1, &bytes);
  return bytes;
}

Result<std::vector<ChosenEntry>> LevelDbLog::ReadChosen(Slot first, Slot last,
                                                        std::size_t bytes_max) const {
  const Slot end = std::min(last, Slot{readable_.load(std::memory_order_acquire)});
  const auto is_forgotten = [this](Slot slot) {
    return slot.value() <= forgotten_.load(std::memory_order_acquire);
  };
  if (is_forgotten(first) || first > end) {
    const Slot begin{forgotten_.load(std::memory_order_acquire) + 1};
    return Status(ErrorCode::kNotFound, "slot " + ShortText(first) + "; the disk has " +
                                            ShortText(begin) + ".." + ShortText(end));
  }
  const std::shared_lock lock(reopening_);
  if (db_ == nullptr) return Status(ErrorCode::kIo, "the database could not be mended");
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  std::vector<ChosenEntry> chosen;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= end; ++slot) {
    const Result<std::string> value = ReadValue(*at, slot);
    Result<AcceptedEntry> stored =
        value ? Unseal<AcceptedEntry>(Key::OfSlot(group_, slot).view(), *value) : value.error();
    if (!stored && is_forgotten(slot))  // while it was read
      return Status(ErrorCode::kNotFound, "slot " + ShortText(slot) + " is forgotten");
    if (!stored) {
      const Status why = IsLost(slot)
                             ? Status(ErrorCode::kDamaged, LostInWords())
                             : Note(stored.error().Annotate("read slot " + ShortText(slot)));
      if (!options_.heals || !detail::IsDamage(why)) return why;
      if (chosen.empty()) return Status(ErrorCode::kDamaged, why.message());
      break;
    }
    bytes += EncodedSizeBound(*stored->entry);
    if (bytes > bytes_max && !chosen.empty()) break;
    chosen.push_back({slot, std::move(stored->entry)});
  }
  return chosen;
}

// `at` is new, or was used for an earlier slot.
Result<std::string> LevelDbLog::ReadValue(leveldb::Iterator& at, Slot slot) const {
  const Key key = Key::OfSlot(group_, slot);
  if (at.Valid()) at.Next();
  if (at.status().ok() && (!at.Valid() || at.key() != SliceOf(key.view())))
    at.Seek(SliceOf(key.view()));
  // Asked even where the slot is there: a table that cannot be read is skipped, and an older one
  // may hold an entry that was replaced.
  if (at.status().ok()) {
    if (at.Valid() && at.key() == SliceOf(key.view())) return at.value().ToString();
    return Status(ErrorCode::kDamaged, "missing");
  }
  Status skipped = Note(FromLevelDb(at.status()));
  if (!options_.heals) return skipped;
  std::string value;
  const leveldb::Status read = db_->Get(CarefulReads(), SliceOf(key.view()), &value);
  if (!read.ok()) return FromLevelDb(read);
  return value;
}

// ---- damage -------------------------------------------------------------------------------------

Status LevelDbLog::Note(Status status) const {
  if (options_.heals && detail::IsDamage(status)) needs_mending_ = true;
  return status;
}

bool LevelDbLog::IsLost(Slot slot) const {
  const auto gap = std::ranges::lower_bound(lost_, slot, {}, &std::pair<Slot, Slot>::second);
  return gap != lost_.end() && gap->first <= slot;
}

std::string LevelDbLog::LostInWords() const {
  constexpr std::size_t kGapsShown = 10;
  if (lost_.empty()) return "the database had a bad block, and was written anew without a loss";
  std::string slots;
  for (std::size_t i = 0; i < std::min(lost_.size(), kGapsShown); ++i) {
    const auto [first, last] = lost_[i];
    slots +=
        (i == 0 ? "" : ", ") + ShortText(first) + (last == first ? "" : " to " + ShortText(last));
  }
  if (lost_.size() > kGapsShown) slots += ", and more up to " + ShortText(lost_.back().second);
  return "bad blocks have cost the log these slots: " + slots;
}

std::pair<Slot, std::string> LevelDbLog::Lost() const {
  const std::shared_lock lock(reopening_);
  return {lost_.empty() ? Slot{} : lost_.back().second, LostInWords()};
}

// If it fails, the next commit does too.
void LevelDbLog::EndLogFile() {
  const std::shared_lock lock(reopening_);
  if (db_ != nullptr && has_logged_.exchange(false)) static_cast<void>(gate_->Flush(*db_));
}

// A table's line begins with " NUMBER:BYTES".
std::map<std::uint64_t, std::uint64_t> LevelDbLog::Tables() const {
  std::string text;
  db_->GetProperty("leveldb.sstables", &text);
  std::map<std::uint64_t, std::uint64_t> tables;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(' '))
      tables[std::stoull(line)] = std::stoull(line.substr(line.find(':') + 1));
  }
  return tables;
}

// LevelDB may remove a table or a log file meanwhile, so a finding counts if it still holds.
void LevelDbLog::CheckFiles(const std::function<Status()>& check_manifest) {
  const std::shared_lock lock(reopening_);
  if (db_ == nullptr) return;
  const Status logged = detail::CheckForFirstLogFile(directory_);
  if (detail::IsLoss(check_manifest()) ||
      (detail::IsDamage(logged) && logged == detail::CheckForFirstLogFile(directory_)))
    needs_mending_ = lives_on_memory_ = true;
  for (const auto& [number, bytes] : Tables()) {
    const Status opened =
        OpenTableAnew(env_, fmt::format("{}/{:06}.ldb", directory_, number), bytes);
    if (detail::IsDamage(opened) && Tables().contains(number))
      needs_mending_ = lives_on_memory_ = true;
  }
}

bool LevelDbLog::CheckSome(std::string& key, std::size_t bytes_max) {
  const std::shared_lock lock(reopening_);
  if (db_ == nullptr) return false;
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  std::size_t bytes = 0;
  for (at->Seek(key); at->Valid() && bytes < bytes_max; at->Next()) {
    bytes += Key::kBytes + at->value().size();
    if (const auto seal = CheckSeal(ViewOf(at->key()), ViewOf(at->value())); !seal)
      static_cast<void>(Note(seal.error()));
  }
  const bool goes_on = Note(FromLevelDb(at->status())).ok() && at->Valid();
  key = goes_on ? at->key().ToString() : "";
  return goes_on;
}

}  // namespace paxos::storage
