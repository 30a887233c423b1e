// The file `forked` of a data directory: the ids of the members that had another log [C3], one in
// each line. The core keeps a fork only in memory, but the verdict must tell of it after a stop
// or a restart too. The file decides nothing about what a server does.
#pragma once

#include <future>
#include <set>
#include <string>

#include "paxos/node_status.h"
#include "storage/files/replace_file.h"

namespace paxos::service::detail {

// Empty if there is no such file.
std::set<NodeId> ReadForkNote(const std::string& directory);

class ForkNote {
 public:
  // `writer`, if any, must outlive it.
  ForkNote(std::string directory, storage::Worker* writer);
  // Waits for the last write, unless the disk hangs.
  ~ForkNote();
  ForkNote(const ForkNote&) = delete;
  ForkNote& operator=(const ForkNote&) = delete;

  // A member stays noted until it is removed, or is met again without a fork. A write that has
  // failed is repeated by the next call.
  void Follow(const NodeStatus& status);
  [[nodiscard]] bool empty() const { return noted_.empty(); }

 private:
  const std::string directory_;
  storage::Worker* const writer_;
  std::set<NodeId> noted_;
  std::future<Status> write_;
};

}  // namespace paxos::service::detail
