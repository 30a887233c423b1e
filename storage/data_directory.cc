#include "storage/data_directory.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "storage/adoption.h"
#include "storage/anchor.h"
#include "storage/files/directory_lock.h"
#include "storage/files/disk_space.h"
#include "storage/journal/replay.h"
#include "storage/log/leveldb_log.h"
#include "storage/log/leveldb_terms.h"
#include "storage/log/log_end.h"
#include "storage/making.h"
#include "storage/verdict.h"

namespace paxos::storage {
namespace {

std::string AnchorPath(const std::string& directory) { return directory + "/anchor"; }
std::string DatabasePath(const std::string& directory) { return directory + "/db"; }

Result<bool> IsEmpty(const std::string& directory) {
  const Result<std::vector<std::string>> names = ListDirectory(directory);
  if (!names) return names.error();
  return std::all_of(names->begin(), names->end(),
                     [](const std::string& name) { return name == "lost+found"; });
}

}  // namespace

// ---- making one ---------------------------------------------------------------------------------

Status InitDirectory(const std::string& directory, const Identity& identity, const Genesis& genesis,
                     GroupId group, FileSystem& files) {
  if (Status s = genesis.Validate(identity.node); !s.ok()) return s;
  return detail::MakeDataDirectory(directory, {identity, genesis, group}, files);
}

Status InitJoinerDirectory(const std::string& directory, const Identity& identity,
                           const Genesis& genesis, GroupId group, FileSystem& files) {
  if (Status s = genesis.ValidateForJoiner(identity.node); !s.ok()) return s;
  return detail::MakeDataDirectory(directory, {identity, genesis, group}, files);
}

Status InitDirectory(const std::string& directory, const Identity& identity, GroupId group,
                     FileSystem& files) {
  return detail::MakeDataDirectory(directory, {identity, std::nullopt, group}, files);
}

// ---- opening one --------------------------------------------------------------------------------

namespace {

Status CheckOwner(const Identity& found, ClusterId cluster, NodeId node) {
  if (found.cluster == cluster && found.node == node) return Status::Ok();
  return {ErrorCode::kForeign, "it belongs to " + ShortText(found) + ", not to node " +
                                   ShortText(node) + " of cluster " + ShortText(cluster)};
}

Status CheckOwner(const Anchor& anchor, const Identity& identity) {
  if (anchor.cluster != identity.cluster || anchor.node != identity.node) {
    return {ErrorCode::kDamaged, "the anchor is another's: of node " + ShortText(anchor.node) +
                                     " of cluster " + ShortText(anchor.cluster)};
  }
  return Status::Ok();
}

// What is gone from an initialised directory was lost.
Status LostIfNotFound(const Status& status) {
  return status.code() == ErrorCode::kNotFound ? Status(ErrorCode::kDamaged, status.message())
                                               : status;
}

Status ExplainMissingIdentity(const std::string& directory, const Status& status) {
  if (status.code() != ErrorCode::kNotFound) return status;
  const Result<bool> is_empty = IsEmpty(directory);
  if (!is_empty) return is_empty.error();
  if (*is_empty)
    return {ErrorCode::kNotFound,
            "it is empty. If this node ever ran, its disk is missing (not mounted?) or lost: do "
            "not initialise it again, it would forget its votes [N1]. A first disk is made when "
            "the node is initialised"};
  if (detail::IsHalfMade(directory))
    return {ErrorCode::kNotFound, "it is half made: repeat the command that was interrupted"};
  return {ErrorCode::kDamaged, "it holds files, but no identity"};
}

// What the caller asks for.
struct Wanted {
  ClusterId cluster{};
  NodeId node{};
  const Genesis* genesis = nullptr;  // null: not said
  GroupId group{};
  const StorageOptions& options;
  const detail::HostParts& host;
};

// A joiner's disk is of format 3 and has its genesis from the start. A founder's can look the same,
// but its genesis lists it, and so differs from one that does not.
Status CheckFounders(const std::string& directory, const Identity& identity, const Genesis& given) {
  const bool may_have_joined =
      identity.format >= kMembersFormat && identity.genesis != GenesisDigest{};
  const Status is_listed = may_have_joined ? Status::Ok() : given.Validate(identity.node);
  return is_listed.ok() ? CheckGenesis(directory, identity, given) : is_listed;
}

Status OpenIdentity(const Wanted& wanted, LevelDbStorage::Parts* parts) {
  Result<Identity> identity = ReadIdentity(parts->directory);
  if (!identity) return identity.error();
  parts->identity = *std::move(identity);
  Status status = CheckOwner(parts->identity, wanted.cluster, wanted.node);
  if (status.ok() && wanted.genesis != nullptr)
    status = CheckFounders(parts->directory, parts->identity, *wanted.genesis);
  return status;
}

// LevelDB's words for a file of another user are those for a failed disk.
Status TellForbidden(const std::string& database, const Status& failure) {
  const Result<std::vector<std::string>> names = ListDirectory(database);
  if (failure.code() != ErrorCode::kIo || !names) return failure;
  const bool is_forbidden = std::any_of(names->begin(), names->end(), [&](const std::string& name) {
    const std::string path = database + "/" + name;
    if (!detail::QuotesPath(failure, path)) return false;
    const Result<FileReader> file = FileReader::Open(path);
    return !file && file.error().code() == ErrorCode::kNotPermitted;
  });
  return is_forbidden ? Status(ErrorCode::kNotPermitted, failure.message()) : failure;
}

// [N2] Before LevelDB drops the record for good.
Status NoteDoubt(LevelDbStorage::Parts* parts) {
  const std::string path = detail::DoubtPath(parts->directory);
  const Result<bool> was_noted = Exists(path);
  const Result<bool> is_bad =
      was_noted ? detail::EndsInBadRecord(DatabasePath(parts->directory)) : was_noted;
  if (!is_bad) return is_bad.error();
  parts->is_in_doubt = *was_noted || *is_bad;
  if (!*is_bad) return Status::Ok();
  // A note that is there may say more than a new one would.
  return *was_noted ? parts->files->SyncDirectory(parts->directory)
                    : detail::CreateMark(*parts->files, path);
}

// [N2] A directory that names a share of a journal did not stop cleanly, and a replay erases that
// name. A killed process may not have synced the file that it had created.
Status NoteInterruption(LevelDbStorage::Parts* parts) {
  const std::string path = detail::RunningPath(parts->directory);
  const Result<bool> was_running = Exists(path);
  if (!was_running) return was_running.error();
  parts->was_interrupted = *was_running || parts->identity.journal_share != 0;
  return parts->was_interrupted ? detail::CreateMark(*parts->files, path) : Status::Ok();
}

Status OpenLog(const Wanted& wanted, LevelDbStorage::Parts* parts) {
  // Asked first: even to find nothing, LevelDB would make directories and files.
  const std::string database = DatabasePath(parts->directory);
  if (Status s = detail::FinishMending(database, *parts->files); !s.ok()) return s;
  const Result<bool> has_current = Exists(database + "/CURRENT");
  if (!has_current) return has_current.error();
  if (!*has_current) return {ErrorCode::kDamaged, "the database is gone: no db/CURRENT"};
  if (wanted.options.heals) {
    if (Status s = detail::CheckForFirstLogFile(database); !s.ok()) return s;
  }
  if (Status s = NoteDoubt(parts); !s.ok()) return s;

  const DiskSpace space(*parts->files, parts->directory, wanted.options);
  const Result<std::uint64_t> kept = space.KeptByOpening();
  if (!kept) return kept.error();
  const Status had_room = space.CheckStart();
  parts->env =
      std::make_unique<DurableEnv>(*parts->files, FileGrowth{wanted.options.log_step_bytes});
  parts->env->KeepFree(*kept);
  if (wanted.host.table_files != nullptr) parts->env->ReadTablesThrough(*wanted.host.table_files);
  auto log = LevelDbLog::Open(database, *parts->env, wanted.group, wanted.options);
  if (!log && wanted.options.heals && detail::IsDamage(log.error()) && parts->env->failure().ok()) {
    const Status mended = detail::MendDatabase(
        {.database = database,
         .group = wanted.group,
         .free_bytes_min = *kept,
         .approve = std::bind_front(PrepareForMending, std::ref(*parts->anchor))},
        *parts->files);
    if (!mended.ok()) return space.Explain(mended.Annotate(log.error().message()));
    parts->was_mended = true;
    log = LevelDbLog::Open(database, *parts->env, wanted.group, wanted.options);
  }
  if (!log) return space.Explain(TellForbidden(database, log.error()));
  parts->log = *std::move(log);
  parts->env->KeepFree(wanted.options.free_bytes_min);
  return had_room.ok() ? Status::Ok() : space.CheckOpened(parts->log->table_bytes());
}

Status OpenParts(const Wanted& wanted, LevelDbStorage::Parts* parts) {
  if (Status s = OpenIdentity(wanted, parts); !s.ok()) return s;
  if (Status s = CheckVerdict(parts->directory); !s.ok()) return s;
  const bool is_on_journal = parts->identity.journal_share != 0;
  if (is_on_journal && wanted.host.journal_share == nullptr) return detail::RefusalWithoutJournal();
  auto anchor = AnchorFile::Open(*parts->files, AnchorPath(parts->directory));
  if (!anchor) return LostIfNotFound(anchor.error());
  parts->anchor = *std::move(anchor);
  const DiskSpace space(*parts->files, parts->directory, wanted.options);
  parts->snapshots = std::make_unique<SnapshotStore>(*parts->files, parts->directory,
                                                     [space] { return space.CheckSnapshot(); });
  using Room = SnapshotStore::Room;
  const Room room = space.CheckStart().ok() ? Room::kEnough : Room::kShort;
  static_cast<void>(parts->snapshots->RemoveUnfinished(room));  // at worst, too little room is left
  if (Status s = CheckOwner(parts->anchor->newest(), parts->identity); !s.ok()) return s;
  if (Status s = OpenLog(wanted, parts); !s.ok()) return s;
  Status snapshot = parts->snapshots->Check(parts->log->base().naming.snapshot);
  if (!snapshot.ok() && !(wanted.options.heals && detail::IsDamage(snapshot))) return snapshot;
  parts->lacks_snapshot = !snapshot.ok();
  Status whole =
      CheckAgainstAnchor(parts->anchor->newest(), parts->log->summary(), parts->log->seal());
  if (!whole.ok()) return whole;
  if (Status s = NoteInterruption(parts); !s.ok()) return s;
  return is_on_journal ? detail::ReplayShare(wanted.options, wanted.host, *parts) : Status::Ok();
}

Result<std::unique_ptr<LevelDbStorage>> OpenAsWanted(const std::string& directory,
                                                     const Wanted& wanted, Post post,
                                                     FileSystem& files) {
  LevelDbStorage::Parts parts;
  parts.directory = directory;
  parts.files = &files;
  auto lock = DirectoryLock::Take(directory);
  if (!lock && lock.error().code() == ErrorCode::kNotFound) {
    return Status(ErrorCode::kNotFound,
                  "data directory " + directory +
                      " does not exist. If this node ever ran, its disk is missing (not "
                      "mounted?): do not make another [N1]. A first one is made when the node is "
                      "initialised");
  }
  if (!lock) return lock.error();
  parts.lock = *std::move(lock);
  if (Status status = OpenParts(wanted, &parts); !status.ok())
    return status.Annotate("data directory " + directory);
  return std::make_unique<LevelDbStorage>(std::move(parts), wanted.options, std::move(post),
                                          wanted.host);
}

}  // namespace

Result<std::unique_ptr<LevelDbStorage>> OpenStorage(const std::string& directory, ClusterId cluster,
                                                    NodeId node, const Genesis& genesis,
                                                    GroupId group, const StorageOptions& options,
                                                    Post post, FileSystem& files,
                                                    const detail::HostParts& host) {
  const bool is_founder = genesis.membership.Lists(node);
  if (Status s = is_founder ? genesis.Validate(node) : genesis.ValidateForJoiner(node); !s.ok())
    return s;
  auto storage = OpenAsWanted(directory, {cluster, node, &genesis, group, options, host},
                              std::move(post), files);
  if (!storage) return storage;
  if (Status adopted = (*storage)->Adopt(genesis); !adopted.ok()) return adopted;
  return storage;
}

Result<std::unique_ptr<LevelDbStorage>> OpenStorage(const std::string& directory, ClusterId cluster,
                                                    NodeId node, GroupId group,
                                                    const StorageOptions& options, Post post,
                                                    FileSystem& files,
                                                    const detail::HostParts& host) {
  return OpenAsWanted(directory, {cluster, node, nullptr, group, options, host}, std::move(post),
                      files);
}

Result<Identity> ReadIdentity(const std::string& directory) {
  const Result<std::string> text = ReadFile(IdentityPath(directory));
  if (!text) return ExplainMissingIdentity(directory, text.error());
  Result<Identity> identity = ParseIdentity(*text);
  if (!identity) return identity.error().Annotate("identity");
  return identity;
}

}  // namespace paxos::storage
