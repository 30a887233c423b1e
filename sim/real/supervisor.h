// The service manager of all machines. It starts each server and client, starts it again when it
// has ended, and fails the run if a process ends without a cause (tag ENDED), or finds damage
// that nobody has done (DAMAGED). No lone service may lead before all founders have begun (N1).
//
// A replica may end for these causes:
//  - Its disk is full or fails, or descriptors run out, until it has had no fault for 10 s. Later,
//    only an error from LevelDB's background excuses it. It must start again by itself, and its
//    peers must not refuse it [N1].
//  - It has lost a part of its last record, a random block, or its disk, and so perhaps a promise.
//    The operator then follows the runbook. An old block of a log or a snapshot excuses nothing.
//  - It runs the former version after as many servers have run the new one as a group has voters,
//    and the level is not held [U3].
#pragma once

#include "sim/real/deployment.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class Supervisor {
 public:
  // Adds the servers and clients to `world`.
  Supervisor(World& world, const Deployment& deployment);

  // Looks at what has ended, and starts what is due.
  void Tend();
  // Sends SIGTERM.
  static void Stop(Server& server);
  // Sends SIGKILL.
  void Kill(Unit& unit);
  void PowerOff(Server& server, os::Unsynced unsynced, std::uint64_t choice);
  // Kills it, and empties its disk.
  void ReplaceDisk(Server& server);

 private:
  void OnLine(const os::Process& process);
  void OnEnded(Server& server, const os::Process& process);
  static bool IsDue(const Unit& unit);
  static void Start(Unit& unit, std::function<int()> main);

  World& world_;
  const Deployment& deployment_;
  Random random_;
};

// For the `main` of a process: says what has failed, and gives the exit code 0 or 1.
int ExitCodeOf(const Status& status);
// Whether a fault of its disk explains that a replica of this server ends for this reason.
bool MayEndFor(const Server& server, std::string_view reason);
// [U3] Whether a replica of this server may end since it runs the former version. The operator then
// upgrades it again. Any other end after an upgrade is noted as a difference of the versions.
bool WentBackTooLate(World& world, Server& server, std::string_view reason);
// Fails the run, unless the process has ended by itself and not for a bug.
bool CheckNoCrash(World& world, const os::Process& process);

}  // namespace paxos::sim::real
