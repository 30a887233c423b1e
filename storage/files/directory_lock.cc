#include "storage/files/directory_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "storage/files/error_code_of.h"

namespace paxos::storage {
namespace {

std::string Reason(int code) { return std::generic_category().message(code); }

}  // namespace

Result<std::unique_ptr<DirectoryLock>> DirectoryLock::Take(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) {
    const int code = errno;
    return Status(ErrorCodeOf(code), "data directory " + directory + ": " + Reason(code));
  }
  std::unique_ptr<DirectoryLock> lock(new DirectoryLock(fd));
  // flock, unlike fcntl, also keeps out a second user in the same process.
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno == EWOULDBLOCK) {
    return Status(ErrorCode::kUnavailable,
                  "data directory " + directory + " is in use by another process");
  }
  return Status(ErrorCode::kIo, "lock data directory " + directory + ": " + Reason(errno));
}

// A forked child has the descriptor too, and would keep the lock.
DirectoryLock::~DirectoryLock() {
  if (!owner_.IsInherited()) ::flock(fd_, LOCK_UN);
  ::close(fd_);
}

}  // namespace paxos::storage
