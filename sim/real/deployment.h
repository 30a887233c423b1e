// The programs of a run: what its servers, its clients and its operator execute. The director knows
// them only through this interface.
//
// A deployment is in the shared heap. Its constant functions run in simulated processes, any of
// which may be killed at any time, and change shared objects only under an os::InKernel.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "paxos/verdict.h"
#include "quorate/result.h"
#include "sim/judges/history.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class Supervisor;

// A command of the operator. Each attempt is a process of its own.
struct Command {
  std::string text{};
  std::function<Status()> run{};
  // Otherwise it is repeated until it succeeds, which it must once the faults have ended.
  bool may_fail = false;
  // A second operator begins these at the same moment. The next command waits for both.
  std::vector<Command> beside{};
  // Its first attempt is killed, if it takes so long.
  std::optional<Duration> is_killed_after{};
  // In the director, once it has succeeded.
  std::function<void(Supervisor& supervisor)> then{};
};

// A client's connection to one server.
struct Visit {
  std::function<Result<ServerVerdict>()> ask{};
  ClusterId cluster{};
  // The folders of the server's certificate and of its authority. Empty without TLS.
  std::string certificate{};
  std::string authority{};
};

class Deployment {
 public:
  virtual ~Deployment() = default;

  // ---- in the director
  [[nodiscard]] virtual std::size_t servers() const = 0;
  [[nodiscard]] virtual std::size_t groups() const = 0;
  // For the classes kMembers, kHandover and kSnapshots.
  virtual std::vector<Command> CommandsOf(const Fault& fault) = 0;
  // What the lock judges have read.
  [[nodiscard]] virtual History history() const { return {}; }

  // Whether a server may take part in a new instance with the disk that it had in the old one.
  [[nodiscard]] virtual bool CanKeepSurvivor() const { return false; }
  // How long a client may take to give up a cluster that is gone, beyond a quick error.
  [[nodiscard]] virtual Duration TimeToNotice() const { return {}; }
  // Whether each subscriber has got an event after that time.
  [[nodiscard]] virtual bool HaveAllHeardSince(Time /*time*/) const { return true; }

  // ---- in processes of their own
  // Makes certificates and the like in `../etc`, before any server starts.
  virtual Status Prepare() const = 0;
  // The `main` of a server. It ends with 0 after SIGTERM.
  [[nodiscard]] virtual int Serve(Server& server) const = 0;
  // Makes the groups, if the servers do not.
  virtual Status Found() const { return Status::Ok(); }
  // Asks each group until World::is_closing.
  virtual Status RunClient(std::size_t client) const = 0;
  // Ok if every voter of every group is ready, and warns of nothing.
  virtual Status CheckReady() const = 0;
  // A new client, which that server has answered.
  virtual Result<Visit> VisitServer(const Server& server) const = 0;
  // The runbook's steps for a damaged server that does not get ready.
  virtual Status Repair(Server& server) const {
    if (!server.was_replaced) server.wants_new_disk = true;
    return Status::Ok();
  }
  // [U3] Of all groups.
  virtual Status HoldLevel() const { return Status::Ok(); }
  virtual Status ReleaseLevel() const { return Status::Ok(); }
  // Has the servers compare their states. A difference is told to World::Fail.
  virtual Status Verify() const = 0;
  // Judges what the clients were told, once all else has ended.
  virtual void Judge() const = 0;
  // For two versions that differ. Ok unless what clients were told contradicts itself [U3].
  virtual Status FindContradiction() const { return Status::Ok(); }

  // ---- for disasters, likewise, and in this order
  virtual Status BackUpAll(const std::string& folder) const = 0;
  // While all servers are off: puts the files that are to be restored into Disaster::folder.
  virtual Status Rescue(const Disaster& disaster) const = 0;
  // As Prepare and Found, for the next instance. In between, it becomes World::instance().
  virtual Status PrepareAgain(const Disaster& /*disaster*/) const { return Status::Ok(); }
  virtual Status FoundAgain(const Disaster& /*disaster*/) const { return Status::Ok(); }
};

}  // namespace paxos::sim::real
