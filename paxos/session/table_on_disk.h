// A SessionTable around a machine on disk. The table stays in memory, and is written into the note
// of each checkpoint. So the replies that it keeps are as durable as the effects of their calls,
// and a call takes effect once across restarts [X1] [K1].
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "paxos/disk_state.h"
#include "paxos/session/table.h"

namespace paxos::detail {

class TableOnDisk final : public DiskState {
 public:
  // Both must outlive it.
  TableOnDisk(SessionTable& table, DiskState& inner) : table_(table), inner_(inner) {}

  Status Open(const std::string& directory) override { return inner_.Open(directory); }
  // It restores the table too.
  Result<std::string> ReadNote() override;
  Status WriteNote(std::string_view note) override;
  Status Commit() override;
  [[nodiscard]] Status failure() const override { return inner_.failure(); }
  std::unique_ptr<FrozenState> FreezeCommitted() override;
  std::unique_ptr<LoadedState> PrepareLoad() override;
  Status SwitchTo(LoadedState& loaded) override;

 private:
  class Frozen;
  class Loaded;

  SessionTable& table_;
  DiskState& inner_;
  std::string note_;
};

}  // namespace paxos::detail
