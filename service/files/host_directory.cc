#include "service/files/host_directory.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "storage/files/file_system.h"
#include "storage/files/folders.h"
#include "storage/files/replace_file.h"

namespace paxos::service::detail {
namespace {

constexpr std::size_t kGroupNameBytesMax = 200;

bool IsLink(const std::filesystem::path& path) {
  std::error_code is_missing;
  return std::filesystem::is_symlink(path, is_missing);
}

// What a link leads to may be in use.
Status EmptyFolder(const std::filesystem::path& folder) {
  return IsLink(folder) ? Status::Ok() : storage::detail::EmptyFolder(folder);
}

}  // namespace

Status CheckGroupName(const std::string& group) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+";
  if (!group.empty() && group.size() <= kGroupNameBytesMax && !group.starts_with('.') &&
      group.find_first_not_of(kAllowed) == std::string::npos)
    return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "its name must have 1 to 200 letters, digits and . _ - +, and not begin with a dot"};
}

Status MakeIfMissing(const std::string& folder) {
  std::error_code error;
  if (std::filesystem::create_directories(folder, error))
    return storage::FileSystem::Posix().SyncDirectory(folder + "/..");
  return error ? storage::SystemFailure("mkdir", folder, error.value())
               : storage::detail::ProvideFolder(folder);
}

Status HostDirectory::Open() {
  if (Status made = MakeIfMissing(path_); !made.ok()) return made;
  auto lock = storage::DirectoryLock::Take(path_);
  if (!lock) return lock.error();
  lock_ = *std::move(lock);
  if (storage::Exists(path_ + "/identity").value_or(false)) {
    return {ErrorCode::kInvalidArgument,
            path_ +
                " is the directory of one server. To run it on a host, move it to "
                "groups/CLUSTER_NAME in a new directory"};
  }
  // So that only a host's own files are ever removed.
  if (!storage::Exists(PathOf("")).value_or(true) &&
      storage::Exists(TombstoneOf("")).value_or(false))
    return {ErrorCode::kInvalidArgument, path_ + " has `deleted` but no `groups`: it is no host's"};
  for (const std::string& folder : {PathOf(""), TombstoneOf("")})
    if (Status made = MakeIfMissing(folder); !made.ok()) return made;
  const Result<std::vector<std::string>> deleted = storage::ListDirectory(TombstoneOf(""));
  if (!deleted) return deleted.error();
  for (const std::string& group : *deleted) {
    if (std::error_code error; std::filesystem::is_empty(TombstoneOf(group), error)) continue;
    static_cast<void>(FinishDeleting(group));  // what stays only takes room
  }
  static_cast<void>(EmptyFolder(path_ + "/incoming"));
  is_in_use_ = storage::Exists(path_ + "/in-use").value_or(false);
  const paxos::detail::MutexLock guard(mutex_);
  for (const std::string& group : *deleted)
    if (CheckGroupName(group).ok())
      given_up_[group] = storage::Exists(AsideOf(group)).value_or(false);
  return Status::Ok();
}

std::string HostDirectory::PathOf(const std::string& group) const {
  return path_ + "/groups/" + group;
}

std::string HostDirectory::TombstoneOf(const std::string& group) const {
  return path_ + "/deleted/" + group;
}

std::string HostDirectory::AsideOf(const std::string& group) const {
  return path_ + "/removed/" + group;
}

Result<std::vector<std::string>> HostDirectory::List() const {
  Result<std::vector<std::string>> names = storage::ListDirectory(PathOf(""));
  if (!names) return names;
  std::erase_if(*names, [](const std::string& name) {
    return !CheckGroupName(name).ok() || name == "lost+found";
  });
  std::ranges::sort(*names);
  return names;
}

Result<std::vector<std::string>> HostDirectory::ListSetAside(const std::string& group) const {
  Result<std::vector<std::string>> numbers = storage::ListDirectory(AsideOf(group));
  if (!numbers) return numbers;
  std::ranges::sort(*numbers, std::greater(),
                    [](const std::string& number) { return std::pair(number.size(), number); });
  for (std::string& each : *numbers) each.insert(0, AsideOf(group) + "/");
  return numbers;
}

Status HostDirectory::CheckNeverDeleted(const std::string& group) const {
  const Result<bool> was_deleted = storage::Exists(TombstoneOf(group));
  if (!was_deleted) return was_deleted.error();
  if (!*was_deleted) return Status::Ok();
  return {ErrorCode::kConflict,
          "it was deleted on this host, and a new directory of a founder would have forgotten its "
          "votes. Join the group, or give a new group another name"};
}

