// The functions of admin.h that read what the directory of a stopped server says about itself.
#include <algorithm>
#include <chrono>
#include <mutex>
#include <utility>

#include "quorate/admin.h"
#include "service/common/names.h"
#include "service/files/setup.h"
#include "service/group/launch_options.h"
#include "service/tools/directory_facts.h"
#include "service/tools/in_sessions.h"
#include "service/tools/stored_state.h"
#include "storage/files/directory_lock.h"
#include "storage/witness.h"

namespace paxos::service {
namespace {

// After the replay, which has ended at `end`.
Status TryDatabase(ServiceMachine& machine, const LogPosition& end, std::uint32_t level) {
  DiskState& database = *machine.disk_state();
  const std::function<Result<bool>()> step = database.BeginDatabaseCheck();
  Result<bool> goes_on = step != nullptr;
  while (goes_on.value_or(false)) goes_on = step();
  if (!goes_on) return goes_on.error();
  // The migration will run once all servers have this version, and so by its rules.
  const auto now = std::chrono::floor<TimeOfDay::duration>(std::chrono::system_clock::now());
  for (const std::uint32_t each : {end.levels.machine, level})
    machine.BeforeCommand({end.last_index.next(), end.log_time, {kCoreLevel, each}, now});
  return database.failure().Annotate("at machine level " + std::to_string(level));
}

detail::StoredDisk DiskToExamine(const ServiceOptions& options, const Setup& setup) {
  std::vector<MemberInfo> known = setup.others;
  known.push_back(setup.self);
  return {.directory = options.directory,
          .identity = {setup.cluster, setup.self.node, setup.self.name},
          .genesis = setup.genesis(),
          .members = known,
          .machine_level = options.machine_level};
}

Result<DirectoryInfo> ReadDirectory(const ServiceOptions& options, const Setup& setup,
                                    StateMachine& machine, ServiceMachine* inside = nullptr,
                                    const detail::History* history = nullptr) {
  const auto lock = storage::DirectoryLock::Take(options.directory);
  if (!lock) return lock.error();
  if (inside != nullptr) {
    if (Status s = detail::OpenDatabase(*inside, options.directory); !s.ok()) return s;
  }
  const auto stored =
      ReadStoredState(DiskToExamine(options, setup), detail::Reading::kCheck, machine);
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
  auto facts = detail::ReadDirectoryFacts(options.directory, options.storage);
  facts.is_in_doubt = stored->is_in_doubt;
  facts.is_removed = stored->is_removed;
  info.verdict = VerdictOfDirectory(facts);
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

ServerVerdict VerdictOfDamage(const ServiceOptions& options, const Setup& setup,
                              const Status& damage) {
  auto facts = detail::ReadDirectoryFacts(options.directory, options.storage);
  facts.failure = damage;
  const bool is_alone =
      setup.others.empty() && storage::ReadWitnessed(options.directory).durable.empty();
  const auto lock = storage::DirectoryLock::Take(options.directory);
  NoMachine none;
  facts.can_heal =
      lock && !is_alone &&
      ReadStoredState(DiskToExamine(options, setup), detail::Reading::kAsHealing, none);
  return VerdictOfDirectory(facts);
}

// A server that replaces another may have its name. On a host, both are at the same addresses.
Result<std::vector<MemberInfo>> MovedMembers(const std::vector<MemberInfo>& members,
                                             const std::string& text, bool is_on_host) {
  const Result<MemberInfo> given = ParseServer(text);
  if (!given) return given.error();
  std::vector<MemberInfo> meant;
  std::string titles;
  for (const MemberInfo& member : members) {
    titles += (titles.empty() ? "" : ", ") + TitleOf(member);
    if (member.name != given->name && std::to_string(member.node.value()) != given->name) continue;
    meant.push_back({.node = member.node,
                     .name = member.name,
                     .peer_address = given->peer_address,
                     .client_address = given->client_address,
                     .has_moved = true});
  }
  if (meant.size() == 1 || (is_on_host && !meant.empty())) return meant;
  return Status(meant.empty() ? ErrorCode::kNotFound : ErrorCode::kInvalidArgument,
                "\"" + given->name + "\" must be the name or the id of exactly one of " + titles);
}

}  // namespace

Result<DirectoryInfo> Examine(const ServiceOptions& given,
                              std::unique_ptr<ServiceMachine> machine) {
  const ServiceOptions options = detail::WithLevelOf(given, machine.get());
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
  auto info = detail::InSessions(options, std::move(machine), read, log);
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
  return Status(ErrorCode::kDamaged,
                Describe(VerdictOfDamage(options, *setup, info.error())) +
                    ". A server is replaced by Join, and a backup restored by Restore");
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
  return text + "verdict: " + Describe(info.verdict) + "\n";
}

// Only the log knows the servers that have joined after this one.
Result<Setup> detail::WithMoves(const LaunchOptions& options, Setup setup) {
  if (options.moved.empty()) return setup;
  NoMachine none;
  Result<DirectoryInfo> info = ReadDirectory(options, setup, none);
  if (!info) return info.error();
  if (std::ranges::count(info->members, setup.self.node, &MemberInfo::node) == 0)
    info->members.push_back(setup.self);
  for (const std::string& text : options.moved) {
    const auto moved = MovedMembers(info->members, text, options.hosted != nullptr);
    if (!moved && moved.error().code() == ErrorCode::kNotFound) {  // the members may have changed
      if (options.log)
        options.log(Severity::kWarning,
                    "an entry of ServiceOptions::moved is left out: " + moved.error().message());
      continue;
    }
    if (!moved) return moved.error().Annotate("ServiceOptions::moved");
    for (MemberInfo member : *moved) {
      std::erase_if(setup.others,
                    [&](const MemberInfo& other) { return other.node == member.node; });
      if (member.node != setup.self.node) {
        setup.others.push_back(member);
        continue;
      }
      member.role = setup.self.role;  // a joiner has yet to ask for its place
      member.replaces = setup.self.replaces;
      setup.self = member;
    }
  }
  return setup;
}

}  // namespace paxos::service
