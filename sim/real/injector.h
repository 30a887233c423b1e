// Begins and ends the faults of processes, networks and disks. It goes by a time of its own, which
// the director can hold still.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "sim/real/supervisor.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class Injector {
 public:
  Injector(World& world, Supervisor& supervisor) : world_(world), supervisor_(supervisor) {}

  [[nodiscard]] Time now() const { return now_; }
  // Lets so much of its time pass, and ends the faults that are due.
  void Advance(Duration span);
  // Nothing happens for the classes that are the director's own.
  void Begin(const Fault& fault);
  // Stops or crashes a server for a change of its version.
  void Restart(Server& server, const detail::VersionChange& change);
  // Crashes the servers that were stopped amid a call for that, and follows the leaders.
  void Tend();
  void EndAll();
  [[nodiscard]] bool IsIdle() const { return ends_.empty(); }

 private:
  // Whether a server can still vote under a fault, if only slowly.
  enum class Harm : std::uint8_t { kHampers, kPutsOut };

  void After(Duration span, std::function<void()> end);
  void Impair(Server& server, Duration span, Harm harm, std::function<void()> end);
  void TroubleDisk(Server& server, Duration span, std::function<void()> end);

  void Crash(Server& server, const Fault& fault);
  // `how`: 0 stops it, 1 to 3 kill it, and 4 to 7 cut its power.
  void Crash(Server& server, const Fault& fault, std::uint64_t how);
  void CrashAtDiskCall(Server& server, const Fault& fault);
  void CrashTwice(Server& server, Fault fault);
  void CrashWhenItBlocks(Server& server, const Fault& fault);
  void Freeze(Unit& unit, Duration span);
  void FreezeAll();
  void OnNewLeader();
  void DisturbClient(const Fault& fault);
  void ChangeClock(Server& server, const Fault& fault);

  void ChangeLinks(Server& server, const Fault& fault);
  void HideFromClients(const Server& server, const Fault& fault);
  void Silence(const Server& server, const Fault& fault);
  void Clog(Server& server, const Fault& fault);
  void HoldOutput(const Server& server, Duration span);
  void PassAddressOn(Server& server, const Fault& fault);

  void FillDisk(Server& server, const Fault& fault);
  void FailDisk(Server& server, const Fault& fault);

  World& world_;
  Supervisor& supervisor_;
  Time now_{};
  std::multimap<Time, std::function<void()>> ends_;
  std::vector<std::function<void()>> crashes_due_;
  std::uint64_t leads_seen_ = 0;
};

}  // namespace paxos::sim::real
