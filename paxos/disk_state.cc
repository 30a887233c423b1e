#include "paxos/disk_state.h"

#include "paxos/state_machine.h"

namespace paxos {

void DiskState::EnterCommand(const ApplyContext& context) {
  OnNextCommand(context.log_time, context.levels.machine);
}

std::string SnapshotOf(DiskState& state) {
  const Status committed = state.Commit();
  PAXOS_CHECK("K1", committed.ok(), committed);
  return *ReadAll(*state.FreezeCommitted());
}

Status RestoreInto(DiskState& state, StateSource& snapshot) {
  const std::unique_ptr<LoadedState> loaded = state.PrepareLoad();
  if (Status read = loaded->Load(snapshot); !read.ok()) return read;
  if (Status committed = loaded->Commit({}); !committed.ok()) return committed;
  return state.SwitchTo(*loaded);
}

}  // namespace paxos
