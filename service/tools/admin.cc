#include "quorate/admin.h"

#include <algorithm>
#include <utility>

#include "net/service/future.h"
#include "net/tls/tls.h"
#include "paxos/base/large_string.h"
#include "paxos/codec/crc32c.h"
#include "paxos/snapshots/notes.h"
#include "service/client/shared_connections.h"
#include "service/common/names.h"
#include "service/common/protocol.h"
#include "service/files/ancestor.h"
#include "service/files/setup.h"
#include "service/group/admission.h"
#include "service/group/group.h"
#include "service/group/watched_machine.h"
#include "service/tools/download.h"
#include "service/tools/in_sessions.h"
#include "service/tools/salvage_newest.h"
#include "service/tools/scratch_copy.h"
#include "service/tools/stored_state.h"
#include "service/tools/verify.h"
#include "storage/data_directory.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::service {
namespace {

constexpr std::string_view kTagBegin = "+backup-";

bool IsNewsOfMembers(std::string_view bytes) {
  const Result<SessionResponse> response = Decode<SessionResponse>(bytes);
  return response && std::holds_alternative<QuestionAnswered>(response->answer);
}

// The first start would load it too, but a backup that cannot be read is to show here.
Status LoadDatabase(const std::string& directory, std::string_view note, StateSource& state,
                    SessionTable& sessions, ServiceMachine& inside) {
  if (Status opened = detail::OpenDatabase(inside, directory); !opened.ok()) return opened;
  DiskState& database = *sessions.disk_state();
  const std::unique_ptr<LoadedState> loaded = database.PrepareLoad();
  Status status = loaded->Load(state);
  if (status.ok()) status = loaded->Commit(note);
  return status.ok() ? database.SwitchTo(*loaded) : status;
}

// Where a machine on disk makes its database, and the note of its first checkpoint.
struct DatabasePlace {
  std::string directory{};
  std::string note{};
};

// The machine ends with this, so its database is closed afterwards.
Status LoadBackup(const ServiceOptions& options, const std::string& path, StateSource state,
                  std::unique_ptr<ServiceMachine> machine, const DatabasePlace& place) {
  const auto load = [&](SessionTable& table, ServiceMachine& inside) {
    const Status loaded = inside.disk_state() != nullptr
                              ? LoadDatabase(place.directory, place.note, state, table, inside)
                              : table.RestoreFrom(state);
    return loaded.Annotate("the state machine cannot read " + path);
  };
  const std::uint64_t bytes = state.remaining();
  Status status = detail::InSessions(options, std::move(machine), load);
  paxos::detail::ReturnFreedMemory(bytes);
  return status;
}

Status CheckLevelOfBackup(const ServiceOptions& options, const std::string& path,
                          const SnapshotInfo& backup, const ServiceMachine* machine) {
  const std::uint32_t level = backup.position.levels.machine;
  if (level <= detail::WithLevelOf(options, machine).machine_level) return Status::Ok();
  return {ErrorCode::kForeign,
          path + " needs a program with machine_level " + std::to_string(level)};
}

// The log begins behind slot 1, for which the state stands, and has ballots of its own.
SnapshotInfo FirstSnapshotOf(const SnapshotInfo& backup, std::uint64_t epoch) {
  SnapshotInfo first{.mark = Slot{1},
                     .position = backup.position,
                     .bytes = backup.bytes,
                     .checksum = backup.checksum};
  first.position.last_first_ballot = {};
  first.position.instance = {};
  if (epoch > 0) first.position.last_index = CommandIndex{detail::FirstOfEpoch(epoch)};
  first.position.levels.core = kSnapshotLevel;
  return first;
}

// [N1] Founders with different backups must not get the same ids.
Status CheckIsMeant(const SnapshotInfo& backup, const std::string& path, const Founding& founding,
                    const detail::Origin& origin) {
  if (origin.epoch > 0) {
    if (origin.backup == detail::ChecksumOf(backup) &&
        backup.position.last_index.value() < detail::FirstOfEpoch(origin.epoch))
      return Status::Ok();
    return {ErrorCode::kConflict, path + " is not the backup that the order is for"};
  }
  const std::string tag = detail::BackupInfoOf(backup).tag;
  if (founding.cluster.ends_with(tag)) return Status::Ok();
  return {ErrorCode::kInvalidArgument, "the name of a cluster that begins with " + path +
                                           " must end in " + tag +
                                           ". Give all founders the same backup"};
}

Result<detail::BackupSource> SourceOf(const ClientOptions& options) {
  const auto servers = ParseAddresses(options.servers);
  if (!servers) return servers.error().Annotate("the list of addresses for clients");
  detail::BackupSource source{
      .endpoints = *servers, .patience = options.timeout, .is_news = IsNewsOfMembers};
  source.say = [&options](const std::string& line) {
    if (options.log) options.log(Severity::kInfo, line);
  };
  if (options.shared != nullptr) {
    source.trunks = options.shared->trunks();
    for (const std::string& host : options.shared->Hosts())
      if (std::ranges::count(*servers, host) == 0) source.endpoints.push_back(host);
  }
  if (!options.tls.empty()) {
    const auto tls = detail::TlsOfClient(options);
    if (!tls) return tls.error();
    source.dial.tls = *tls;
    source.cluster = (*tls)->identity().value_or(net::Certified{}).cluster;
  }
  if (!options.cluster.empty()) source.cluster = ClusterIdOf(options.cluster);
  return source;
}

}  // namespace

