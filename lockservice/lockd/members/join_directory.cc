#include "lockservice/lockd/members/join_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <vector>

#include "lockservice/lockd/directory/notes.h"
#include "storage/data_directory.h"
#include "storage/files/folders.h"
#include "storage/making.h"

namespace lockservice {

using paxos::Status;
using paxos::storage::DirectoryOf;
using paxos::storage::FileSystem;
using paxos::storage::detail::MoveDiskUp;
using paxos::storage::detail::ProvideFolder;

namespace {

bool IsPresent(const std::string& path) { return paxos::storage::Exists(path).value_or(true); }

Status RemoveFolder(const std::string& path) {
  if (Status removed = paxos::storage::detail::RemoveFolder(path); !removed.ok()) return removed;
  return FileSystem::Posix().SyncDirectory(DirectoryOf(path));
}

// Durably, and never in place of something else.
Status MoveEntry(const std::string& from, const std::string& to) {
  if (IsPresent(to)) return {paxos::ErrorCode::kConflict, to + " is in the way of " + from};
  FileSystem& files = FileSystem::Posix();
  if (Status moved = files.Rename(from, to); !moved.ok()) return moved;
  if (Status synced = files.SyncDirectory(DirectoryOf(to)); !synced.ok()) return synced;
  return files.SyncDirectory(DirectoryOf(from));
}

Status MoveEntries(const std::vector<std::string>& names, const std::filesystem::path& from,
                   const std::filesystem::path& to) {
  for (const std::string& name : names) {
    if (Status moved = MoveEntry(from / name, to / name); !moved.ok()) return moved;
  }
  return Status::Ok();
}

}  // namespace

JoinDirectory::~JoinDirectory() {
  if (is_new_ && lock_ != nullptr) rmdir(path_.c_str());
}

Status JoinDirectory::Lock() {
  is_new_ = !IsPresent(path_);
  if (Status made = ProvideFolder(path_); !made.ok()) return made;
  auto lock = paxos::storage::DirectoryLock::Take(path_);
  if (!lock) return lock.error();
  lock_ = *std::move(lock);
  return Status::Ok();
}

Status JoinDirectory::Begin(const JoinFile& file) {
  if (Status closed = paxos::storage::detail::CloseToOthers(path_); !closed.ok()) return closed;
  if (!IsPresent(PendingPath(path_))) {  // then joining/ has nothing but empty leftovers
    if (Status cleared = GiveUp(); !cleared.ok()) return cleared;
  }
  if (Status made = ProvideFolder(JoiningPath(path_)); !made.ok()) return made;
  return WriteNote(PendingPath(path_), ToJson(file));
}

Status JoinDirectory::GiveUp() { return RemoveFolder(JoiningPath(path_)); }

Status JoinDirectory::Finish(const JoinFile& file) {
  if (!IsPresent(DiskPath())) {
    if (Status moved = MoveOldDiskAside(file); !moved.ok()) return moved;
    if (Status made = MakeDisk(file); !made.ok()) return made;
  }
  if (Status moved = MoveDiskUp(DiskPath(), path_, FileSystem::Posix()); !moved.ok()) return moved;
  if (Status moved = MoveEntry(PendingPath(path_), JoinedPath(path_)); !moved.ok()) return moved;
  return RemoveFolder(JoiningPath(path_));
}

bool JoinDirectory::HasFinishBegun(const JoinFile& file) const {
  return IsPresent(AsidePath(file)) || IsPresent(DiskPath());
}

// The identity goes first, so that no server starts on what is left meanwhile.
Status JoinDirectory::MoveOldDiskAside(const JoinFile& file) {
  auto names = paxos::storage::ListDirectory(path_);
  if (!names) return names.error();
  std::erase_if(*names, [](const std::string& name) { return !IsPartOfDisk(name); });
  if (names->empty()) return Status::Ok();
  std::partition(names->begin(), names->end(),
                 [](const std::string& name) { return name == "identity"; });
  if (Status made = ProvideFolder(AsidePath(file)); !made.ok()) return made;
  return MoveEntries(*names, path_, AsidePath(file));
}

Status JoinDirectory::MakeDisk(const JoinFile& file) {
  if (Status closed = paxos::storage::detail::CloseToOthers(path_); !closed.ok()) return closed;
  const std::string draft = DiskPath() + ".new";
  if (Status cleared = RemoveFolder(draft); !cleared.ok()) return cleared;
  const Status made = paxos::storage::InitJoinerDirectory(
      draft, {file.cluster, file.self.id, file.self.name}, file.genesis, paxos::GroupId{});
  return made.ok() ? MoveEntry(draft, DiskPath()) : made;
}

std::string JoinDirectory::AsidePath(const JoinFile& file) const {
  return path_ + "/before-" + ShortText(file.self.id);
}

std::string JoinDirectory::DiskPath() const { return JoiningPath(path_) + "/disk"; }

}  // namespace lockservice
