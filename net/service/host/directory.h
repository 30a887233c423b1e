// The directory of a Host:
//
//   groups/NAME/    the data directory of a Service
//   deleted/NAME/   empty: the group has had a directory here, and must not be founded again [N1]
//   removed/NAME/N/ a data directory that was set aside. Nothing reads it again
//   groups.journal/ only while the host runs with a journal, or after a failure (host_journal.h)
//
// One rename deletes a group and records that. A crash can only leave files in deleted/NAME, which
// the next start removes.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/result.h"
#include "paxos/threads.h"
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
  [[nodiscard]] Result<std::vector<std::string>> List() const;
  [[nodiscard]] Status CheckNeverDeleted(const std::string& group) const;
  Status Delete(const std::string& group);
  // As Delete, but it keeps the files. Ok if the group has no directory.
  Status SetAside(const std::string& group);
  Status EraseSetAside(const std::string& group);

  // The groups with a tombstone, and whether something of each is set aside. It does not touch the
  // disk.
  [[nodiscard]] std::map<std::string, bool> given_up() const;

 private:
  [[nodiscard]] std::string TombstoneOf(const std::string& group) const;
  [[nodiscard]] Status FinishDeleting(const std::string& group) const;
  [[nodiscard]] std::string AsideOf(const std::string& group) const;

  const std::string path_;
  std::unique_ptr<storage::DirectoryLock> lock_;
  mutable paxos::detail::Mutex mutex_;
  std::map<std::string, bool> given_up_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::service::detail
