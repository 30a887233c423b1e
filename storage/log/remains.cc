#include "storage/log/remains.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "storage/log/leveldb_terms.h"
#include "storage/log/log_end.h"
#include "storage/seal.h"

namespace paxos::storage::detail {

Status Remains::Open(const std::string& scratch) {
  if (mending_.running != nullptr) {
    tables_ = mending_.running->db;
    return Status::Ok();
  }
  const std::string& database = mending_.database;
  const Result<std::vector<std::string>> names = ListDirectory(database);
  if (!names) return names.error();
  if (Status made = files_.CreateDirectory(scratch); !made.ok()) return made;
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::absolute(database, error);
  std::vector<std::string> logs;
  for (const std::string& name : *names) {
    if (name.ends_with(".log"))
      logs.push_back(folder / name);
    else if (!error && !name.starts_with("LO"))  // LOCK and LOG are written to
      std::filesystem::create_symlink(folder / name, std::filesystem::path(scratch) / name, error);
  }
  if (error) return SystemFailure("make links in", scratch, error.value());
  if (Status whole = CheckForFirstLogFile(database); !whole.ok()) return whole;
  env_.KeepFree(mending_.free_bytes_min);
  leveldb::Options options;
  options.env = &env_;
  options.paranoid_checks = true;
  options.max_open_files = 128;
  const leveldb::Status opened = leveldb::DB::Open(options, scratch, &tables_);
  opened_.reset(tables_);
  if (!opened.ok()) return FromLevelDb(opened);
  std::ranges::sort(logs, {}, [](const std::string& path) { return std::pair(path.size(), path); });
  return ReadLogFiles(logs);
}

Status Remains::ReadLogFiles(const std::vector<std::string>& paths) {
  const LogSummary of_tables = ReadMeta().value_or(LogSummary{});
  prefix_ = of_tables.chosen_prefix;
  LogReader reader;
  for (const std::string& path : paths) {
    const Status read = reader.Read(path, [&](std::string_view batch, bool is_behind_gap) {
      if (is_behind_gap) prefix_before_gap_.push_back(prefix_);
      has_met_damage_ = has_met_damage_ || is_behind_gap;
      return TakeBatch(batch, of_tables);
    });
    if (!read.ok()) return read;
  }
  // Clients choose some of the bytes, so what follows a gap might be the inside of a torn record.
  const bool may_be_torn = reader.end() == LogReader::End::kTorn && prefix_before_gap_.empty();
  if (reader.end() == LogReader::End::kClean || may_be_torn) return Status::Ok();
  return {ErrorCode::kDamaged, "the end of the log file cannot be read"};
}

Result<LogSummary> Remains::ReadMeta() {
  const Key meta = Key::OfMeta(group_);
  const Result<std::optional<std::string>> sealed = Get(meta);
  return sealed ? Unseal<LogSummary>(meta.view(), sealed->value_or("")) : sealed.error();
}

// Each operation is a byte (1: put, 0: delete), a key, and for a put a value.
Status Remains::TakeBatch(std::string_view batch, const LogSummary& of_tables) {
  const Key meta = Key::OfMeta(group_);
  while (!batch.empty()) {
    const bool is_put = batch.front() == 1;
    batch.remove_prefix(1);
    const std::optional<std::string_view> key = TakeCounted(batch);
    const std::optional<std::string_view> value = is_put ? TakeCounted(batch) : std::nullopt;
    if (!key || (is_put && !value)) return {ErrorCode::kDamaged, "a record is no write batch"};
    logged_[std::string(*key)] = {std::optional<std::string>(value), prefix_before_gap_.size()};
    if (*key != meta.view()) continue;
    const Result<LogSummary> summary = Unseal<LogSummary>(*key, value.value_or(""));
    if (summary && summary->persisted <= of_tables.persisted) {  // the file was left by a crash
      logged_.clear();
      prefix_before_gap_.clear();
    } else if (summary) {
      prefix_ = summary->chosen_prefix;
    }
  }
  return Status::Ok();
}

Result<std::optional<std::string>> Remains::GetFromTables(std::string_view key) {
  leveldb::ReadOptions options = CarefulReads();
  options.fill_cache = true;
  std::string value;
  const leveldb::Status read = tables_->Get(options, SliceOf(key), &value);
  if (read.IsNotFound()) return std::optional<std::string>();
  if (read.ok()) return std::optional(std::move(value));
  const Status error = FromLevelDb(read);
  if (!IsDamage(error)) return error;
  has_met_damage_ = true;
  return Status(ErrorCode::kDamaged, error.message());
}

// A base that a gap has taken shows as a snapshot that is gone.
Result<std::optional<std::string>> Remains::Get(const Key& key) {
  const auto found = logged_.find(key.view());
  const std::size_t gaps_before = found == logged_.end() ? 0 : found->second.gaps_before;
  if (key.view() == Key::OfMeta(group_).view() && gaps_before < prefix_before_gap_.size())
    return Status(ErrorCode::kDamaged, "a lost record of the log file may hold a newer one");
  return found != logged_.end() ? found->second.value : GetFromTables(key.view());
}

Status Remains::ForEachSlot(Slot forgotten, const Take& take) {
  const Key first = Key::OfSlot(group_, forgotten.next());
  const std::unique_ptr<leveldb::Iterator> table(tables_->NewIterator(CarefulReads()));
  table->Seek(SliceOf(first.view()));
  auto logged = logged_.lower_bound(first.view());
  Status status;
  while (status.ok() && (table->Valid() || logged != logged_.end())) {
    const std::string_view key = table->Valid() ? ViewOf(table->key()) : logged->first;
    if (logged != logged_.end() && logged->first <= key) {
      status = TakeSlot(logged->first, logged->second, take);
      if (table->Valid() && logged->first == key) table->Next();
      ++logged;
      continue;
    }
    // Once the iterator has skipped a block, its values may be older ones.
    const Result<std::optional<std::string>> value =
        table->status().ok() ? std::optional(table->value().ToString()) : GetFromTables(key);
    if (!value && value.error().code() != ErrorCode::kDamaged) return value.error();
    if (value) status = TakeSlot(key, {*value, 0}, take);
    table->Next();
  }
  const Status skipped = FromLevelDb(table->status());
  if (!skipped.ok() && !IsDamage(skipped)) return skipped;
  has_met_damage_ = has_met_damage_ || !skipped.ok();
  return status;
}

Status Remains::TakeSlot(std::string_view key, const Logged& found, const Take& take) {
  const std::optional<Slot> slot = SlotOf(key, group_);
  if (!slot || !found.value) return Status::Ok();
  const Result<Seal> seal = CheckSeal(key, *found.value);
  if (!seal && seal.error().code() != ErrorCode::kDamaged) return seal.error();
  has_met_damage_ = has_met_damage_ || !seal;
  if (!seal) return Status::Ok();
  const bool is_newest = found.gaps_before == prefix_before_gap_.size() ||
                         *slot <= prefix_before_gap_[found.gaps_before];
  return take(*slot, *found.value, is_newest);
}

}  // namespace paxos::storage::detail
