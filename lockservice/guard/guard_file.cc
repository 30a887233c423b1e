#include "lockservice/guard/guard_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <memory>
#include <system_error>

#include "net/runtime.h"
#include "storage/files/error_code_of.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Instant;
using paxos::Status;
using paxos::storage::File;

namespace {

constexpr std::size_t kFileBytesMax = 512;
constexpr timespec kPollInterval{0, 10'000'000};

// `error` is errno's: read before anything else can change it.
Status SystemError(const std::string& what, int error) {
  return {paxos::storage::ErrorCodeOf(error), what + ": " + std::strerror(error)};
}

// On NFS, who wants to lock a file must have it open for writing (flock(2)). Elsewhere it is enough
// to read a file of somebody else, whose mark need not be raised.
int OpenToLock(const std::string& name) {
  const int fd = open(name.c_str(), O_RDWR | O_CLOEXEC);
  const bool may_be_readable = fd < 0 && (errno == EACCES || errno == EPERM || errno == EROFS);
  return may_be_readable ? open(name.c_str(), O_RDONLY | O_CLOEXEC) : fd;
}

Status LockFile(const Fd& file, const std::string& name, Instant give_up) {
  while (flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    const int error = errno;
    if (error == EBADF)
      return {ErrorCode::kNotPermitted,
              "lock " + name + ": on this file system only who may write it can"};
    if (error != EWOULDBLOCK && error != EINTR) return SystemError("lock " + name, error);
    if (paxos::net::Now() >= give_up)
      return {ErrorCode::kTimeout, name + ": another operation is inside"};
    nanosleep(&kPollInterval, nullptr);
  }
  return Status::Ok();
}

// A mark that replaced a link would be a second one. The last link may lead to a file that is still
// to be made.
std::string Resolve(const std::string& name) {
  constexpr int kLinksMax = 40;
  std::filesystem::path file = name;
  std::error_code error;
  for (int links = 0; links < kLinksMax && std::filesystem::is_symlink(file, error); ++links)
    file = file.parent_path() / std::filesystem::read_symlink(file, error);
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(file, error);
  return error ? name : resolved.string();
}

}  // namespace

Fd::~Fd() {
  if (fd_ < 0) return;
  struct flock all_bytes {};
  all_bytes.l_type = F_UNLCK;
  fcntl(fd_, F_OFD_SETLK, &all_bytes);
  flock(fd_, LOCK_UN);
  close(fd_);
}

GuardFile::GuardFile(const std::string& name, paxos::storage::FileSystem& files)
    : name_(Resolve(name)), files_(files) {}

bool GuardFile::IsCurrent(const Fd& file) const {
  struct stat open_file {};
  struct stat named_file {};
  return fstat(file.get(), &open_file) == 0 && stat(name_.c_str(), &named_file) == 0 &&
         open_file.st_dev == named_file.st_dev && open_file.st_ino == named_file.st_ino;
}

paxos::Result<Fd> GuardFile::OpenLocked(Instant give_up) const {
  for (;;) {
    Fd file(OpenToLock(name_));
    if (file.get() < 0 && errno == ENOENT) return file;
    if (file.get() < 0) return SystemError("open " + name_, errno);
    if (Status locked = LockFile(file, name_, give_up); !locked.ok()) return locked;
    if (IsCurrent(file)) return file;
  }
}

paxos::Result<GuardMarks> GuardFile::ReadMarks(const Fd& file) const {
  char text[kFileBytesMax];
  const ssize_t size = pread(file.get(), text, sizeof text, 0);
  if (size < 0) return SystemError("read " + name_, errno);
  paxos::Result<GuardMarks> marks = ParseGuardMarks({text, static_cast<std::size_t>(size)});
  if (!marks.has_value()) return marks.error().Annotate(name_);
  return marks;
}

bool GuardFile::HasFormat2() const {
  const paxos::Result<GuardMarks> marks = ReadMarks(Fd(open(name_.c_str(), O_RDONLY | O_CLOEXEC)));
  return marks.has_value() && !IsOnlyExclusive(*marks);
}

Status GuardFile::SyncDirectory() const {
  return files_.SyncDirectory(paxos::storage::DirectoryOf(name_));
}

// ---- writing ----------------------------------------------------------------------------------

std::string GuardFile::DraftName() const {
  return name_ + '.' + std::to_string(paxos::net::DrawFromSystem());
}

// A new file of another name, locked, written and synced.
paxos::Result<Fd> GuardFile::WriteDraft(const std::string& draft, const GuardMarks& marks) const {
  const paxos::Result<std::unique_ptr<File>> writer = files_.Create(draft);
  if (!writer.has_value()) return writer.error();
  Fd file(open(draft.c_str(), O_RDWR | O_CLOEXEC));
  const bool is_ready =
      file.get() >= 0 && fchmod(file.get(), 0644) == 0 && flock(file.get(), LOCK_EX | LOCK_NB) == 0;
  Status status = is_ready ? Status::Ok() : SystemError("lock " + draft, errno);
  if (status.ok()) status = (*writer)->WriteAt(0, GuardMarksText(marks));
  if (status.ok()) status = (*writer)->Sync();
  if (status.ok()) return file;
  (void)files_.Remove(draft);  // the first failure is the one to tell
  return status;
}

// A link fails if somebody else was first, where a rename would forget that one's token.
paxos::Result<Fd> GuardFile::MakeWith(const GuardMarks& marks) const {
  const std::string draft = DraftName();
  paxos::Result<Fd> file = WriteDraft(draft, marks);
  if (!file.has_value()) return file.error();
  const int error = link(draft.c_str(), name_.c_str()) == 0 ? 0 : errno;
  (void)files_.Remove(draft);  // a name too many harms nobody
  if (error == EEXIST) return Fd(-1);
  if (error != 0) return SystemError("create " + name_, error);
  if (Status synced = SyncDirectory(); !synced.ok()) return synced;
  return file;
}

paxos::Result<Fd> GuardFile::RaiseTo(const GuardMarks& marks) const {
  const std::string draft = DraftName();
  paxos::Result<Fd> file = WriteDraft(draft, marks);
  if (!file.has_value()) return file.error();
  if (Status renamed = files_.Rename(draft, name_); !renamed.ok()) {
    (void)files_.Remove(draft);
    return renamed;
  }
  if (Status synced = SyncDirectory(); !synced.ok()) return synced;
  return file;
}

}  // namespace lockservice
