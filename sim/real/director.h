// One run of real servers, from the empty machines to the verdict:
//
//   1. The servers start, and the operator founds their groups.
//   2. Clients call all the time, while the plan's faults begin and end.
//      In some runs, disasters end the cluster, and the operator makes another (disasters.h).
//   3. The faults end. The operator finishes, and every voter must get ready (tag STUCK).
//      With two versions of the machine, all servers are upgraded by now.
//   4. The clients end, the servers compare their states and stop, and the history is judged.
//      A sole voter may have its log damaged instead, and then need not serve again.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/real/availability.h"
#include "sim/real/deployment.h"
#include "sim/real/disasters.h"
#include "sim/real/injector.h"
#include "sim/real/operator.h"
#include "sim/real/supervisor.h"
#include "sim/real/upgrades.h"

namespace paxos::sim::real {

class Director {
 public:
  Director(World& world, Deployment& deployment);

  // Until the end, or until the world has a violation.
  void Run();
  [[nodiscard]] const std::vector<Fault>& faults_begun() const { return faults_begun_; }

 private:
  void RunFaults();
  void Begin(const Fault& fault);
  void Operate(const Fault& fault);
  void Damage(const Fault& fault);
  void Recover();
  void Outlive();
  void BringOldHostsBack();
  void AwaitUpgrade();
  void DamageSoleVoter();
  // Until each client and subscriber has been served again.
  void AwaitClients();
  void Close();
  void JudgeHistory();
  void JudgeDifference();

  // Lets the world run for a moment.
  void Step();
  void Pass(Duration span);
  // `what` says what has not happened, if `is_done` takes too long.
  void Await(const std::function<bool()>& is_done, const std::function<std::string()>& what);
  void AwaitOperator();

  World& world_;
  Deployment& deployment_;
  Supervisor supervisor_;
  Operator operator_;
  Injector injector_;
  Availability availability_;
  std::optional<Upgrades> upgrades_;
  std::optional<Disasters> disasters_;
  std::vector<Fault> faults_begun_;
  bool has_prepared_ = false;
};

}  // namespace paxos::sim::real