Result<StateComparison> Verify(const ClientOptions& options) {
  if (IsLoopThread())
    return Status(ErrorCode::kInvalidArgument, "Verify waits, so call it on a thread of your own");
  const auto source = SourceOf(options);
  return source ? VerifyStates(*source) : source.error();
}

Result<BackupInfo> Backup(const ClientOptions& options, const std::string& path) {
  if (IsLoopThread())
    return Status(ErrorCode::kInvalidArgument, "Backup waits, so call it on a thread of your own");
  if (path.empty()) return Status(ErrorCode::kInvalidArgument, "the backup needs a file name");
  const auto source = SourceOf(options);
  if (!source) return source.error();
  const Result<SnapshotInfo> saved = SaveBackup(*source, path);
  if (!saved) return saved.error();
  return detail::BackupInfoOf(*saved);
}

Result<BackupInfo> CheckBackup(const std::string& path) {
  const auto backup = storage::detail::OpenBackupFile(path);
  if (!backup) return backup.error();
  return detail::BackupInfoOf(backup->snapshot());
}

Result<BackupInfo> CheckBackup(const std::string& path, std::unique_ptr<ServiceMachine> machine,
                               const ServiceOptions& options) {
  auto backup = storage::detail::OpenBackupFile(path);
  if (!backup) return backup.error();
  Status status = CheckLevelOfBackup(options, path, backup->snapshot(), machine.get());
  detail::ScratchCopy scratch;
  const bool is_on_disk = machine != nullptr && machine->disk_state() != nullptr;
  if (status.ok() && is_on_disk) status = scratch.MakeEmpty();
  if (!status.ok()) return status;
  status = LoadBackup(options, path, storage::detail::SourceOf(*backup), std::move(machine),
                      {.directory = scratch.path()});
  if (status.ok()) return detail::BackupInfoOf(backup->snapshot());
  return status.reason() == ErrorReason::kDiskFull ? scratch.OfOriginal(status) : status;
}

Status Restore(const ServiceOptions& options, const Founding& founding, const std::string& path,
               std::unique_ptr<ServiceMachine> machine) {
  return detail::RestoreIn({}, detail::LaunchOptions(options), founding, path, std::move(machine));
}

