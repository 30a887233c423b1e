// Reads the file of a database from the disk, piece by piece, and verifies its pages [K4]. It holds
// no transaction, which would make the WAL grow for as long as the check takes.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

// Reads all pages that are in use, in one go.
inline Status CheckPagesInUse(const std::shared_ptr<DatabaseFile>& file) {
  SqliteConnection database(file);
  database.RunScript("PRAGMA ignore_check_constraints = ON");
  for (const std::string& finding : database.Select<std::string>("PRAGMA quick_check(1)")) {
    // Its other findings are about values, which are the same on all servers.
    if (finding.starts_with("***")) return file->OnDamage(file->path() + ": " + finding);
  }
  return database.failure();
}

class PageCheck {
 public:
  PageCheck(std::shared_ptr<DatabaseFile> file, std::size_t page_bytes)
      : file_(std::move(file)), page_bytes_(page_bytes) {}

  // See DiskState::BeginDatabaseCheck. A page that fails may be free, or on its way from the WAL.
  Result<bool> operator()() {
    for (const std::string& path : {file_->path(), file_->path() + "-wal"}) {
      if (access(path.c_str(), F_OK) != 0 && errno == ENOENT)
        return file_->OnDamage(path + " is missing");
    }
    if (file_->has_checksums() && IsNextPieceWhole()) return offset_ < end_;
    if (Status whole = CheckPagesInUse(file_); !whole.ok()) return whole;
    return false;
  }

 private:
  static constexpr std::size_t kPieceBytes = 1024 * 1024;
  static constexpr std::size_t kPageCountAt = 28;
  static constexpr std::uint64_t kUnusedPageAt = std::uint64_t{1} << 30;  // for SQLite's locks

  bool IsNextPieceWhole() {
    const int fd = file_->Descriptor();
    std::string piece(kPieceBytes, '\0');
    posix_fadvise(fd, static_cast<off_t>(offset_), kPieceBytes, POSIX_FADV_DONTNEED);
    if (pread(fd, piece.data(), kPieceBytes, static_cast<off_t>(offset_)) <= 0) return false;
    if (offset_ == 0) end_ = std::uint64_t{BigEndianAt(&piece[kPageCountAt])} * page_bytes_;
    for (std::size_t at = 0; at < kPieceBytes && offset_ < end_; at += page_bytes_) {
      const std::string_view page = std::string_view(piece).substr(at, page_bytes_);
      if (offset_ != kUnusedPageAt && !page.ends_with(PageChecksum(page, offset_))) return false;
      offset_ += page_bytes_;
    }
    return end_ > 0;
  }

  std::shared_ptr<DatabaseFile> file_;
  std::size_t page_bytes_;
  std::uint64_t offset_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace paxos::storage::detail
