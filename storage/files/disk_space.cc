#include "storage/files/disk_space.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace paxos::storage {
namespace {

constexpr std::size_t kTableBytesMin = std::size_t{1} << 20;  // LevelDB's own
constexpr std::size_t kTableBytesMax = std::size_t{8} << 20;

// Of the files in `directory` that are larger than `size` and whose names end in `suffix`. LevelDB
// may remove some meanwhile.
Result<std::uint64_t> BytesOf(const std::string& directory, std::string_view suffix,
                              std::uint64_t size = 0) {
  const Result<std::vector<std::string>> names = ListDirectory(directory);
  if (!names) return names.error();
  std::uint64_t sum = 0;
  for (const std::string& name : *names) {
    std::error_code is_gone;
    const std::uintmax_t bytes = std::filesystem::file_size(directory + "/" + name, is_gone);
    if (!is_gone && bytes > size && name.ends_with(suffix)) sum += bytes;
  }
  return sum;
}

}  // namespace

std::size_t TableBytes(std::size_t write_buffer_bytes) {
  return std::clamp(write_buffer_bytes / 2, kTableBytesMin, kTableBytesMax);
}

DiskSpace::DiskSpace(FileSystem& files, std::string directory, const StorageOptions& options)
    : files_(files),
      directory_(std::move(directory)),
      reserve_(options.free_bytes_min),
      buffer_(options.write_buffer_bytes),
      // Twelve tables are where LevelDB makes writers wait for the merge; 25 are what it adds to a
      // merge of older ones at most.
      merge_max_(std::max(12 * options.write_buffer_bytes + TableBytes(options.write_buffer_bytes),
                          25 * TableBytes(options.write_buffer_bytes))) {}

Result<std::uint64_t> DiskSpace::KeptByOpening() const {
  if (reserve_ == 0) return std::uint64_t{0};
  const Result<std::uint64_t> free = files_.FreeBytes(directory_);
  if (!free) return free.error();
  const Result<std::uint64_t> logs = BytesOf(directory_ + "/db", ".log");
  if (!logs) return logs.error();
  const std::uint64_t tables = *logs + *logs / 8 + kTableBytesMin;  // they have an index, too
  if (*free >= tables) return std::min(reserve_, *free - tables);
  return Explain(Status(ErrorCode::kIo, "the disk is too full to open the log")
                     .WithReason(ErrorReason::kDiskFull));
}

// A table is young if it is clearly larger than a merge makes them. One that is clearly larger than
// the write buffer is of a time when that was larger; then the files themselves must tell.
Result<std::uint64_t> DiskSpace::NeededToMerge() const {
  const std::string database = directory_ + "/db";
  const std::uint64_t table = TableBytes(buffer_);
  const Result<std::uint64_t> larger = BytesOf(database, ".ldb", buffer_ + buffer_ / 4);
  if (!larger) return larger;
  if (*larger == 0) return merge_max_;
  const Result<std::uint64_t> young = BytesOf(database, ".ldb", table + table / 4);
  if (!young) return young;
  const Result<std::uint64_t> logs = BytesOf(database, ".log");
  if (!logs) return logs;
  return std::max(merge_max_, *young + *logs + table);
}

Result<std::uint64_t> DiskSpace::NeededToStart() const {
  if (reserve_ == 0) return std::uint64_t{0};
  const Result<std::uint64_t> stored = BytesOf(directory_ + "/db", "");
  if (!stored) return stored.error();
  const Result<std::uint64_t> merge = NeededToMerge();
  if (!merge) return merge.error();
  // If the large tables are merged while the opening still reads them, LevelDB deletes them only
  // after it has filled the next log and made a table of it.
  const std::uint64_t until_deleted = *merge > merge_max_ ? 2 * buffer_ : 0;
  return reserve_ + std::min(std::min(*merge, *stored) + until_deleted, ~reserve_);
}

Status DiskSpace::CheckStart() const {
  const Result<std::uint64_t> needed = NeededToStart();
  return needed ? CheckFreeSpace(files_, directory_, *needed) : needed.error();
}

Status DiskSpace::CheckOpened(std::uint64_t table_bytes) const {
  const Result<std::uint64_t> needed = NeededToStart();
  // A merge may write or delete tables meanwhile, so they are counted before and after the space.
  const Result<std::uint64_t> before = BytesOf(directory_ + "/db", ".ldb");
  const Result<std::uint64_t> free = files_.FreeBytes(directory_);
  const Result<std::uint64_t> after = BytesOf(directory_ + "/db", ".ldb");
  if (needed && before && free && after) {
    const std::uint64_t comes_back = std::max({*before, *after, table_bytes}) - table_bytes;
    if (*free + comes_back >= *needed) return Status::Ok();
  }
  return CheckStart();
}

Status DiskSpace::CheckWriting() const { return CheckFreeSpace(files_, directory_, reserve_); }

Status DiskSpace::CheckSnapshot() const {
  if (reserve_ == 0) return Status::Ok();
  const Result<std::uint64_t> to_start = NeededToStart();
  if (!to_start) return to_start.error();
  const std::uint64_t margin = std::min<std::uint64_t>(*to_start - reserve_, 3 * buffer_);
  return CheckFreeSpace(files_, directory_, reserve_ + margin);
}

Status DiskSpace::Explain(const Status& failure) const {
  if (failure.ok()) return failure;
  const Result<std::uint64_t> needed = NeededToStart();
  if (!needed || CheckFreeSpace(files_, directory_, *needed).ok()) return failure;
  return failure.WithMessage(failure.message() + "; to start again, at least " +
                             RoundedUpMiB(*needed) + " must be free on its disk");
}

}  // namespace paxos::storage
