#include "storage/files/new_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "storage/files/file_system.h"

namespace paxos::storage::detail {
namespace {

Status NameIsTaken(const std::string& path) {
  return Status(ErrorCode::kConflict, path + " exists: name another file, or remove it first")
      .WithReason(ErrorReason::kExists)
      .WithoutEffect();
}

// A draft that is there may be in use, or another user's.
Result<std::string> CreateOwnDraft(const std::string& path, mode_t mode) {
  for (unsigned number = 1;; ++number) {
    std::string draft = path + ".part-" + std::to_string(number);
    const int fd = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0 && errno == EEXIST) continue;
    if (fd < 0) return SystemFailure("create", path, errno);
    ::close(fd);
    return draft;
  }
}

// NFS lacks the flag, and FAT lacks links.
Status RenameWithoutReplacing(const std::string& draft, const std::string& path) {
  if (::renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0)
    return Status::Ok();
  if (errno != EEXIST && ::link(draft.c_str(), path.c_str()) == 0)
    return FileSystem::Posix().Remove(draft);
  return errno == EEXIST ? NameIsTaken(path) : SystemFailure("create", path, errno);
}

}  // namespace

Status MakeNewFile(const std::string& path, mode_t mode,
                   const std::function<Status(const std::string& draft)>& write) {
  struct ::stat ignored = {};
  if (::lstat(path.c_str(), &ignored) == 0) return NameIsTaken(path);
  const Result<std::string> draft = CreateOwnDraft(path, mode);
  if (!draft) return draft.error();
  Status status = write(*draft);
  if (status.ok()) status = RenameWithoutReplacing(*draft, path);
  if (status.ok()) return FileSystem::Posix().SyncDirectory(DirectoryOf(path));
  ::unlink(draft->c_str());
  return status;
}

Status WriteNewFile(const std::string& path, mode_t mode, std::string_view bytes) {
  return MakeNewFile(path, mode, [bytes](const std::string& draft) {
    const auto file = FileSystem::Posix().OpenExisting(draft);
    const Status written = file ? (*file)->WriteAt(0, bytes) : file.error();
    return written.ok() ? (*file)->Sync() : written;
  });
}

}  // namespace paxos::storage::detail
