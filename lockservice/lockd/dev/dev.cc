// `lockd dev`: starts the servers of a cluster on this machine, and keeps them running.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "cli/version.h"
#include "lockservice/lockd/dev/folder.h"
#include "lockservice/lockd/dev/ports.h"
#include "lockservice/lockd/dev/server_process.h"
#include "lockservice/lockd/dev/welcome.h"
#include "lockservice/lockd/lockd.h"
#include "service/program/program.h"

namespace lockservice::dev {
namespace {

using Clock = std::chrono::steady_clock;

// Long enough to see the cluster work without the server.
constexpr std::chrono::seconds kRestartAfter{3};
constexpr std::chrono::seconds kStopMax{5};
constexpr std::chrono::seconds kSlowStart{15};

void TellUser(const std::string& text) {
  std::puts(text.c_str());
  std::fflush(stdout);
}

// Blocks the signals that end `lockd dev`, so that they wait until it looks.
class StopSignals {
 public:
  StopSignals() {
    sigemptyset(&set_);
    for (const int signal : {SIGINT, SIGTERM, SIGCHLD}) sigaddset(&set_, signal);
    if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN) sigaddset(&set_, SIGHUP);  // not under nohup
    std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, nobody learns how a child ended
    std::signal(SIGPIPE, SIG_IGN);
    sigprocmask(SIG_BLOCK, &set_, nullptr);
  }

  // Returns sooner if a child ends. True: somebody wants the end.
  [[nodiscard]] bool Wait(std::chrono::milliseconds at_most) const {
    const timespec time{at_most.count() / 1000, at_most.count() % 1000 * 1'000'000};
    const int signal = sigtimedwait(&set_, nullptr, &time);
    return signal > 0 && signal != SIGCHLD;
  }

 private:
  sigset_t set_{};
};

class Supervisor {
 public:
  Supervisor(const StopSignals& signals, const Folder& folder, const std::vector<Place>& places)
      : signals_(signals), folder_(folder) {
    for (const Place& place : places) servers_.emplace_back(program_, folder, place);
  }

  ExitCode Run() {
    std::optional<ExitCode> end = StartAll();
    if (!end) end = AwaitService();
    if (!end) TellUser(Welcome(program_, folder_, servers_));
    const ExitCode code = end ? *end : KeepRunning();
    StopAll();
    return code;
  }

 private:
  // These two return how the program ends, if it does.
  std::optional<ExitCode> StartAll() {
    for (ServerProcess& server : servers_) {
      const paxos::Status started = server.Start();
      if (started.ok()) continue;
      Complain(started);
      return ExitCode::kSystem;
    }
    return std::nullopt;
  }

  std::optional<ExitCode> AwaitService() {
    const auto is_ready = [](const ServerProcess& each) { return IsReady(each.place().http); };
    Clock::time_point remark_at = Clock::now() + kSlowStart;
    do {
      if (signals_.Wait(std::chrono::milliseconds{50})) return ExitCode::kOk;
      for (ServerProcess& server : servers_) {
        if (const auto death = server.Reap()) return FailToStart(server, *death);
      }
      if (Clock::now() < remark_at) continue;
      TellUser("The servers are not ready yet. Their logs are in " + folder_.path().string() + ".");
      remark_at = Clock::time_point::max();
    } while (!std::ranges::all_of(servers_, is_ready));
    return std::nullopt;
  }

  [[nodiscard]] ExitCode FailToStart(const ServerProcess& server, const Death& death) const {
    ErrorLines().Write("lockd: " + server.Describe(death));
    if (death.is_final())
      ErrorLines().Write("lockd: to begin anew, remove " + folder_.path().string());
    return death.exit_code == 0 ? ExitCode::kSystem : static_cast<ExitCode>(death.exit_code);
  }

  ExitCode KeepRunning() {
    while (!signals_.Wait(std::chrono::milliseconds{250})) {
      for (ServerProcess& server : servers_) {
        if (const auto death = server.Reap()) OnDeath(server, *death);
        RestartIfDue(server);
      }
      if (restarts_.empty() && !IsAnyRunning()) {
        ErrorLines().Write("lockd: no server is left");
        return ExitCode::kUnreachable;
      }
    }
    return ExitCode::kOk;
  }

  void OnDeath(const ServerProcess& server, const Death& death) {
    const std::string what = server.Describe(death) + (death.exit_code == 0 ? " " : "\n");
    if (death.is_final()) return TellUser(what + "It stays down, since a restart would not help.");
    TellUser(what + "It starts again in " + std::to_string(kRestartAfter.count()) + " s.");
    restarts_[server.place().name] = Clock::now() + kRestartAfter;
  }

  void RestartIfDue(ServerProcess& server) {
    const auto restart = restarts_.find(server.place().name);
    if (restart == restarts_.end() || Clock::now() < restart->second) return;
    if (const paxos::Status started = server.Start(); !started.ok()) {
      Complain(started);
      restart->second = Clock::now() + kRestartAfter;
      return;
    }
    restarts_.erase(restart);
    TellUser(server.place().name + " runs again, with pid " + std::to_string(server.pid()) + ".");
  }

  // Those that take too long are killed by their destructors, and at a second Ctrl-C at once.
  void StopAll() {
    for (const ServerProcess& server : servers_) server.AskToStop();
    const Clock::time_point limit = Clock::now() + kStopMax;
    while (IsAnyRunning() && Clock::now() < limit) {
      if (signals_.Wait(std::chrono::milliseconds{50})) return;
      for (ServerProcess& server : servers_) server.Reap();
    }
  }

  [[nodiscard]] bool IsAnyRunning() const {
    return std::ranges::any_of(servers_, &ServerProcess::is_running);
  }

  const StopSignals& signals_;
  const Folder& folder_;
  const std::filesystem::path program_ = std::filesystem::read_symlink("/proc/self/exe");
  std::list<ServerProcess> servers_;
  std::map<std::string, Clock::time_point> restarts_;
};

}  // namespace
}  // namespace lockservice::dev

namespace lockservice {

ExitCode Dev(const DevFlags& flags) {
  // First of all, so that a Ctrl-C leaves no folder half made.
  const dev::StopSignals signals;
  dev::Folder folder;
  if (const paxos::Status opened = folder.Open(flags.directory, flags.servers); !opened.ok())
    return Complain(opened);
  dev::Ports ports;
  const auto places = ports.Choose(flags, folder.names());
  if (!places.has_value()) {
    Complain(places.error());
    return ExitCode::kSystem;
  }
  if (const paxos::Status prepared = folder.Prepare(*places); !prepared.ok())
    return Complain(prepared);
  if (const char* warning = paxos::cli::UnoptimizedWarning())
    dev::TellUser(std::string("Note: ") + warning + ".");
  for (const std::string& note : ports.notes()) dev::TellUser(note);
  return dev::Supervisor(signals, folder, *places).Run();
}

}  // namespace lockservice
