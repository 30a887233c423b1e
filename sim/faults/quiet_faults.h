// The faults of a quiet world (quiet_world.h).
#pragma once

#include "sim/faults/fault.h"

namespace paxos::sim {

// Clocks may be as bad there as anywhere, snapshots as frequent, read leases on, and machines slow.
// Clients may send batches, leaders may rest, and programs may have a floor.
inline bool IsHarmless(FaultClass fault) {
  return fault == FaultClass::kDrift || fault == FaultClass::kCoarse ||
         fault == FaultClass::kSnapshots || fault == FaultClass::kReadLeases ||
         fault == FaultClass::kSlowMachine || fault == FaultClass::kBatches ||
         fault == FaultClass::kPings || fault == FaultClass::kFloor;
}

inline bool IsQuiet(FaultClasses classes) {
  classes.Remove(FaultClass::kDrift);
  classes.Remove(FaultClass::kCoarse);
  classes.Remove(FaultClass::kSnapshots);
  classes.Remove(FaultClass::kReadLeases);
  classes.Remove(FaultClass::kSlowMachine);
  classes.Remove(FaultClass::kBatches);
  classes.Remove(FaultClass::kPings);
  classes.Remove(FaultClass::kFloor);
  return classes == FaultClasses{};
}

}  // namespace paxos::sim
