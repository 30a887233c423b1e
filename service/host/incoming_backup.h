// A backup that an administrator sends to a host, part by part, to found a group with.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "service/files/host_directory.h"
#include "storage/files/file_system.h"

namespace paxos::service::detail {

// Nothing is synced: the file is checked before it is used, and a start of the host removes it.
class IncomingBackup {
 public:
  explicit IncomingBackup(std::string path) : path_(std::move(path)) {}
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  // Offset 0 begins the file anew.
  Status Write(std::uint64_t offset, std::string_view bytes) {
    storage::FileSystem& files = storage::FileSystem::Posix();
    if (offset != 0 && offset != size_)
      return {ErrorCode::kUnavailable, "a part of the backup is missing: repeat the command"};
    if (Status made = MakeIfMissing(storage::DirectoryOf(path_)); !made.ok()) return made;
    const auto file = offset == 0 ? files.Create(path_) : files.OpenExisting(path_);
    size_ = offset + bytes.size();
    return file ? (*file)->WriteAt(offset, bytes) : file.error();
  }
  void Remove() {
    if (std::exchange(size_, 0) > 0) static_cast<void>(storage::FileSystem::Posix().Remove(path_));
  }

 private:
  const std::string path_;
  std::uint64_t size_ = 0;
};

}  // namespace paxos::service::detail
