#include "lockservice/guard/presence.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "storage/files/error_code_of.h"

namespace lockservice {
namespace {

struct flock ByteOfMode(Mode mode, short lock_type) {
  struct flock range {};
  range.l_type = lock_type;
  range.l_whence = SEEK_SET;
  range.l_start = static_cast<off_t>(mode);
  range.l_len = 1;
  return range;
}

}  // namespace

bool GuardPresence::Exists() const { return access(name_.c_str(), F_OK) == 0; }

paxos::Status GuardPresence::Make() const {
  const Fd file(open(name_.c_str(), O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  const bool is_there = file.get() < 0 ? errno == EEXIST : fchmod(file.get(), 0644) == 0;
  return is_there ? paxos::Status::Ok() : ErrorOf("create");
}

paxos::Result<bool> GuardPresence::Excludes(Mode mode) const {
  const Fd file(open(name_.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 && (errno == ENOENT || errno == ENAMETOOLONG)) return false;
  if (file.get() < 0) return ErrorOf("open");
  for (const Mode other : kModes) {
    if (AreCompatible(mode, other)) continue;
    auto range = ByteOfMode(other, F_WRLCK);
    if (fcntl(file.get(), F_OFD_GETLK, &range) != 0) return ErrorOf("read the locks of");
    if (range.l_type != F_UNLCK) return true;
  }
  return false;
}

paxos::Result<Fd> GuardPresence::Join(Mode mode) const {
  Fd file(open(name_.c_str(), O_RDONLY | O_CLOEXEC));
  auto range = ByteOfMode(mode, F_RDLCK);
  if (file.get() < 0 || fcntl(file.get(), F_OFD_SETLK, &range) != 0) return ErrorOf("lock");
  return file;
}

paxos::Status GuardPresence::ErrorOf(const char* attempt) const {
  const int error = errno;
  return {paxos::storage::ErrorCodeOf(error),
          std::string(attempt) + ' ' + name_ + ": " + std::strerror(error)};
}

}  // namespace lockservice
