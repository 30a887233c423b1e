#include "storage/log/leveldb_log.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "storage/files/disk_space.h"
#include "storage/log/leveldb_terms.h"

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
  // Each merge rewrites the one file of the next level that holds the meta record.
  options.max_file_size = TableBytes(write_buffer_bytes);
  // Each table that is kept open is a file of the process, and clients want some too.
  options.max_open_files = 128;
  return options;
}

leveldb::WriteOptions Synced() {
  leveldb::WriteOptions options;
  options.sync = true;
  return options;
}

Result<std::unique_ptr<leveldb::DB>> OpenDatabase(const leveldb::Options& options,
                                                  const std::string& directory) {
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(options, directory, &db);
  if (!status.ok()) return FromLevelDb(status).Annotate("open the database");
  return std::unique_ptr<leveldb::DB>(db);
}

}  // namespace

Status LevelDbLog::Create(const std::string& directory, leveldb::Env& env, GroupId group) {
  leveldb::Options options = DatabaseOptions(env, StorageOptions{}.write_buffer_bytes);
  options.create_if_missing = true;
  options.error_if_exists = true;
  const Result<std::unique_ptr<leveldb::DB>> db = OpenDatabase(options, directory);
  if (!db) return db.error();
  const Key key = Key::OfMeta(group);
  std::string sealed;
  SealTo(key.view(), LogSummary{}, &sealed);
  return FromLevelDb((*db)->Put(Synced(), SliceOf(key.view()), sealed));
}

Result<std::unique_ptr<LevelDbLog>> LevelDbLog::Open(const std::string& directory,
                                                     leveldb::Env& env, GroupId group,
                                                     const StorageOptions& options) {
  auto db = OpenDatabase(DatabaseOptions(env, options.write_buffer_bytes), directory);
  if (!db) return db.error();
  Result<RecoveredLog> recovered = RecoverLog(**db, group, options.check_progress);
  if (!recovered) return recovered.error();
  return std::unique_ptr<LevelDbLog>(new LevelDbLog(*std::move(db), group, *std::move(recovered)));
}

LevelDbLog::LevelDbLog(std::unique_ptr<leveldb::DB> db, GroupId group, RecoveredLog recovered)
    : db_(std::move(db)),
      group_(group),
      state_(std::move(recovered.state)),
      seal_(recovered.seal),
      accepted_(std::move(recovered.accepted)),
      readable_(state_.summary().chosen_prefix.value()),
      forgotten_(state_.base().naming.forgotten.value()) {}

// ---- writing ------------------------------------------------------------------------------------

Status LevelDbLog::Commit(const std::vector<NumberedBatch>& group) {
  writes_.Clear();
  if (group.front().naming) {
    PAXOS_CHECK("F1", group.size() == 1, group.size());
    if (Status added = AddNaming(group.front()); !added.ok()) return added;
    return Write();
  }
  for (const NumberedBatch& batch : group) Add(batch);
  return Write();
}

Status LevelDbLog::Write() {
  const Key meta = Key::OfMeta(group_);
  seal_ = SealTo(meta.view(), state_.summary(), &sealed_);
  writes_.Put(SliceOf(meta.view()), sealed_);
  bytes_written_ += writes_.ApproximateSize();
  if (leveldb::Status s = db_->Write(Synced(), &writes_); !s.ok()) {
    return Status(ErrorCode::kIo, s.ToString()).WithReason(FromLevelDb(s).reason());
  }
  forgotten_.store(base().naming.forgotten.value(), std::memory_order_release);
  readable_.store(state_.summary().chosen_prefix.value(), std::memory_order_release);
  return Status::Ok();
}

// [F1] In one step: the snapshot counts, the log begins behind what is forgotten, and the sums too.
Status LevelDbLog::AddNaming(const NumberedBatch& batch) {
  const SnapshotNaming& naming = *batch.naming;
  if (naming.snapshot.mark > state_.summary().chosen_prefix) {
    state_.Install(naming);
  } else {
    LogState::Milestone at = state_.MilestoneUpTo(naming.forgotten);
    const std::unique_ptr<leveldb::Iterator> stored(db_->NewIterator(CarefulReads()));
    if (at.slot < naming.forgotten)
      stored->Seek(SliceOf(Key::OfSlot(group_, at.slot.next()).view()));
    for (; at.slot < naming.forgotten; stored->Next()) {
      const Slot slot = at.slot.next();
      const Result<AcceptedEntry> entry = ReadSlot(*stored, slot);
      if (!entry) return entry.error().Annotate("forget slot " + ShortText(slot));
      const Result<Seal> seal =
          CheckSeal(Key::OfSlot(group_, slot).view(), ViewOf(stored->value()));
      LogState::ExtendTo(slot, {*seal, EncodedSizeBound(*entry->entry)}, &at);
    }
    state_.Cut(naming, at);
  }
  state_.EndBatch(batch.seq);
  const Key key = Key::OfBase(group_);
  SealTo(key.view(), base(), &sealed_);
  writes_.Put(SliceOf(key.view()), sealed_);
  return Status::Ok();
}

