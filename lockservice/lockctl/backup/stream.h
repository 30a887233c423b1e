// A pipe or standard output as the place where a SnapshotWriter writes. It takes bytes only in
// their order, and cannot take any back.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/files/file_system.h"

namespace lockservice {

// Every file that it creates is the stream. It has no names, so the other calls fail.
class BackupStream final : public paxos::storage::FileSystem {
 public:
  using NewFile = paxos::Result<std::unique_ptr<paxos::storage::File>>;

  // It does not close `fd`, and must outlive its files.
  BackupStream(int fd, std::string name) : fd_(fd), name_(std::move(name)) {}

  [[nodiscard]] bool HasBegun() const { return written_ > 0; }

  NewFile Create(const std::string& /*path*/) override;
  NewFile OpenExisting(const std::string&) override { return NoFile(); }
  paxos::Status Rename(const std::string&, const std::string&) override { return NoFile(); }
  paxos::Status Remove(const std::string&) override { return NoFile(); }
  paxos::Status CreateDirectory(const std::string&) override { return NoFile(); }
  paxos::Status SyncDirectory(const std::string&) override { return NoFile(); }
  paxos::Result<std::uint64_t> FreeBytes(const std::string&) override { return NoFile(); }

 private:
  class End;
  [[nodiscard]] paxos::Status NoFile() const {
    return {paxos::ErrorCode::kIo, name_ + " is a stream"};
  }

  int fd_;
  std::string name_;
  std::uint64_t written_ = 0;
};

}  // namespace lockservice
