// Stands in front of a machine's database, and runs its OnNewLevel once for each machine level. The
// level up to which that has run stands at the start of the note and of each snapshot:
//
//   "quorate: migrated to level "   the level (u32, little endian)   what the database has or gave
//
// Release 0.6 ran no such migration, and cannot read this. So it begins with the first command at
// kTermsLevel, and the machine level which the log has by then counts as migrated [U1].
//
// A database that overrides MigratedLevel, as SqliteState does, keeps the level itself.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/disk_state.h"

namespace paxos::detail {

class MigratingState final : public DiskState {
 public:
  // `database` must outlive this. After the first call, any thread may repeat it.
  DiskState* Around(DiskState& database) {
    if (inner_ != &database) inner_ = &database;
    return this;
  }

  Result<std::string> ReadNote() override;
  Status WriteNote(std::string_view note) override;
  std::unique_ptr<FrozenState> FreezeCommitted() override;
  std::unique_ptr<LoadedState> PrepareLoad() override;
  Status SwitchTo(LoadedState& state) override;
  void EnterCommand(const ApplyContext& context) override;
  [[nodiscard]] std::uint32_t MigratedLevel() const override {
    return level_ ? *level_ : inner_->MigratedLevel();
  }

  // ---- passed on
  Status Open(const std::string& directory) override { return inner_->Open(directory); }
  Status OpenToServe(const std::string& directory,
                     const std::function<void(const std::string&)>& warn) override {
    return inner_->OpenToServe(directory, warn);
  }
  Status Commit() override { return inner_->Commit(); }
  [[nodiscard]] Status failure() const override { return inner_->failure(); }
  std::function<Result<bool>()> BeginDatabaseCheck() override {
    return inner_->BeginDatabaseCheck();
  }
  [[nodiscard]] bool WantsCheckpoint() const override { return inner_->WantsCheckpoint(); }
  void OnNextCommand(LogTime log_time, std::uint32_t level) override {
    inner_->OnNextCommand(log_time, level);
  }
  Status EndCall() override { return inner_->EndCall(); }
  void LeaveCommand() override { inner_->LeaveCommand(); }
  void PointOutMistakesTo(const std::function<void(const std::string&)>& tell) override {
    inner_->PointOutMistakesTo(tell);
  }
  void BeginQuestion() override { inner_->BeginQuestion(); }
  Status EndQuestion() override { return inner_->EndQuestion(); }
  [[nodiscard]] bool MayChangeThreads() const override { return inner_->MayChangeThreads(); }
  [[nodiscard]] std::uint32_t FirstStateDigest() const override {
    return inner_->FirstStateDigest();
  }

 private:
  DiskState* inner_ = nullptr;
  std::optional<std::uint32_t> level_;
};

}  // namespace paxos::detail
