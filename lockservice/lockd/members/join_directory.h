// A data directory while `lockd join` makes a new disk in it. All happens inside the directory,
// which may be a mount point. After a crash, the same calls go on where they were:
//
//   Begin    joining/joined.json has the new id, before the cluster hears of it
//   Finish   1. the old disk, if any, moves to before-ID/
//            2. the new one is made in joining/disk.new, and renamed to joining/disk
//            3. its files move up, and last of all joined.json
//
// No server starts on the new disk before that last step, and no disk is made after it. So an id
// that has voted never gets an empty disk [N1].
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "lockservice/cluster_file/join_file.h"
#include "storage/files/directory_lock.h"

namespace lockservice {

class JoinDirectory {
 public:
  explicit JoinDirectory(std::string path) : path_(std::move(path)) {}
  // Removes the directory if Lock has made it and it is still empty.
  ~JoinDirectory();
  JoinDirectory(const JoinDirectory&) = delete;
  JoinDirectory& operator=(const JoinDirectory&) = delete;

  // First of all. Makes the directory if it is missing. kUnavailable: a process uses it.
  paxos::Status Lock();

  paxos::Status Begin(const JoinFile& file);
  // Takes Begin back. Not once Finish has begun.
  paxos::Status GiveUp();
  paxos::Status Finish(const JoinFile& file);
  [[nodiscard]] bool HasFinishBegun(const JoinFile& file) const;

  // Where Finish puts the old disk.
  [[nodiscard]] std::string AsidePath(const JoinFile& file) const;

 private:
  paxos::Status MoveOldDiskAside(const JoinFile& file);
  paxos::Status MakeDisk(const JoinFile& file);
  [[nodiscard]] std::string DiskPath() const;

  const std::string path_;
  bool is_new_ = false;
  std::unique_ptr<paxos::storage::DirectoryLock> lock_;
};

}  // namespace lockservice
