#include "paxos/snapshots/save_purpose.h"

namespace paxos::detail {
namespace {

thread_local SavePurpose outermost_purpose;
thread_local int saving_scopes = 0;

}  // namespace

SavePurpose CurrentSavePurpose() { return saving_scopes > 0 ? outermost_purpose : SavePurpose{}; }

SavingFor::SavingFor(const SavePurpose& purpose) {
  if (saving_scopes++ == 0) outermost_purpose = purpose;
}

SavingFor::~SavingFor() { --saving_scopes; }

}  // namespace paxos::detail
