// The operator's part in a run with two versions of a machine [U3]: it carries out the rollout
// (sim/machine/rollout.h), and installs the new version again on a server that went back too late.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "sim/machine/rollout.h"
#include "sim/real/injector.h"
#include "sim/real/operator.h"

namespace paxos::sim::real {

class Upgrades {
 public:
  // Installs the former version on all servers.
  Upgrades(World& world, const Deployment& deployment, Supervisor& supervisor,
           Operator& the_operator, Injector& injector);

  // Right after the operator has begun to found the groups.
  void Prepare();
  // Begins what is due by the injector's time.
  void Advance();
  // Several times a second.
  void Tend();
  // When the faults have ended: upgrades all servers that are left.
  void Finish();

 private:
  void CarryOut(const detail::VersionChange& change);
  void ReleaseLevel();
  void UpgradeAtOnce(Server& server);

  World& world_;
  const Deployment& deployment_;
  Supervisor& supervisor_;
  Operator& operator_;
  Injector& injector_;
  detail::Rollout rollout_;
  std::optional<Time> begun_;  // by the injector's time
  bool is_prepared_ = false;
  std::size_t done_ = 0;
  std::vector<Time> fine_at_;  // for each server: when it last gave no reason to upgrade it
};

}  // namespace paxos::sim::real
