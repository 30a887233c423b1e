// The faults of a quiet world (quiet_world.h).
#pragma once

#include "sim/faults/fault.h"

namespace paxos::sim {

// Clocks may be as bad there as anywhere, snapshots as frequent, and read leases on.
inline bool IsHarmless(FaultClass fault) {
  return fault == FaultClass::kDrift || fault == FaultClass::kCoarse ||
         fault == FaultClass::kSnapshots || fault == FaultClass::kReadLeases;
}

inline bool IsQuiet(FaultClasses classes) {
  classes.Remove(FaultClass::kDrift);
  classes.Remove(FaultClass::kCoarse);
  classes.Remove(FaultClass::kSnapshots);
  classes.Remove(FaultClass::kReadLeases);
  return classes == FaultClasses{};
}

}  // namespace paxos::sim
