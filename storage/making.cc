#include "storage/making.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <vector>

#include "storage/adoption.h"
#include "storage/anchor.h"
#include "storage/data_directory.h"
#include "storage/files/directory_lock.h"
#include "storage/files/folders.h"
#include "storage/log/leveldb_log.h"

namespace paxos::storage::detail {
namespace {

constexpr const char* kDraftFolder = "making.new";

Status CheckAndCompleteIdentity(DiskToMake& disk) {
  Identity& identity = disk.identity;
  const bool is_complete = identity.cluster != ClusterId{} && identity.node != NodeId{};
  const bool is_one_line = identity.name.find('\n') == std::string::npos;
  if (!is_complete || !is_one_line || identity.name.size() > 255)
    return {ErrorCode::kInvalidArgument, "no identity: " + ShortText(identity)};
  if (!disk.genesis) return Status::Ok();
  identity.genesis = disk.genesis->digest();
  if (disk.genesis->membership.Lists(identity.node)) return disk.genesis->Validate(identity.node);
  identity.format = kMembersFormat;
  return disk.genesis->ValidateForJoiner(identity.node);
}

bool IsSameNode(const Identity& one, const Identity& other) {
  return one.cluster == other.cluster && one.node == other.node && one.genesis == other.genesis;
}

Result<bool> HasAtMostADraft(const std::string& directory) {
  const Result<std::vector<std::string>> names = ListDirectory(directory);
  if (!names) return names.error();
  return std::ranges::all_of(
      *names, [](const std::string& name) { return name == "lost+found" || name == kDraftFolder; });
}

Status CheckIsVacantFor(const Identity& identity, const std::string& directory) {
  const Result<bool> is_empty = HasAtMostADraft(directory);
  if (!is_empty || *is_empty) return is_empty ? Status::Ok() : is_empty.error();
  const bool is_nearly_made = IsNearlyMade(directory);
  const Result<Identity> owner = ReadIdentity(is_nearly_made ? MakingPath(directory) : directory);
  const bool is_same = owner && IsSameNode(*owner, identity);
  if (is_nearly_made && is_same) return Status::Ok();
  std::string advice = "name a new or empty one";
  if (is_same)
    advice = "it is the disk of " + ShortText(*owner) +
             " already, so start it. Remove it only if it does not start and has never run";
  if (is_nearly_made && owner)
    advice = "repeat the command that began to make it for " + ShortText(*owner) + ", or " + advice;
  return Status(ErrorCode::kConflict, "data directory " + directory + " is not empty: " + advice)
      .WithReason(ErrorReason::kExists)
      .WithoutEffect();
}

Status WriteDraft(const std::string& draft, const DiskToMake& disk, FileSystem& files) {
  DurableEnv env(files, FileGrowth{});
  const Anchor start{.cluster = disk.identity.cluster, .node = disk.identity.node};
  Status status = files.CreateDirectory(draft + "/db");
  if (status.ok()) status = LevelDbLog::Create(draft + "/db", env, disk.group);
  if (status.ok()) status = AnchorFile::Create(files, draft + "/anchor", start);
  if (status.ok() && disk.genesis) status = WriteMembers(files, draft, *disk.genesis);
  if (status.ok()) status = WriteIdentity(files, draft, disk.identity);
  return status.ok() && disk.fill ? disk.fill(draft) : status;
}

// An empty directory could be a disk that is not mounted, which a host must not fill again [N1]. So
// a new directory gets its name only when it shows that it is being made.
Status ProvideWithDraftFolder(const std::string& directory, FileSystem& files) {
  const Result<bool> was_there = Exists(directory);
  if (!was_there || *was_there)
    return was_there ? ProvideFolder(directory, files) : was_there.error();
  const std::string name = (std::filesystem::path(directory) / "").parent_path().filename();
  const std::string hidden = DirectoryOf(directory) + "/." + name + ".new";
  Status status = Exists(hidden).value_or(false) ? Status::Ok() : files.CreateDirectory(hidden);
  if (status.ok()) status = ProvideFolder(hidden + "/" + kDraftFolder, files);
  if (status.ok()) status = files.Rename(hidden, directory);
  if (status.ok()) return files.SyncDirectory(DirectoryOf(directory));
  ::rmdir((hidden + "/" + kDraftFolder).c_str());
  ::rmdir(hidden.c_str());
  return status.Annotate("create directory " + directory);
}

// [N1] Somebody may have started a node on it. A first state is one batch, and has no promise.
Status EmptyUnusedDraft(const std::string& draft, FileSystem& files) {
  const auto lock = DirectoryLock::Take(draft);
  if (!lock)
    return lock.error().code() == ErrorCode::kNotFound ? ProvideFolder(draft, files) : lock.error();
  const Anchor anchor = ReadAnchor(draft + "/anchor").value_or(Anchor{});
  if (anchor.persisted <= PersistSeq{1} && anchor.promised == Ballot{}) return EmptyFolder(draft);
  return {ErrorCode::kConflict, "a node has run on " + draft + ": name a new or empty directory"};
}

Status MakeInSubfolder(const std::string& directory, const DiskToMake& disk, FileSystem& files) {
  if (Status closed = CloseToOthers(directory); !closed.ok()) return closed;
  const std::string draft = directory + "/" + kDraftFolder;
  if (Status emptied = EmptyUnusedDraft(draft, files); !emptied.ok()) return emptied;
  Status status = WriteDraft(draft, disk, files);
  if (status.ok()) return files.Rename(draft, MakingPath(directory));
  static_cast<void>(EmptyFolder(draft));  // it may have filled the disk
  return status;
}

Status MoveAllOf(const std::vector<std::string>& names, const std::filesystem::path& from,
                 const std::filesystem::path& to, FileSystem& files) {
  for (const std::string& name : names) {
    const Result<bool> is_taken = Exists(to / name);
    if (!is_taken) return is_taken.error();
    if (*is_taken) {  // [N1]
      return {ErrorCode::kConflict,
              (to / name).string() + " is in the way of " + (from / name).string()};
    }
  }
  for (const std::string& name : names) {
    if (Status moved = files.Rename(from / name, to / name); !moved.ok()) return moved;
  }
  const Status synced = files.SyncDirectory(to);
  return synced.ok() ? files.SyncDirectory(from) : synced;
}

}  // namespace

Status MakeDataDirectory(const std::string& directory, DiskToMake disk, FileSystem& files) {
  if (Status s = CheckAndCompleteIdentity(disk); !s.ok()) return s;
  if (Status s = ProvideWithDraftFolder(directory, files); !s.ok()) return s;
  const auto lock = DirectoryLock::Take(directory);
  // Also the directory of a running node is refused for what it holds, since no retry can help.
  Status status = CheckIsVacantFor(disk.identity, directory);
  if (status.ok() && !lock) status = lock.error();
  if (status.ok() && !IsNearlyMade(directory)) status = MakeInSubfolder(directory, disk, files);
  if (status.ok()) status = files.SyncDirectory(directory);
  if (status.ok())
    status = MoveDiskUp(MakingPath(directory), directory, files, disk.before_last_step);
  if (status.ok()) ::rmdir(MakingPath(directory).c_str());  // an empty one means nothing
  return status;
}

bool IsHalfMade(const std::string& directory) {
  return IsNearlyMade(directory) || (Exists(directory + "/" + kDraftFolder).value_or(false) &&
                                     HasAtMostADraft(directory).value_or(false));
}

bool IsNearlyMade(const std::string& directory) {
  return Exists(IdentityPath(MakingPath(directory))).value_or(false) &&
         !Exists(IdentityPath(directory)).value_or(true);
}

Status MoveDiskUp(const std::string& from, const std::string& directory, FileSystem& files,
                  const std::function<void()>& before_last_step) {
  Result<std::vector<std::string>> names = ListDirectory(from);
  if (!names) return names.error();
  const bool has_identity = std::erase(*names, "identity") > 0;
  std::ranges::sort(*names);
  Status moved = MoveAllOf(*names, from, directory, files);
  if (!moved.ok() || !has_identity) return moved;
  if (before_last_step) before_last_step();
  return MoveAllOf({"identity"}, from, directory, files);
}

}  // namespace paxos::storage::detail
