#include "net/service/admin.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "net/service/admin/download.h"
#include "net/service/admin/stored_state.h"
#include "net/service/admin/verify.h"
#include "net/service/future.h"
#include "net/service/parts/admission.h"
#include "net/service/parts/names.h"
#include "net/service/parts/protocol.h"
#include "net/service/parts/server.h"
#include "net/service/parts/setup.h"
#include "net/service/parts/watched_machine.h"
#include "net/tls/tls.h"
#include "paxos/codec/crc32c.h"
#include "paxos/snapshots/notes.h"
#include "storage/files/directory_lock.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::service {
namespace {

constexpr std::string_view kTagBegin = "+backup-";

BackupInfo InfoOf(const SnapshotInfo& snapshot) {
  const CommandIndex last = snapshot.position.last_index;
  return {.last_index = last,
          .bytes = snapshot.bytes,
          .tag = std::string(kTagBegin) + std::to_string(last.value()) + "-" +
                 std::to_string(Crc32c(Encode(snapshot)))};
}

bool IsNewsOfMembers(std::string_view bytes) {
  const Result<SessionResponse> response = Decode<SessionResponse>(bytes);
  return response && std::holds_alternative<QuestionAnswered>(response->answer);
}

void LogNothing(Severity /*severity*/, const std::string& /*line*/) {}

// Gives `use` the machine inside its sessions, as a server has it.
template <class Use>
auto InSessions(const ServiceOptions& options, std::unique_ptr<ServiceMachine> machine, Use use,
                const Log& log = LogNothing)
    -> decltype(use(std::declval<SessionTable&>(), std::declval<WatchedMachine&>())) {
  if (machine == nullptr) return Status(ErrorCode::kInvalidArgument, "the state machine is null");
  if (Status valid = options.tuning.sessions.Validate(); !valid.ok()) return valid;
  WatchedMachine watched(std::move(machine), log);
  SessionTable sessions(options.tuning.sessions, watched);
  try {
    return use(sessions, watched);
  } catch (...) {
    return detail::StatusOfException();
  }
}

// After the replay, which has ended at `end`.
Status TryDatabase(ServiceMachine& machine, const LogPosition& end, std::uint32_t level) {
  DiskState& database = *machine.disk_state();
  const std::function<Result<bool>()> step = database.BeginDatabaseCheck();
  Result<bool> goes_on = step != nullptr;
  while (goes_on.value_or(false)) goes_on = step();
  if (!goes_on) return goes_on.error();
  machine.BeforeCommand({end.last_index.next(), end.log_time, {end.levels.core, level}});
  return database.failure().Annotate("at machine level " + std::to_string(level));
}

Result<DirectoryInfo> ReadDirectory(const ServiceOptions& options, const Setup& setup,
                                    StateMachine& machine, ServiceMachine* inside = nullptr,
                                    const detail::History* history = nullptr) {
  const auto lock = storage::DirectoryLock::Take(options.directory);
  if (!lock) return lock.error();
  if (inside != nullptr) {
    if (Status s = detail::OpenDatabase(*inside, options.directory); !s.ok()) return s;
  }
  std::vector<MemberInfo> known = setup.others;
  known.push_back(setup.self);
  const detail::StoredDisk disk{.directory = options.directory,
                                .identity = {setup.cluster, setup.self.node, setup.self.name},
                                .genesis = setup.genesis(),
                                .members = known,
                                .machine_level = options.machine_level};
  const auto stored = ReadStoredState(disk, detail::Reading::kCheck, machine);
  if (!stored) return stored.error();
  if (history != nullptr) {
    const Status whole = history->CheckNothingIsMissing(stored->end.position.last_index);
    if (!whole.ok()) return whole;
  }
  const DiskState* const database = inside != nullptr ? inside->disk_state() : nullptr;
  const bool migrates = database != nullptr && database->MigratedLevel() < options.machine_level;
  if (database != nullptr) {
    const Status tried = TryDatabase(*inside, stored->end.position, options.machine_level);
    if (!tried.ok()) return tried;
  }
  DirectoryInfo info{.self = setup.self,
                     .members = stored->members->members,
                     .snapshot = stored->snapshot.mark,
                     .chosen = stored->chosen,
                     .log_bytes = stored->log_bytes,
                     .is_removed = stored->is_removed,
                     .tried_level = migrates ? options.machine_level : 0};
  if (stored->is_in_doubt) {
    info.warnings.emplace_back(
        "the log ended in a bad record, so the server needs all others once before it votes");
  }
  return info;
}

// For reading a log without its state.
struct NoMachine final : StateMachine {
  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {};
  }
  [[nodiscard]] std::string Snapshot() const override { return {}; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
  // Reading it checks it.
  Status RestoreFrom(StateSource& snapshot) override {
    constexpr std::size_t kPartBytes = 1024 * 1024;
    while (snapshot.remaining() > 0) {
      if (const auto part = snapshot.Read(kPartBytes); !part) return part.error();
    }
    return Status::Ok();
  }
};

// The first start would load it too, but a backup that cannot be read is to show here.
Status LoadDatabase(const std::string& directory, const Setup& setup, const SnapshotInfo& first,
                    StateSource state, SessionTable& sessions, ServiceMachine& inside) {
  if (Status opened = detail::OpenDatabase(inside, directory); !opened.ok()) return opened;
  DiskState& database = *sessions.disk_state();
  const std::unique_ptr<LoadedState> loaded = database.PrepareLoad();
  Status status = loaded->Load(state);
  const paxos::detail::NoteOwner owner{setup.cluster, setup.genesis().digest()};
  if (status.ok()) status = loaded->Commit(NoteOf(owner, first));
  return status.ok() ? database.SwitchTo(*loaded) : status;
}

// The log begins behind slot 1, for which the state stands, and has ballots of its own.
SnapshotInfo FirstSnapshotOf(const SnapshotInfo& backup) {
  SnapshotInfo first{.mark = Slot{1},
                     .position = backup.position,
                     .bytes = backup.bytes,
                     .checksum = backup.checksum};
  first.position.last_first_ballot = {};
  first.position.levels.core = kSnapshotLevel;
  return first;
}

ServiceOptions WithLevelOf(ServiceOptions options, const ServiceMachine* machine) {
  if (machine != nullptr) options.machine_level = detail::LevelOf(options, *machine);
  return options;
}

// A server that replaces another may have its name.
Result<MemberInfo> MovedMember(const std::vector<MemberInfo>& members, const std::string& text) {
  const Result<MemberInfo> given = ParseServer(text);
  if (!given) return given.error();
  const auto is_meant = [&](const MemberInfo& member) {
    return member.name == given->name || std::to_string(member.node.value()) == given->name;
  };
  if (const auto meant = std::ranges::count_if(members, is_meant); meant != 1) {
    std::string titles;
    for (const MemberInfo& member : members)
      titles += (titles.empty() ? "" : ", ") + TitleOf(member);
    return Status(meant == 0 ? ErrorCode::kNotFound : ErrorCode::kInvalidArgument,
                  "\"" + given->name + "\" must be the name or the id of exactly one of " + titles);
  }
  const MemberInfo& member = *std::ranges::find_if(members, is_meant);
  return MemberInfo{.node = member.node,
                    .name = member.name,
                    .peer_address = given->peer_address,
                    .client_address = given->client_address,
                    .has_moved = true};
}

Result<detail::BackupSource> SourceOf(const ClientOptions& options) {
  const auto servers = ParseAddresses(options.servers);
  if (!servers) return servers.error().Annotate("the list of addresses for clients");
  detail::BackupSource source{
      .endpoints = *servers, .patience = options.timeout, .is_news = IsNewsOfMembers};
  source.say = [&options](const std::string& line) {
    if (options.log) options.log(Severity::kInfo, line);
  };
  if (!options.tls.empty()) {
    const auto tls = net::Tls::Load(options.tls);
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
  return InfoOf(*saved);
}

Result<BackupInfo> CheckBackup(const std::string& path) {
  const auto backup = storage::detail::OpenBackupFile(path);
  if (!backup) return backup.error();
  return InfoOf(backup->snapshot());
}

Status Restore(const ServiceOptions& options, const Founding& founding, const std::string& path,
               std::unique_ptr<ServiceMachine> machine) {
  auto backup = storage::detail::OpenBackupFile(path);
  if (!backup) return backup.error();
  const std::string tag = InfoOf(backup->snapshot()).tag;
  if (!founding.cluster.ends_with(tag)) {
    return {ErrorCode::kInvalidArgument, "the name of a cluster that begins with " + path +
                                             " must end in " + tag +
                                             ". Give all founders the same backup"};
  }
  const SnapshotInfo first = FirstSnapshotOf(backup->snapshot());
  if (first.position.levels.machine > WithLevelOf(options, machine.get()).machine_level) {
    return {ErrorCode::kForeign, path + " needs a program with machine_level " +
                                     std::to_string(first.position.levels.machine)};
  }
  const auto state = [&] { return storage::detail::SourceOf(*backup); };
  const std::string unreadable = "the state machine cannot read " + path;
  return InSessions(options, std::move(machine), [&](SessionTable& table, ServiceMachine& inside) {
    const bool is_on_disk = table.disk_state() != nullptr;
    if (StateSource source = state(); !is_on_disk) {
      if (Status s = table.RestoreFrom(source); !s.ok()) return s.Annotate(unreadable);
    }
    const Result<Setup> setup = detail::PrepareToFound(options, founding);
    if (!setup) return setup.error();
    const std::string& directory = options.directory;
    return detail::MakeDirectory(directory, *setup, [&](const storage::Identity& identity) {
      if (is_on_disk) {
        const Status loaded = LoadDatabase(directory, *setup, first, state(), table, inside);
        if (!loaded.ok())
          return loaded.Annotate(unreadable + ". Remove " + directory + " before you try again");
      }
      return detail::StoreFirstState(directory, identity, first, state(), options.storage);
    });
  });
}

Result<DirectoryInfo> Examine(const ServiceOptions& given,
                              std::unique_ptr<ServiceMachine> machine) {
  const ServiceOptions options = WithLevelOf(given, machine.get());
  const bool is_on_disk = machine != nullptr && machine->disk_state() != nullptr;
  const Result<Setup> setup = ReadSetup(options.directory);
  if (!setup) return setup.error();
  std::vector<std::string> warnings;
  std::mutex logging;  // the watch for hangs has a thread
  const Log log = [&](Severity severity, const std::string& line) {
    const std::lock_guard lock(logging);
    if (severity != Severity::kInfo) warnings.push_back(line);
  };
  detail::History history(options.directory, log);
  const auto read = [&](SessionTable& table, WatchedMachine& inside) {
    const Status same = inside.Follow(history);
    return same.ok() ? ReadDirectory(options, *setup, table, &inside, &history) : same;
  };
  auto info = InSessions(options, std::move(machine), read, log);
  history.EndReplay();
  if (info) info->warnings.insert(info->warnings.end(), warnings.begin(), warnings.end());
  if (info || info.error().code() != ErrorCode::kDamaged) return info;
  if (NoMachine none; ReadDirectory(options, *setup, none)) {
    if (is_on_disk) {
      return Status(ErrorCode::kDamaged, "the database cannot be used, though the log is whole: " +
                                             info.error().message() +
                                             ". A start replaces a damaged SQLite database");
    }
    return Status(ErrorCode::kForeign,
                  "the directory is whole, so keep it, but this program cannot read its state: " +
                      info.error().message());
  }
  return Status(ErrorCode::kDamaged, info.error().message() +
                                         ". If a majority of the servers is well, replace this one "
                                         "by Join. Otherwise Restore a backup");
}

std::string Describe(const DirectoryInfo& info) {
  std::string text = "the directory of " + TitleOf(info.self) + " is whole" +
                     (info.is_removed ? ", but the cluster has removed this server" : "") +
                     "\nchosen up to slot " + ShortText(info.chosen) + ", snapshot at slot " +
                     ShortText(info.snapshot) + ", " + std::to_string(info.log_bytes) +
                     " bytes of log\n";
  for (const MemberInfo& member : info.members)
    text += TitleOf(member) + ": " + member.peer_address + "," + member.client_address + "\n";
  if (info.tried_level > 0) {
    text += "the migration to machine level " + std::to_string(info.tried_level) +
            " works on this data, and was not committed\n";
  }
  for (const std::string& warning : info.warnings) text += "warning: " + warning + "\n";
  return text;
}

bool detail::EndsInBackupTag(const std::string& cluster) {
  const std::size_t begin = cluster.rfind(kTagBegin);
  if (begin == std::string::npos) return false;
  const std::string numbers = cluster.substr(begin + kTagBegin.size());
  return numbers.find_first_not_of("0123456789-") == std::string::npos &&
         std::ranges::count(numbers, '-') == 1;
}

// Only the log knows the servers that have joined after this one.
Result<Setup> detail::WithMoves(const ServiceOptions& options, Setup setup) {
  if (options.moved.empty()) return setup;
  NoMachine none;
  Result<DirectoryInfo> info = ReadDirectory(options, setup, none);
  if (!info) return info.error();
  if (std::ranges::count(info->members, setup.self.node, &MemberInfo::node) == 0)
    info->members.push_back(setup.self);
  for (const std::string& text : options.moved) {
    const Result<MemberInfo> moved = MovedMember(info->members, text);
    if (!moved && moved.error().code() == ErrorCode::kNotFound) {  // the members may have changed
      if (options.log)
        options.log(Severity::kWarning,
                    "an entry of ServiceOptions::moved is left out: " + moved.error().message());
      continue;
    }
    if (!moved) return moved.error().Annotate("ServiceOptions::moved");
    std::erase_if(setup.others, [&](const MemberInfo& other) { return other.node == moved->node; });
    (moved->node == setup.self.node ? setup.self : setup.others.emplace_back()) = *moved;
  }
  return setup;
}

}  // namespace paxos::service
