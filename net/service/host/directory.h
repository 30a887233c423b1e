// The directory of a Host:
//
//   groups/NAME/    the data directory of a Service
//   deleted/NAME/   empty: the group has had a directory here, and must not be founded again [N1]
//   groups.journal/ only while the host runs with a journal, or after a failure (host_journal.h)
//
// One rename deletes a group and records that. A crash can only leave files in deleted/NAME, which
// the next start removes.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/result.h"
#include "storage/files/directory_lock.h"

namespace paxos::service::detail {

Status CheckGroupName(const std::string& group);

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

 private:
  [[nodiscard]] std::string TombstoneOf(const std::string& group) const;
  [[nodiscard]] Status FinishDeleting(const std::string& group) const;

  const std::string path_;
  std::unique_ptr<storage::DirectoryLock> lock_;
};

}  // namespace paxos::service::detail
