// The operator's part in a run with two versions of a machine [U3]: it carries out the rollout
// (sim/machine/rollout.h), and installs the new version again on a server that went back too late.
#pragma once

#include <cstddef>
#include <vector>

#include "sim/machine/rollout.h"
#include "sim/real/injector.h"

namespace paxos::sim::real {

class Upgrades {
 public:
  // Installs the former version on all servers.
  Upgrades(World& world, Supervisor& supervisor, Injector& injector);

  // Begins what is due by the injector's time.
  void Advance();
  // Several times a second.
  void Tend();
  // When the faults have ended: upgrades all servers that are left.
  void Finish();

 private:
  void CarryOut(const detail::VersionChange& change);
  void UpgradeAtOnce(Server& server);

  World& world_;
  Supervisor& supervisor_;
  Injector& injector_;
  std::vector<detail::VersionChange> rollout_;
  std::size_t done_ = 0;
  std::vector<Time> fine_at_;  // for each server: when it last gave no reason to upgrade it
};

}  // namespace paxos::sim::real
