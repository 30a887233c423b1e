#include "sim/real/supervisor.h"

#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "service/program/exit_code.h"
#include "sim/real/os/guard.h"

namespace paxos::sim::real {
namespace {

constexpr int kFailedStartsMax = 2;

std::string WordsOnEnd(const os::Process& process) {
  return process.name + " has " + os::HowItEnded(*process.status) + ": " + process.last_line;
}

}  // namespace

int ExitCodeOf(const Status& status) {
  if (!status.ok()) World::Say(status.ToString());
  return status.ok() ? 0 : 1;
}

bool MayEndFor(const Server& server, std::string_view reason) {
  const auto says = [reason](std::string_view words) {
    return reason.find(words) != std::string_view::npos;
  };
  // A disk that fails keeps all that it has confirmed, so nobody may take it for an old copy.
  if (!server.had_disk_trouble || says("[N1]")) return false;
  // LevelDB tells of a failure in its background only at the next write, which may come much later.
  const auto is_quoted = [&](int error) { return says(std::generic_category().message(error)); };
  return server.may_end ||
         (says("write batch") && std::ranges::any_of(std::array{EIO, ENOSPC, EMFILE}, is_quoted));
}

bool WentBackTooLate(World& world, Server& server, std::string_view reason) {
  if (!world.has_two_versions) return false;
  const bool is_former = server.runs == detail::ProgramVersion::kFormer;
  if (is_former && world.MayRefuseFormer()) {
    world.Hit(RealMark::kFormerRefused);
    server.was_refused = server.installed == detail::ProgramVersion::kFormer;
    return true;
  }
  if (server.has_run_new) {
    world.NoteDifference(server.name() + " does not serve with the " +
                         (is_former ? "former" : "new") + " version: " + std::string(reason));
  }
  return false;
}

bool CheckNoCrash(World& world, const os::Process& process) {
  const int code = WIFEXITED(*process.status) ? WEXITSTATUS(*process.status) : -1;
  const bool has_crashed =
      code < 0 || code == os::kUnreplacedCall || code == static_cast<int>(cli::ExitCode::kBug);
  if (has_crashed)
    world.Fail(code == os::kUnreplacedCall ? "UNREPLACED" : "CRASH", WordsOnEnd(process));
  return !has_crashed;
}

Supervisor::Supervisor(World& world, const Deployment& deployment)
    : world_(world), deployment_(deployment), random_(world.plan.chance.Of(Subject::kProgram)) {
  for (std::size_t i = 0; i < deployment.servers(); ++i) {
    Server& server = world.servers.emplace_back();
    server.machine = &os::kernel().AddMachine(std::string(1, static_cast<char>('a' + i)));
    server.starts_at = Time{DurationBetween(random_, {}, milliseconds{500})};
  }
  world.servers.back().is_read_replica = world.has_read_replica;
  world.groups.resize(deployment.groups());
  for (std::size_t i = 0, count = random_.Chance(1, 2) ? 3 : 2; i < count; ++i) {
    ClientUnit& client = world.clients.emplace_back();
    client.machine = &os::kernel().AddMachine("client" + std::to_string(i));
    client.waits_since.resize(deployment.groups());
  }
  os::kernel().on_said = [this](const os::Process& process) { OnLine(process); };
  os::kernel().on_child_ended = [&world](const os::Process& child) { CheckNoCrash(world, child); };
}

// All kinds of servers log these words. One that lacks a sync heals from its peers, so only its log
// tells.
void Supervisor::OnLine(const os::Process& process) {
  if (process.last_line.contains("is restored from the replica on host"))
    world_.Hit(RealMark::kSalvagedOnHost);
  const auto server = std::ranges::find(world_.servers, process.machine, &Server::machine);
  if (server == world_.servers.end()) return;
  if (process.last_line.find("leading in ballot") != std::string::npos) {
    ++world_.counts.leads;
    world_.last_leader = &*server;
    const auto is_missing = [](const Server& each) {
      return !each.has_begun && !each.is_read_replica;
    };
    if (world_.has_lone_services && std::ranges::any_of(world_.servers, is_missing))
      world_.Fail("N1", server->name() + " leads before all founders have begun");
  }
  if (process.last_line.contains("the state was not saved")) server->has_given_up_saving = true;
  if (process.last_line.find("the disk is damaged") != std::string::npos &&
      !server->may_find_damage)
    world_.Fail("DAMAGED", "although its disk has kept all that was synced, " + server->name() +
                               " says: " + process.last_line);
}

void Supervisor::Tend() {
  for (Server& server : world_.servers) {
    if (server.process != nullptr && server.process->status)
      OnEnded(server, *std::exchange(server.process, nullptr));
    if (std::exchange(server.wants_new_disk, false)) ReplaceDisk(server);
    if (!IsDue(server)) continue;
    server.is_stopping = server.is_ready = server.was_refused = false;
    server.runs = server.installed;
    server.applied = {};
    server.has_given_up_saving = false;
    server.has_run_new = server.has_run_new || server.runs == detail::ProgramVersion::kNew;
    server.may_end = server.had_disk_trouble = server.disk_troubles > 0;
    Start(server, [this, &server] { return deployment_.Serve(server); });
  }
  for (std::size_t i = 0; i < world_.clients.size(); ++i) {
    ClientUnit& client = world_.clients[i];
    if (client.process != nullptr && client.process->status) {
      const os::Process& ended = *std::exchange(client.process, nullptr);
      if (CheckNoCrash(world_, ended) && ended.status != 0) world_.Fail("ENDED", WordsOnEnd(ended));
    }
    if (!IsDue(client) || !world_.is_founded || world_.is_closing) continue;
    std::ranges::fill(client.waits_since, Waits{});
    Start(client, [this, i] { return ExitCodeOf(deployment_.RunClient(i)); });
  }
}

bool Supervisor::IsDue(const Unit& unit) {
  return unit.process == nullptr && unit.holds == 0 && unit.freezes == 0 &&
         World::now() >= unit.starts_at;
}

void Supervisor::Start(Unit& unit, std::function<int()> main) {
  World::Say(unit.name() + " starts");
  unit.machine->is_on = true;
  unit.process = &os::kernel().processes.Start(*unit.machine, unit.name(), std::move(main));
}

void Supervisor::OnEnded(Server& server, const os::Process& process) {
  World::Say(server.name() + " has " + os::HowItEnded(*process.status));
  server.is_ready = false;
  // SIGTERM also ends a process that has no handler yet.
  const int status = *process.status;
  if (status == 0 && !server.had_disk_trouble && !server.has_given_up_saving)
    server.saved = std::max(server.saved, server.applied);
  if (server.is_stopping && (status == 0 || status == SIGTERM)) return;
  if (!CheckNoCrash(world_, process)) return;
  server.starts_at = World::now() + DurationBetween(random_, milliseconds{100}, seconds{2});
  if (server.is_damaged) {
    if (++server.failed_starts >= kFailedStartsMax && server.disk != Server::Disk::kNew &&
        !world_.has_sole_voter)
      ReplaceDisk(server);
  } else if (server.is_read_replica && server.disk == Server::Disk::kFirst) {
    World::Say(server.name() + " will try again to join");
  } else if (MayEndFor(server, process.last_line)) {
    world_.Hit(RealMark::kEndedByDisk);
  } else if (!WentBackTooLate(world_, server, process.last_line)) {
    world_.Fail("ENDED", "although its disk is whole, " + WordsOnEnd(process));
  }
}

void Supervisor::Stop(Server& server) {
  server.is_stopping = true;
  if (server.process != nullptr) os::kernel().processes.Signal(*server.process, SIGTERM);
}

// A process that has ended by itself is left for Tend to judge.
void Supervisor::Kill(Unit& unit) {
  if (unit.process == nullptr || unit.process->status) return;
  os::kernel().processes.Signal(*std::exchange(unit.process, nullptr), SIGKILL);
  ++world_.counts.crashes;
}

void Supervisor::PowerOff(Server& server, os::Unsynced unsynced, std::uint64_t choice) {
  server.machine->is_on = false;
  Kill(server);
  if (!os::kernel().PowerOff(*server.machine, unsynced, Random(choice))) return;
  server.may_be_in_doubt = true;
  world_.Hit(RealMark::kTornWrite);
}

void Supervisor::ReplaceDisk(Server& server) {
  World::Say(server.name() + " gets an empty disk");
  PowerOff(server, os::Unsynced::kLost, 0);
  server.machine->disk->Erase();
  server.disk = Server::Disk::kNew;
  ++server.new_disks;
  server.saved = {};
  server.was_replaced = true;
  server.failed_starts = 0;
  world_.Hit(RealMark::kDiskReplaced);
}

}  // namespace paxos::sim::real
