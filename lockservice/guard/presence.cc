#include "lockservice/guard/presence.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "storage/files/error_code_of.h"

namespace lockservice {
namespace {

constexpr off_t kFormatChangePosition = 256;  // behind those of all modes

struct flock ByteAt(off_t position, short lock_type) {
  struct flock range {};
  range.l_type = lock_type;
  range.l_whence = SEEK_SET;
  range.l_start = position;
  range.l_len = 1;
  return range;
}

}  // namespace

// It gets its name only when everybody can read it, whatever the umask is and whenever this process
// is killed.
paxos::Status GuardPresence::Make() const {
  if (access(name_.c_str(), F_OK) == 0) return paxos::Status::Ok();
  const std::string draft = file_.DraftName();
  const Fd file(open(draft.c_str(), O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (file.get() < 0) return ErrorOf("create");
  const bool is_there =
      fchmod(file.get(), 0644) == 0 && (link(draft.c_str(), name_.c_str()) == 0 || errno == EEXIST);
  paxos::Status made = is_there ? paxos::Status::Ok() : ErrorOf("create");
  unlink(draft.c_str());
  return made;
}

paxos::Result<bool> GuardPresence::Excludes(Mode mode) const {
  std::vector<off_t> positions;
  for (const Mode other : kModes)
    if (!AreCompatible(mode, other)) positions.push_back(static_cast<off_t>(other));
  return IsAnyLocked(positions);
}

paxos::Result<Fd> GuardPresence::Join(Mode mode) const { return LockAt(static_cast<off_t>(mode)); }

paxos::Result<Fd> GuardPresence::BeginFormatChange() const { return LockAt(kFormatChangePosition); }

bool GuardPresence::IsFormatChanging() const {
  const paxos::Result<bool> is_locked = IsAnyLocked({kFormatChangePosition});
  return is_locked.has_value() && *is_locked;
}

paxos::Result<bool> GuardPresence::IsAnyLocked(const std::vector<off_t>& positions) const {
  const Fd file(open(name_.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 && (errno == ENOENT || errno == ENAMETOOLONG)) return false;
  if (file.get() < 0) return ErrorOf("open");
  for (const off_t position : positions) {
    auto range = ByteAt(position, F_WRLCK);
    if (fcntl(file.get(), F_OFD_GETLK, &range) != 0) return ErrorOf("read the locks of");
    if (range.l_type != F_UNLCK) return true;
  }
  return false;
}

paxos::Result<Fd> GuardPresence::LockAt(off_t position) const {
  Fd file(open(name_.c_str(), O_RDONLY | O_CLOEXEC));
  auto range = ByteAt(position, F_RDLCK);
  if (file.get() < 0 || fcntl(file.get(), F_OFD_SETLK, &range) != 0) return ErrorOf("lock");
  return file;
}

paxos::Status GuardPresence::ErrorOf(const char* attempt) const {
  const int error = errno;
  return {paxos::storage::ErrorCodeOf(error),
          std::string(attempt) + ' ' + name_ + ": " + std::strerror(error)};
}

}  // namespace lockservice