Status detail::RestoreIn(const Origin& origin, const LaunchOptions& options,
                         const Founding& founding, const std::string& path,
                         std::unique_ptr<ServiceMachine> machine) {
  auto backup = storage::detail::OpenBackupFile(path);
  if (!backup) return backup.error();
  if (Status meant = CheckIsMeant(backup->snapshot(), path, founding, origin); !meant.ok())
    return meant;
  const SnapshotInfo first = FirstSnapshotOf(backup->snapshot(), origin.epoch);
  if (Status s = CheckLevelOfBackup(options, path, first, machine.get()); !s.ok()) return s;
  const auto state = [&] { return storage::detail::SourceOf(*backup); };
  const bool is_on_disk = machine != nullptr && machine->disk_state() != nullptr;
  const auto load = [&](const std::string& draft, const Setup& setup) {
    const paxos::detail::NoteOwner owner{setup.cluster, setup.genesis().digest()};
    return LoadBackup(options, path, state(), std::move(machine), {draft, NoteOf(owner, first)});
  };
  const Result<Setup> setup = PrepareToFound(options, founding, origin);
  if (!setup) return setup.error();
  if (Status s = is_on_disk ? Status::Ok() : load({}, *setup); !s.ok()) return s;
  return detail::MakeDirectory(options.directory, *setup, [&](const std::string& draft) {
    if (Status s = is_on_disk ? load(draft, *setup) : Status::Ok(); !s.ok()) return s;
    if (Status s = NoteAncestor(draft, backup->snapshot()); !s.ok()) return s;
    return detail::StoreFirstState(draft, {setup->cluster, setup->self.node}, first, state(),
                                   options.storage);
  });
}

Result<SalvageInfo> Salvage(const ServiceOptions& options, const std::string& path,
                            const std::function<std::unique_ptr<ServiceMachine>()>& make_machine,
                            const SalvageOptions& salvage) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given;
  return Salvage(options, std::vector{options.directory}, path, make_machine, salvage);
}

Result<SalvageInfo> Salvage(const ServiceOptions& options, const std::vector<std::string>& sources,
                            const std::string& path,
                            const std::function<std::unique_ptr<ServiceMachine>()>& make_machine,
                            const SalvageOptions& salvage) {
  if (path.empty()) return Status(ErrorCode::kInvalidArgument, "the backup needs a file name");
  if (!make_machine) return Status(ErrorCode::kInvalidArgument, "the state machine is null");
  const auto open = [&](const std::string& directory) {
    return detail::SourceOfService(directory, options, make_machine);
  };
  return detail::SalvageNewest(path, {sources, open, salvage, "SalvageOptions::accepts_loss"});
}

std::string Describe(const SalvageInfo& info) {
  std::string text = "The backup has the state after command " + ShortText(info.backup.last_index) +
                     ".\n" + detail::DescribeChoice(info);
  for (const std::string& warning : info.warnings) text += "warning: " + warning + "\n";
  return text;
}

BackupInfo detail::BackupInfoOf(const SnapshotInfo& snapshot) {
  const CommandIndex last = snapshot.position.last_index;
  return {.last_index = last,
          .bytes = snapshot.bytes,
          .tag = std::string(kTagBegin) + std::to_string(last.value()) + "-" +
                 std::to_string(ChecksumOf(snapshot))};
}

std::uint32_t detail::ChecksumOf(const SnapshotInfo& backup) { return Crc32c(Encode(backup)); }

std::string detail::WithoutBackupTag(const std::string& cluster) {
  return EndsInBackupTag(cluster) ? cluster.substr(0, cluster.rfind(kTagBegin)) : cluster;
}

bool detail::EndsInBackupTag(const std::string& cluster) {
  const std::size_t begin = cluster.rfind(kTagBegin);
  if (begin == std::string::npos) return false;
  const std::string numbers = cluster.substr(begin + kTagBegin.size());
  return numbers.find_first_not_of("0123456789-") == std::string::npos &&
         std::ranges::count(numbers, '-') == 1;
}

}  // namespace paxos::service
