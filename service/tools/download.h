// Copies the state of a running cluster into a file, from whichever server gives it
// (paxos/session/backups.h). It waits on the calling thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "net/peers/dial.h"
#include "paxos/core/snapshot.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::service::detail {

struct BackupSource {
  std::vector<std::string> endpoints{};
  ClusterId cluster{};  // 0: any
  net::DialOptions dial{};
  std::shared_ptr<net::detail::Trunks> trunks{};
  // For each server to answer anything. If none gives the state, all are asked again for as long.
  Duration patience{};

  // Is told what the download waits for.
  std::function<void(const std::string& line)> say{};
  // The rest may be null. This one hears of each part.
  std::function<void(std::uint64_t at, std::uint64_t of)> progress{};
  // Says on a new connection who the client is.
  std::function<Status(net::Connection& connection, const net::Hello& theirs)> log_in{};
  // Whether an ordinary response has come unasked. Any other one means that nobody leads.
  std::function<bool(std::string_view response)> is_news{};
  // Adds the other members to a copy of this source, since those named may be behind or removed.
  std::function<void(BackupSource& source)> add_members{};
};

struct BackupTarget {
  storage::FileSystem& files;
  std::string path;
  std::function<bool()> can_begin_anew;
};

// Errors say what each server answered. kNotPermitted: none gave the state, and one has refused.
Result<SnapshotInfo> DownloadBackup(const BackupSource& source, const BackupTarget& target);
// The same into a file that is new, whole and durable. After an error, `path` is as it was. A
// backup of another cluster that was at `path` is kept.
Result<SnapshotInfo> SaveBackup(const BackupSource& source, const std::string& path);
// Gives the backup at `path` a second name, before a new one takes its first. Returns that name.
Result<std::string> KeepBackup(const std::string& path, const SnapshotInfo& snapshot);

}  // namespace paxos::service::detail
