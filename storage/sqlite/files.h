// The files in the directory of an SqliteState. It uses nothing of the library `storage`, so that a
// simulation need not link that.
//
//   state-N.db, with -wal and -shm    SQLite's own; the highest N counts, unless it was never used
//   state-N.db-moved                  a WalMove
//   state-N.db-suspect                empty: damage was met, so the next start reads all pages
//   loading-N.db, temporary-N         of no use after a crash
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/codec/crc32c.h"
#include "quorate/result.h"

namespace paxos::storage::detail {

inline std::string DatabasePath(const std::string& directory, std::uint64_t generation) {
  return directory + "/state-" + std::to_string(generation) + ".db";
}

inline Status FileFailure(const std::string& doing, const std::error_code& error) {
  return error ? Status(ErrorCode::kIo, doing + ": " + error.message()) : Status::Ok();
}

// What stays is removed after the next start.
inline void RemoveDatabase(const std::string& path) {
  for (const char* suffix : {"", "-wal", "-shm", "-moved", "-suspect"})
    unlink((path + suffix).c_str());
}

inline Status SyncDirectoryAt(const std::string& directory) {
  const int fd = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const int error = fd < 0 || fsync(fd) != 0 ? errno : 0;
  if (fd >= 0) close(fd);
  return FileFailure("sync " + directory, {error, std::generic_category()});
}

inline Status RenameDurably(const std::string& from, const std::string& directory,
                            std::uint64_t generation) {
  std::error_code error;
  std::filesystem::rename(from, DatabasePath(directory, generation), error);
  return error ? FileFailure("rename " + from, error) : SyncDirectoryAt(directory);
}

inline Status MakeEmptyFile(const std::string& path) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return FileFailure("make " + path, {errno, std::generic_category()});
  close(fd);
  return Status::Ok();
}

// What all connections to a database share, on any thread.
class DatabaseFile {
 public:
  enum class Pages : std::uint8_t { kChecked, kUnchecked };

  DatabaseFile(std::string path, Pages pages) : path_(std::move(path)), pages_(pages) {}
  ~DatabaseFile() {
    if (fd_ >= 0) close(fd_);
  }
  DatabaseFile(const DatabaseFile&) = delete;
  DatabaseFile& operator=(const DatabaseFile&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool has_checksums() const { return pages_ == Pages::kChecked; }
  // For reading, or -1. It stays open, since closing any descriptor would drop SQLite's locks.
  int Descriptor() {
    const std::lock_guard lock(mutex_);
    if (fd_ < 0) fd_ = open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    return fd_;
  }

  // Returns the first damage, which stays.
  Status OnDamage(std::string what) {
    const std::lock_guard lock(mutex_);
    if (is_damaged_) return damage_;
    if (is_accepted_) static_cast<void>(MakeEmptyFile(path_ + "-suspect"));
    damage_ = {ErrorCode::kDamaged, std::move(what)};
    is_damaged_ = true;
    return damage_;
  }
  [[nodiscard]] bool is_damaged() const { return is_damaged_; }
  // Only if it is damaged.
  [[nodiscard]] const Status& damage() const { return damage_; }

  // A frame that no page needs any more is bad. A recovery would end there, so the WAL must go.
  // A WAL is known by its salt, which changes when it begins anew.
  void OnBadWal(std::string salt) {
    const std::lock_guard lock(mutex_);
    bad_wal_salt_ = std::move(salt);
  }
  [[nodiscard]] bool IsBadWal(const std::string& salt) {
    const std::lock_guard lock(mutex_);
    return !salt.empty() && salt == bad_wal_salt_;
  }

  [[nodiscard]] bool WasSuspect() const { return access((path_ + "-suspect").c_str(), F_OK) == 0; }
  // It has passed the checks of a start, so later damage must be noted for the next start.
  void OnAccepted() {
    unlink((path_ + "-suspect").c_str());
    is_accepted_ = true;
  }

 private:
  const std::string path_;
  const Pages pages_;
  std::mutex mutex_;
  int fd_ = -1;
  Status damage_;
  std::atomic<bool> is_damaged_ = false;
  std::string bad_wal_salt_;
  bool is_accepted_ = false;
};

// [K4] SQLite ends the recovery of a WAL silently at the first bad frame, though later pages may be
// in the database's file already. So each move of pages is recorded first, outside both.
struct WalMove {
  std::uint64_t commits = 0;  // the file may have pages of so many
  bool is_under_way = false;  // without the WAL, the file would not show that it lacks some
  friend PAXOS_SERIALIZE(WalMove, commits, is_under_way);
};

inline constexpr std::size_t kWalMoveBytes = 16;

// The encoded move, its encoded CRC-32C, and zeros.
inline std::string BytesOfWalMove(const WalMove& move) {
  std::string bytes = Encode(std::pair(move, Crc32c(Encode(move))));
  bytes.resize(kWalMoveBytes);
  return bytes;
}

// A record that is missing or torn demands nothing.
inline WalMove ReadWalMove(const std::string& database) {
  std::string bytes(kWalMoveBytes, '\0');
  const int fd = open((database + "-moved").c_str(), O_RDONLY | O_CLOEXEC);
  WalMove move;
  if (fd >= 0 && read(fd, bytes.data(), bytes.size()) > 0) BinaryReader(bytes).Read(move);
  if (fd >= 0) close(fd);
  return BytesOfWalMove(move) == bytes ? move : WalMove{};
}

// False: it may not be durable.
inline bool WriteWalMove(const std::string& database, const WalMove& move) {
  const std::string bytes = BytesOfWalMove(move);
  const int fd = open((database + "-moved").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return false;
  const bool is_new = lseek(fd, 0, SEEK_END) == 0;
  const bool is_written =
      pwrite(fd, bytes.data(), bytes.size(), 0) == std::ssize(bytes) && fdatasync(fd) == 0;
  close(fd);
  return is_written &&
         (!is_new || SyncDirectoryAt(std::filesystem::path(database).parent_path()).ok());
}

struct FoundDatabases {
  std::uint64_t newest = 1;
  std::vector<std::uint64_t> former{};  // generations, the highest first
};

// Removes what a crash has left of loads and sorts, but no database: the newest may not be this
// server's.
inline Result<FoundDatabases> FindDatabases(const std::string& directory) {
  constexpr std::string_view kState = "state-";
  std::error_code error;
  std::vector<std::string> ours;
  FoundDatabases found;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.starts_with("loading-") || name.starts_with("temporary-")) ours.push_back(name);
    if (!name.starts_with(kState)) continue;
    std::uint64_t generation = 0;
    const std::string_view suffix =
        std::from_chars(name.data() + kState.size(), name.data() + name.size(), generation).ptr;
    if (suffix == ".db") found.newest = std::max(found.newest, generation);
    if (suffix == ".db") found.former.push_back(generation);
    if (suffix == ".db-wal" || suffix == ".db-shm" || suffix == ".db-moved" ||
        suffix == ".db-suspect")
      ours.push_back(name);
  }
  if (error) return FileFailure("list " + directory, error);
  // A crash may have come between the rename of the newest one and its sync.
  if (Status synced = SyncDirectoryAt(directory); !synced.ok()) return synced;
  const std::string folder = directory + "/";
  for (const std::string& name : ours) {
    const std::string path = folder + name;
    const auto has_it = [&](std::uint64_t each) {
      return path.starts_with(DatabasePath(directory, each));
    };
    if (std::ranges::none_of(found.former, has_it)) unlink(path.c_str());
  }
  std::erase(found.former, found.newest);
  std::sort(found.former.rbegin(), found.former.rend());
  return found;
}

}  // namespace paxos::storage::detail
