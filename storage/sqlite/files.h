// The files in the directory of an SqliteState. It uses nothing of the library `storage`, so that a
// simulation need not link that.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "paxos/result.h"

namespace paxos::storage::detail {

inline std::string DatabasePath(const std::string& directory, std::uint64_t generation) {
  return directory + "/state-" + std::to_string(generation) + ".db";
}

inline Status FileFailure(const std::string& doing, const std::error_code& error) {
  return error ? Status(ErrorCode::kIo, doing + ": " + error.message()) : Status::Ok();
}

// What stays is removed after the next start.
inline void RemoveDatabase(const std::string& path) {
  for (const char* suffix : {"", "-wal", "-shm"}) unlink((path + suffix).c_str());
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

struct FoundDatabases {
  std::uint64_t newest = 1;
  std::vector<std::string> former{};  // paths
};

// Removes what a crash has left of loads, but no database: the newest may not be this server's.
inline Result<FoundDatabases> FindDatabases(const std::string& directory) {
  constexpr std::string_view kState = "state-";
  std::error_code error;
  std::vector<std::string> ours;
  FoundDatabases found;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.starts_with("loading-")) ours.push_back(name);
    if (!name.starts_with(kState)) continue;
    std::uint64_t generation = 0;
    const std::string_view suffix =
        std::from_chars(name.data() + kState.size(), name.data() + name.size(), generation).ptr;
    if (suffix == ".db") found.newest = std::max(found.newest, generation);
    if (suffix == ".db") found.former.push_back(DatabasePath(directory, generation));
    if (suffix == ".db-wal" || suffix == ".db-shm") ours.push_back(name);
  }
  if (error) return FileFailure("list " + directory, error);
  // A crash may have come between the rename of the newest one and its sync.
  if (Status synced = SyncDirectoryAt(directory); !synced.ok()) return synced;
  const std::string folder = directory + "/";
  for (const std::string& name : ours) {
    const std::string path = folder + name;
    const auto has_it = [&](const std::string& database) { return path.starts_with(database); };
    if (std::ranges::none_of(found.former, has_it)) unlink(path.c_str());
  }
  std::erase(found.former, DatabasePath(directory, found.newest));
  return found;
}

}  // namespace paxos::storage::detail
