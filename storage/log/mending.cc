#include "storage/log/mending.h"

#include <leveldb/write_batch.h>

#include <cerrno>
#include <memory>
#include <system_error>
#include <utility>

#include "storage/files/folders.h"
#include "storage/log/leveldb_terms.h"
#include "storage/log/remains.h"
#include "storage/seal.h"

namespace paxos::storage::detail {
namespace {

std::string WorkFolderOf(const std::string& database) { return database + ".new"; }

Status MoveFolder(const std::string& from, const std::string& to, FileSystem& files) {
  Status moved = files.Rename(from, to);
  if (moved.ok()) moved = files.SyncDirectory(DirectoryOf(to));
  return moved.ok() ? files.SyncDirectory(DirectoryOf(from)) : moved;
}

Result<KnownLog> ReadHead(Remains& remains, GroupId group) {
  const Key meta = Key::OfMeta(group);
  const Key base = Key::OfBase(group);
  const Result<std::optional<std::string>> sealed_meta = remains.Get(meta);
  const Result<LogSummary> summary =
      sealed_meta ? Unseal<LogSummary>(meta.view(), sealed_meta->value_or(""))
                  : sealed_meta.error();
  if (!summary) return summary.error().Annotate("the meta record, with the promise, is lost");
  const Result<std::optional<std::string>> sealed_base = remains.Get(base);
  if (sealed_base && !*sealed_base) return KnownLog{*summary};
  const Result<LogBase> read =
      sealed_base ? Unseal<LogBase>(base.view(), **sealed_base) : sealed_base.error();
  if (!read) return read.error().Annotate("the record of where the log begins is lost");
  return KnownLog{*summary, *read};
}

// Writes a new database, and sums it up.
class Copier {
 public:
  Copier(const Mending& mending, const KnownLog& old, FileSystem& files)
      : group_(mending.group), old_(old), env_(files, {}), summary_(old.summary) {
    env_.KeepFree(mending.free_bytes_min);
    summary_.chain = old.base.chain;
    summary_.above_count = summary_.above_sum = summary_.log_bytes = 0;
  }

  Status CopyTo(const std::string& folder, Remains& remains) {
    leveldb::Options options;
    options.env = &env_;
    options.create_if_missing = options.paranoid_checks = true;
    options.compression = leveldb::kNoCompression;
    leveldb::DB* db = nullptr;
    Status status = FromLevelDb(leveldb::DB::Open(options, folder, &db));
    db_.reset(db);
    const auto take = [this](Slot slot, std::string_view value, bool is_newest) {
      return is_newest || slot > old_.summary.chosen_prefix ? Copy(slot, value) : Status::Ok();
    };
    if (status.ok()) status = remains.ForEachSlot(old_.base.naming.forgotten, take);
    if (status.ok()) status = Compare(remains.has_met_damage());
    if (!status.ok()) return status;
    if (old_.base != LogBase{}) Put(Key::OfBase(group_), old_.base);
    Put(Key::OfMeta(group_), summary_);
    return Write();
  }

 private:
  static constexpr std::size_t kWriteBytes = 1024 * 1024;

  Status Copy(Slot slot, std::string_view value) {
    const Key key = Key::OfSlot(group_, slot);
    const Result<AcceptedEntry> stored = Unseal<AcceptedEntry>(key.view(), value);
    if (!stored) return stored.error();
    CountSlot(*stored, *CheckSeal(key.view(), value), summary_);
    if (slot <= summary_.chosen_prefix) ++chosen_;
    writes_.Put(SliceOf(key.view()), SliceOf(value));
    return writes_.ApproximateSize() < kWriteBytes ? Status::Ok() : Write();
  }

  [[nodiscard]] Status Compare(bool has_met_damage) const {
    const LogSummary& expected = old_.summary;
    if (summary_.above_count != expected.above_count || summary_.above_sum != expected.above_sum)
      return {ErrorCode::kDamaged,
              "a vote behind slot " + ShortText(expected.chosen_prefix) + " is lost"};
    const bool is_any_lost = old_.base.naming.forgotten + chosen_ < expected.chosen_prefix;
    if (summary_.chain == expected.chain || (is_any_lost && has_met_damage)) return Status::Ok();
    return {ErrorCode::kDamaged, "no bad block explains that, so nothing can be trusted"};
  }