// No iterator may be open during the merge: it would keep the old tables on the disk.
Result<LevelDbLog::Removal> LevelDbLog::RemoveSomeForgotten() {
  constexpr std::uint64_t kSlotsPerPart = std::uint64_t{256} * 1024;
  const Slot last{forgotten_.load(std::memory_order_acquire)};
  if (removed_ >= last || is_stopping_) return Removal::kDone;
  const Result<std::optional<Slot>> first = FirstStoredBehind(removed_);
  if (!first) return first.error();
  if (!*first || **first > last) {
    removed_ = last;
    return Removal::kDone;
  }
  if (Status s = RemoveUpTo(std::min(last, **first + kSlotsPerPart)); !s.ok()) return s;
  // From the first key on, for what an earlier process has removed and not merged.
  const Key begin = Key::OfSlot(group_, Slot{});
  const Key end = Key::OfSlot(group_, removed_);
  const leveldb::Slice first_key = SliceOf(begin.view());
  const leveldb::Slice last_key = SliceOf(end.view());
  if (!is_stopping_) db_->CompactRange(&first_key, &last_key);
  return removed_ < last ? Removal::kMoreLeft : Removal::kDone;
}

Result<std::optional<Slot>> LevelDbLog::FirstStoredBehind(Slot slot) const {
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  at->Seek(SliceOf(Key::OfSlot(group_, slot.next()).view()));
  if (!at->status().ok()) return FromLevelDb(at->status());
  return at->Valid() ? SlotOf(ViewOf(at->key()), group_) : std::nullopt;
}

// Each write is synced, as every record of the log is: the end of a log file could not be told from
// damage otherwise (log_end.h).
Status LevelDbLog::RemoveUpTo(Slot last) {
  constexpr std::size_t kSlotsPerWrite = 4096;
  const Key begin = Key::OfSlot(group_, removed_.next());
  const Key end = Key::OfSlot(group_, last);
  const leveldb::Slice first_key = SliceOf(begin.view());
  const leveldb::Slice last_key = SliceOf(end.view());
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  at->Seek(first_key);
  while (at->Valid() && at->key().compare(last_key) <= 0) {
    leveldb::WriteBatch removals;
    for (std::size_t i = 0; i < kSlotsPerWrite && at->Valid(); ++i, at->Next()) {
      if (at->key().compare(last_key) > 0) break;
      removals.Delete(at->key());
    }
    if (leveldb::Status s = db_->Write(Synced(), &removals); !s.ok()) return FromLevelDb(s);
  }
  if (!at->status().ok()) return FromLevelDb(at->status());
  removed_ = last;
  return Status::Ok();
}

void LevelDbLog::Add(const NumberedBatch& batch) {
  Slot mark;
  for (const Record& record : batch.records) {
    Add(record);
    if (const auto* chosen = std::get_if<ChosenMarkRecord>(&record)) {
      mark = std::max(mark, chosen->prefix);
    }
  }
  state_.MarkChosen(mark);
  for (const Record& record : batch.records) {
    const auto* learned = std::get_if<LearnedRecord>(&record);
    PAXOS_CHECK("P3", learned == nullptr || !state_.Takes(learned->slot), learned->slot);
  }
  state_.EndBatch(batch.seq);
}

void LevelDbLog::Add(const Record& record) {
  if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
    state_.Promise(promised->ballot);
  } else if (const auto* used = std::get_if<BallotUsedRecord>(&record)) {
    state_.UseBallot(used->ballot);
  } else if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
    state_.Promise(accepted->ballot);  // [A2] accepting is promising
    StoreEntry(accepted->slot, accepted->ballot, accepted->entry);
  } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
    StoreEntry(learned->slot, Ballot{}, learned->entry);
  }
}

void LevelDbLog::StoreEntry(Slot slot, const Ballot& ballot, const SharedEntry& entry) {
  if (!state_.Takes(slot)) return;
  const Key key = Key::OfSlot(group_, slot);
  const Seal seal = SealTo(key.view(), AcceptedEntry{slot, ballot, entry}, &sealed_);
  state_.Store(slot, {seal, EncodedSizeBound(*entry)});
  writes_.Put(SliceOf(key.view()), sealed_);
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
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(CarefulReads()));
  std::vector<ChosenEntry> chosen;
  std::size_t bytes = 0;
  at->Seek(SliceOf(Key::OfSlot(group_, first).view()));
  for (Slot slot = first; slot <= end; ++slot, at->Next()) {
    Result<AcceptedEntry> stored = ReadSlot(*at, slot);
    if (!stored && is_forgotten(slot))  // while it was read
      return Status(ErrorCode::kNotFound, "slot " + ShortText(slot) + " is forgotten");
    if (!stored) return stored.error().Annotate("read slot " + ShortText(slot));
    bytes += EncodedSizeBound(*stored->entry);
    if (bytes > bytes_max && !chosen.empty()) break;
    chosen.push_back({slot, std::move(stored->entry)});
  }
  return chosen;
}

Result<AcceptedEntry> LevelDbLog::ReadSlot(const leveldb::Iterator& at, Slot slot) const {
  const Key key = Key::OfSlot(group_, slot);
  // Asked even where the slot is there: a table that cannot be read is skipped, and an older one
  // may hold an entry that was replaced.
  if (!at.status().ok()) return FromLevelDb(at.status());
  if (!at.Valid() || at.key() != SliceOf(key.view())) {
    return Status(ErrorCode::kDamaged, "missing");
  }
  return Unseal<AcceptedEntry>(key.view(), ViewOf(at.value()));
}

}  // namespace paxos::storage
