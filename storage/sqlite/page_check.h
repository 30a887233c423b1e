// Reads the WAL and the file of a database from the disk, piece by piece, and verifies them [K4].
// It holds no transaction, which would make the WAL grow for as long as the check takes.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <optional>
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

inline constexpr std::size_t kCheckedPieceBytes = 1024 * 1024;

// From the disk, and not from the cache. Zeros stand for what cannot be read.
inline std::string ReadFromDisk(int fd, std::uint64_t offset, std::size_t bytes) {
  constexpr std::uint64_t kMargin = 65536;  // the kernel drops only pages that are covered whole
  const std::uint64_t from = offset - std::min(offset, kMargin);
  posix_fadvise(fd, static_cast<off_t>(from), static_cast<off_t>(bytes + 2 * kMargin),
                POSIX_FADV_DONTNEED);
  std::string piece(bytes, '\0');
  if (pread(fd, piece.data(), bytes, static_cast<off_t>(offset)) < 0) piece.assign(bytes, '\0');
  return piece;
}

// Would a recovery get through all frames that were committed when the check began?
class WalCheck {
 public:
  explicit WalCheck(std::size_t page_bytes)
      : frame_bytes_(WalChecksum::kFrameHeaderBytes + page_bytes) {}

  [[nodiscard]] std::string salt() const { return begun_.value_or(WalIndex{}).salt; }
  [[nodiscard]] bool IsOver() const { return begun_ && checked_ >= begun_->frames; }

  // The check is over if the WAL begins anew, and if it cannot be opened at the moment.
  bool IsNextPieceWhole(const std::shared_ptr<DatabaseFile>& file) {
    SqliteConnection database(file);
    database.RunScript("PRAGMA user_version");
    const int fd = database.ok() ? open((file->path() + "-wal").c_str(), O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) {
      begun_ = WalIndex{};
      return true;
    }
    if (!begun_) begun_ = database.wal_index();
    const bool is_whole = IsOver() || ((checked_ > 0 || IsHeaderWhole(fd)) && AreFramesWhole(fd));
    close(fd);
    if (is_whole) return true;
    checked_ = begun_->frames;
    return database.wal_index().salt != begun_->salt;
  }

 private:
  bool IsHeaderWhole(int fd) {
    const std::string header = ReadFromDisk(fd, 0, WalChecksum::kWalHeaderBytes);
    sum_.Add(std::string_view(header).substr(0, 24));
    return header.substr(16, 8) == begun_->salt && sum_ == WalChecksum::At(&header[24]);
  }

  bool AreFramesWhole(int fd) {
    const std::size_t frames =
        std::min<std::size_t>(begun_->frames - checked_, kCheckedPieceBytes / frame_bytes_);
    const std::string piece = ReadFromDisk(
        fd, WalChecksum::kWalHeaderBytes + checked_ * frame_bytes_, frames * frame_bytes_);
    for (std::size_t at = 0; at < piece.size(); at += frame_bytes_, ++checked_) {
      const std::string_view frame = std::string_view(piece).substr(at, frame_bytes_);
      if (frame.substr(8, 8) != begun_->salt ||
          !sum_.AddFrame(frame.data(), frame.substr(WalChecksum::kFrameHeaderBytes)))
        return false;
    }
    return true;
  }

  std::size_t frame_bytes_;
  std::optional<WalIndex> begun_;
  std::uint64_t checked_ = 0;  // frames
  WalChecksum sum_;
};

class PageCheck {
 public:
  PageCheck(std::shared_ptr<DatabaseFile> file, std::size_t page_bytes)
      : file_(std::move(file)), page_bytes_(page_bytes), wal_(page_bytes) {}

  // See DiskState::BeginDatabaseCheck. A page that fails may be free, or on its way from the WAL,
  // and a frame may be outdated.
  Result<bool> operator()() {
    for (const std::string& path : {file_->path(), file_->path() + "-wal"}) {
      if (access(path.c_str(), F_OK) != 0 && errno == ENOENT)
        return file_->OnDamage(path + " is missing");
    }
    const bool checks_wal = !wal_.IsOver();
    if (checks_wal) {
      if (wal_.IsNextPieceWhole(file_)) return true;
    } else if (file_->has_checksums() && IsNextPieceWhole()) {
      return offset_ < end_;
    }
    if (Status whole = CheckPagesInUse(file_); !whole.ok()) return whole;
    if (checks_wal) file_->OnBadWal(wal_.salt());
    return checks_wal;
  }

 private:
  static constexpr std::size_t kPageCountAt = 28;
  static constexpr std::uint64_t kUnusedPageAt = std::uint64_t{1} << 30;  // for SQLite's locks

  bool IsNextPieceWhole() {
    const std::string piece = ReadFromDisk(file_->Descriptor(), offset_, kCheckedPieceBytes);
    if (offset_ == 0) end_ = std::uint64_t{BigEndianAt(&piece[kPageCountAt])} * page_bytes_;
    for (std::size_t at = 0; at < piece.size() && offset_ < end_; at += page_bytes_) {
      const std::string_view page = std::string_view(piece).substr(at, page_bytes_);
      if (offset_ != kUnusedPageAt && !page.ends_with(PageChecksum(page, offset_))) return false;
      offset_ += page_bytes_;
    }
    return end_ > 0;
  }

  std::shared_ptr<DatabaseFile> file_;
  std::size_t page_bytes_;
  WalCheck wal_;
  std::uint64_t offset_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace paxos::storage::detail
