// A ServiceMachine whose state is in a database. You write Apply and Answer, and `Database` has the
// functions of a DiskState:
//
//   struct Counter : paxos::DiskMachine<paxos::storage::SqliteState> { ... };
//
// For calls that are structs, derive from the database alone, and see paxos/typed/machine.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "paxos/disk_state.h"
#include "paxos/session/migrating_state.h"
#include "quorate/machine.h"

namespace paxos {

template <class Database = DiskState>
class DiskMachine : public ServiceMachine, public Database {
 public:
  using Database::Database;

  // An override must call this one.
  void BeforeCommand(const ApplyContext& context) override { disk_state()->EnterCommand(context); }
  // An override must call this one.
  void TakeEvents(std::vector<EmittedEvent>& events) override {
    disk_state()->LeaveCommand();
    ServiceMachine::TakeEvents(events);
  }
  [[nodiscard]] DiskState* disk_state() final { return migrating_.Around(*this); }
  [[nodiscard]] std::string Snapshot() const final {
    return SnapshotOf(*const_cast<DiskMachine&>(*this).disk_state());
  }
  Status Restore(std::string_view snapshot) final {
    StateSource source(snapshot);
    return RestoreInto(*disk_state(), source);
  }

 private:
  detail::MigratingState migrating_;
};

}  // namespace paxos
