#include "sim/paxsim/versions.h"

#include <memory>

#include "sim/machine/banks.h"
#include "sim/machine/workload.h"

namespace paxos::sim {

WorkloadKind VersionsKind() {
  WorkloadKind kind = MachineKind(banks::UpgradeToFields());
  kind.make = [](const Swarm& swarm) {
    return std::make_unique<MachineWorkload>(banks::DrawUpgrade(Chance(swarm.seed)), swarm);
  };
  kind.model = nullptr;  // paxsim has a `check` of its own, for histories of locks
  kind.percent = 8;
  for (Figure& figure : kind.figures)
    figure.if_none.clear();  // a few mixed seeds may apply no call
  return kind;
}

}  // namespace paxos::sim
