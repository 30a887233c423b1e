// The directory of a Host:
//
//   groups/NAME/    the data directory of a Service
//   deleted/NAME/   empty: the group has had a directory here, and must not be founded again [N1]
//   removed/NAME/N/ a data directory that was set aside. Only an interrupted restore reads it
//   register        what the fleet should have (host_register.h)
//   in-use          empty: the last group to leave had ended, so the host is not drained
//   incoming/       backups that are being restored, and undone foundings; a start empties it
//   groups.journal/ only while the host runs with a journal, or after a failure (host_journal.h)
//
// One rename deletes a group and records that. A crash can only leave files in deleted/NAME, which
// the next start removes.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/base/threads.h"
#include "quorate/result.h"
#include "storage/files/directory_lock.h"

namespace paxos::service::detail {

Status CheckGroupName(const std::string& group);
// Makes the folder and those above it, and syncs its parent.
Status MakeIfMissing(const std::string& folder);

class HostDirectory {
 public:
  explicit HostDirectory(std::string path) : path_(std::move(path)) {}
  // Makes it if it is missing, and locks it.
  Status Open();

  [[nodiscard]] std::string PathOf(const std::string& group) const;
  [[nodiscard]] std::string JournalPath() const { return path_ + "/groups.journal"; }
  [[nodiscard]] std::string RegisterPath() const { return path_ + "/register"; }
  [[nodiscard]] std::string IncomingPathOf(const std::string& group) const {
    return path_ + "/incoming/" + group;
  }
  // No group's name begins with a dot.
  [[nodiscard]] std::string SalvagedPathOf(const std::string& group) const {
    return IncomingPathOf(".." + group);
  }
  [[nodiscard]] Result<std::vector<std::string>> List() const;
  // The paths of the group's directories that were set aside, the last one first.
  [[nodiscard]] Result<std::vector<std::string>> ListSetAside(const std::string& group) const;
  [[nodiscard]] Status CheckNeverDeleted(const std::string& group) const;
  Status Delete(const std::string& group);
  // As Delete, but it keeps the files. Ok if the group has no directory.
  Status SetAside(const std::string& group);
  Status EraseSetAside(const std::string& group);
  // Erases it without a tombstone. [N1] Only for a founder that has never taken part.
  Status Discard(const std::string& group);

  // As HostInfo::is_in_use. Reading it does not touch the disk.
  Status SetInUse(bool is_in_use);
  [[nodiscard]] bool is_in_use() const { return is_in_use_; }

  // The groups with a tombstone, and whether something of each is set aside. It does not touch the
  // disk.
  [[nodiscard]] std::map<std::string, bool> given_up() const;
  [[nodiscard]] bool has_given_up() const;

 private:
  [[nodiscard]] std::string TombstoneOf(const std::string& group) const;
  [[nodiscard]] Status FinishDeleting(const std::string& group) const;
  [[nodiscard]] std::string AsideOf(const std::string& group) const;

  const std::string path_;
  std::unique_ptr<storage::DirectoryLock> lock_;
  std::atomic<bool> is_in_use_ = false;
  paxos::detail::Mutex marking_;  // of the file `in-use`
  mutable paxos::detail::Mutex mutex_;
  std::map<std::string, bool> given_up_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::service::detail
