#include "storage/files/folders.h"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

namespace paxos::storage::detail {

Status ProvideFolder(const std::string& path, FileSystem& files) {
  const Result<bool> was_there = Exists(path);
  if (!was_there) return was_there.error();
  if (Status made = *was_there ? Status::Ok() : files.CreateDirectory(path); !made.ok())
    return made;
  // An earlier attempt may have ended before this sync. But the parent of a folder that somebody
  // else has made may be unreadable or read-only.
  const Status synced = files.SyncDirectory(DirectoryOf(path));
  return *was_there ? Status::Ok() : synced;
}

Status CloseToOthers(const std::string& path) {
  if (::chmod(path.c_str(), 0700) == 0) return Status::Ok();
  const int error = errno;
  struct ::stat about = {};
  if (error != EPERM || ::stat(path.c_str(), &about) != 0)
    return SystemFailure("set mode 0700 of", path, error);
  if ((about.st_mode & (S_IWGRP | S_IWOTH)) == S_IWGRP) return Status::Ok();
  const bool is_open = (about.st_mode & S_IWOTH) != 0;
  return {ErrorCode::kNotPermitted,
          path + " belongs to another user" +
              (is_open ? ", and everybody may write to it: name a new folder inside it"
                       : ": make this user its owner, or let this user's group write to it")};
}

Status RemoveFolder(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? SystemFailure("remove", path, error.value()) : Status::Ok();
}

Status EmptyFolder(const std::string& path) {
  const Result<std::vector<std::string>> names = ListDirectory(path);
  if (!names) return names.error().code() == ErrorCode::kNotFound ? Status::Ok() : names.error();
  for (const std::string& name : *names)
    if (Status removed = RemoveFolder(std::filesystem::path(path) / name); !removed.ok())
      return removed;
  return Status::Ok();
}

}  // namespace paxos::storage::detail