Status HostDirectory::Delete(const std::string& group) {
  storage::FileSystem& files = storage::FileSystem::Posix();
  const auto lock = storage::DirectoryLock::Take(PathOf(group));
  const bool is_gone =
      !lock && lock.error().code() == ErrorCode::kNotFound && !IsLink(PathOf(group));
  if (is_gone && storage::Exists(TombstoneOf(group)).value_or(false)) return FinishDeleting(group);
  if (!lock) return lock.error();
  if (IsLink(PathOf(group))) {
    return {ErrorCode::kInvalidArgument,
            PathOf(group) +
                " is a symbolic link: put an empty directory in its place, call Delete "
                "again, and remove the data yourself"};
  }
  Status status = EmptyFolder(TombstoneOf(group));
  if (status.ok()) status = files.Rename(PathOf(group), TombstoneOf(group));
  if (!status.ok()) return status;
  paxos::detail::MutexLock guard(mutex_);
  given_up_.try_emplace(group, false);
  guard.unlock();
  return FinishDeleting(group);
}

// [N1] The tombstone is durable before the directory goes.
Status HostDirectory::SetAside(const std::string& group) {
  storage::FileSystem& files = storage::FileSystem::Posix();
  const auto lock = storage::DirectoryLock::Take(PathOf(group));
  if (!lock && lock.error().code() != ErrorCode::kNotFound) return lock.error();
  if (!lock && !IsLink(PathOf(group))) return Status::Ok();
  for (const std::string& folder : {TombstoneOf(group), AsideOf(""), AsideOf(group)})
    if (Status made = MakeIfMissing(folder); !made.ok()) return made;
  std::string place;
  for (int number = 1; place.empty() || IsLink(place) || storage::Exists(place).value_or(false);
       ++number)
    place = AsideOf(group) + "/" + std::to_string(number);
  if (Status moved = files.Rename(PathOf(group), place); !moved.ok()) return moved;
  paxos::detail::MutexLock guard(mutex_);
  given_up_[group] = true;
  guard.unlock();
  const Status synced = files.SyncDirectory(AsideOf(group));
  return synced.ok() ? files.SyncDirectory(PathOf("")) : synced;
}

Status HostDirectory::EraseSetAside(const std::string& group) {
  paxos::detail::MutexLock guard(mutex_);
  if (!given_up_.contains(group) || !given_up_[group]) return Status::Ok();
  guard.unlock();
  Status erased = storage::detail::RemoveFolder(AsideOf(group));
  guard.lock();
  if (erased.ok()) given_up_[group] = false;
  return erased;
}

// No group's name begins with a dot.
Status HostDirectory::Discard(const std::string& group) {
  storage::FileSystem& files = storage::FileSystem::Posix();
  const std::string bin = IncomingPathOf("." + group);
  Status status = MakeIfMissing(IncomingPathOf(""));
  if (status.ok()) status = storage::detail::RemoveFolder(bin);
  if (status.ok()) status = files.Rename(PathOf(group), bin);
  if (status.ok()) status = files.SyncDirectory(IncomingPathOf(""));
  if (status.ok()) status = files.SyncDirectory(PathOf(""));
  return status.ok() ? storage::detail::RemoveFolder(bin) : status;
}

Status HostDirectory::SetInUse(bool is_in_use) {
  const paxos::detail::MutexLock guard(marking_);
  if (is_in_use_.exchange(is_in_use) == is_in_use) return Status::Ok();
  if (is_in_use) return storage::ReplaceFile(path_ + "/in-use", "");
  const Status removed = storage::FileSystem::Posix().Remove(path_ + "/in-use");
  return removed.ok() ? storage::FileSystem::Posix().SyncDirectory(path_) : removed;
}

std::map<std::string, bool> HostDirectory::given_up() const {
  const paxos::detail::MutexLock guard(mutex_);
  return given_up_;
}

bool HostDirectory::has_given_up() const {
  const paxos::detail::MutexLock guard(mutex_);
  return !given_up_.empty();
}

// [N1] Without the syncs, a loss of power could bring the group back as an empty directory.
Status HostDirectory::FinishDeleting(const std::string& group) const {
  storage::FileSystem& files = storage::FileSystem::Posix();
  Status status = files.SyncDirectory(TombstoneOf(""));
  if (status.ok()) status = files.SyncDirectory(PathOf(""));
  return status.ok() ? EmptyFolder(TombstoneOf(group)) : status;
}

}  // namespace paxos::service::detail