  template <class Value>
  void Put(const Key& key, const Value& value) {
    std::string sealed;
    SealTo(key.view(), value, &sealed);
    writes_.Put(SliceOf(key.view()), sealed);
  }

  Status Write() {
    leveldb::WriteOptions options;
    options.sync = true;
    const leveldb::Status written = db_->Write(options, &writes_);
    writes_.Clear();
    return FromLevelDb(written);
  }

  const GroupId group_;
  const KnownLog& old_;
  DurableEnv env_;
  std::unique_ptr<leveldb::DB> db_;
  leveldb::WriteBatch writes_;
  LogSummary summary_;
  std::uint64_t chosen_ = 0;  // slots that were copied
};

Status WriteNewDatabase(const Mending& mending, const std::string& work, FileSystem& files) {
  Status status = files.CreateDirectory(work);
  if (status.ok()) status = files.CreateDirectory(work + "/new");
  Remains remains(mending, files);
  if (status.ok()) status = remains.Open(work + "/read");
  if (!status.ok()) return status;
  const Result<KnownLog> old =
      mending.running != nullptr ? mending.running->known : ReadHead(remains, mending.group);
  if (!old) return old.error();
  status = Copier(mending, *old, files).CopyTo(work + "/new", remains);
  if (status.ok()) status = files.SyncDirectory(work);
  if (status.ok()) status = files.SyncDirectory(DirectoryOf(work));
  std::string sealed;
  const Seal seal = SealTo(Key::OfMeta(mending.group).view(), old->summary, &sealed);
  return status.ok() ? mending.approve(old->summary, seal) : status;
}

}  // namespace

bool IsDamage(const Status& status) {
  if (status.code() != ErrorCode::kIo) return status.code() == ErrorCode::kDamaged;
  return QuotesErrno(status, EIO);
}

bool IsLoss(const Status& status) {
  return IsDamage(status) || status.code() == ErrorCode::kNotFound;
}

bool HasLost(const std::string& path, std::string_view bytes) {
  const Result<std::string> found = ReadFile(path);
  return found ? *found != bytes : IsLoss(found.error());
}

void CountSlot(const AcceptedEntry& stored, Seal seal, LogSummary& summary) {
  summary.log_bytes += EncodedSizeBound(*stored.entry);
  if (stored.slot <= summary.chosen_prefix) {
    summary.chain = ExtendChain(summary.chain, seal);
  } else {
    ++summary.above_count;
    summary.above_sum += seal;
  }
}

Status MendDatabase(const Mending& mending, FileSystem& files) {
  const std::string work = WorkFolderOf(mending.database);
  Status status = RemoveFolder(work);
  if (status.ok()) status = WriteNewDatabase(mending, work, files);
  if (mending.running != nullptr) mending.running->close();
  if (status.ok()) status = MoveFolder(mending.database, work + "/old", files);
  const Status finished = FinishMending(mending.database, files);
  return status.ok() ? finished : status;
}

// The old database is moved aside only when the new one is complete.
std::string WhereDatabaseIs(const std::string& database) {
  const std::string work = WorkFolderOf(database);
  const bool is_aside = !Exists(database).value_or(true) && Exists(work + "/old").value_or(false);
  return is_aside ? work + "/new" : database;
}

Status FinishMending(const std::string& database, FileSystem& files) {
  const std::string work = WorkFolderOf(database);
  const Result<bool> has_work = Exists(work);
  if (!has_work || !*has_work) return has_work ? Status::Ok() : has_work.error();
  const Result<bool> is_there = Exists(database);
  if (!is_there) return is_there.error();
  const Result<bool> is_aside = Exists(work + "/old");
  if (!is_aside) return is_aside.error();
  if (!*is_there && *is_aside) {
    if (Status moved = MoveFolder(work + "/new", database, files); !moved.ok()) return moved;
  }
  return RemoveFolder(work);
}

}  // namespace paxos::storage::detail
