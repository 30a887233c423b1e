// Two backups to the same name take turns, or they would write into each other. With a file for
// each, those of interrupted backups would pile up.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <functional>
#include <string>
#include <utility>

#include "storage/files/file_system.h"

namespace paxos::service::detail {

class FileClaim {
 public:
  FileClaim() = default;
  FileClaim(const FileClaim&) = delete;
  FileClaim& operator=(const FileClaim&) = delete;
  ~FileClaim() { Close(); }

  // Makes the file, and waits for whoever has it. `say` may be null.
  Status Take(const std::string& path, const std::function<void(const std::string&)>& say) {
    do {
      Close();
      fd_ = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
      if (fd_ < 0) return storage::SystemFailure("create", path, errno);
      if (flock(fd_, LOCK_EX | LOCK_NB) == 0) continue;
      if (errno == EWOULDBLOCK && say) say("waiting: another backup writes " + path);
      if (flock(fd_, LOCK_EX) != 0) return storage::SystemFailure("lock", path, errno);
    } while (!IsAt(path));  // the other one has renamed or removed it
    return Status::Ok();
  }

 private:
  [[nodiscard]] bool IsAt(const std::string& path) const {
    struct stat held {};
    struct stat named {};
    return fstat(fd_, &held) == 0 && stat(path.c_str(), &named) == 0 && held.st_ino == named.st_ino;
  }
  void Close() {
    if (fd_ >= 0) close(std::exchange(fd_, -1));
  }

  int fd_ = -1;
};

}  // namespace paxos::service::detail
