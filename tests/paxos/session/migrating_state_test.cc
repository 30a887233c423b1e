#include "paxos/session/migrating_state.h"

#include <gtest/gtest.h>

#include "paxos/session/disk_machine.h"
#include "paxos/typed/machine.h"

namespace paxos::migrating_state_test {

struct Stored {
  std::string text{};
  std::string note{};
};

// A database of one text, to which each migration appends its level.
struct TextDatabase : DiskState {
  struct Loaded final : LoadedState {
    Status Load(StateSource& snapshot) override {
      return stored.text = *snapshot.ReadRest(), Status();
    }
    Status Commit(std::string_view note) override { return stored.note = note, Status(); }
    Stored stored;
  };

  explicit TextDatabase(Stored& given) : disk(&given) {}
  Status Open(const std::string& /*directory*/) override { return open = *disk, Status(); }
  Result<std::string> ReadNote() override { return open.note; }
  Status WriteNote(std::string_view note) override { return open.note = note, Status(); }
  Status Commit() override { return *disk = open, Status(); }
  [[nodiscard]] Status failure() const override { return {}; }
  std::unique_ptr<FrozenState> FreezeCommitted() override { return FrozenCopy(disk->text); }
  std::unique_ptr<LoadedState> PrepareLoad() override { return std::make_unique<Loaded>(); }
  Status SwitchTo(LoadedState& loaded) override {
    return *disk = open = dynamic_cast<Loaded&>(loaded).stored, Status();
  }
  void OnNewLevel(std::uint32_t level) override { open.text += std::to_string(level); }

  Stored* disk;
  Stored open{};
};

struct WithStructs : TextDatabase {
  using TextDatabase::TextDatabase;
  using Call = int;
  void Apply(int /*call*/) {}
};
struct WithBytes final : DiskMachine<TextDatabase> {
  using DiskMachine::DiskMachine;
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    return {};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return {}; }
};

// The parameter says whether the machine is typed.
class MigratingStateTest : public testing::TestWithParam<bool> {
 protected:
  MigratingStateTest() { Restart(); }

  std::string Restart() {
    if (GetParam()) machine_ = std::make_unique<Typed<WithStructs>>(std::in_place, disk_);
    if (!GetParam()) machine_ = std::make_unique<WithBytes>(disk_);
    EXPECT_EQ(machine_->disk_state()->Open(""), Status::Ok());
    return *machine_->disk_state()->ReadNote();
  }
  void Command(const Levels& levels) {
    machine_->BeforeCommand({.index = index_ = index_.next(), .levels = levels});
  }
  std::string Checkpoint() {
    EXPECT_EQ(machine_->disk_state()->WriteNote("note"), Status::Ok());
    EXPECT_EQ(machine_->disk_state()->Commit(), Status::Ok());
    return disk_.text;
  }

  Stored disk_;
  std::unique_ptr<ServiceMachine> machine_;
  CommandIndex index_{};
};

TEST_P(MigratingStateTest, K1_EachMigrationRunsOnceOverRestarts) {
  Command({kTermsLevel, 3});
  EXPECT_EQ(Checkpoint(), "23");
  Command({kTermsLevel, 4});
  EXPECT_EQ(Restart(), "note");
  EXPECT_EQ(machine_->disk_state()->MigratedLevel(), 3U);
  Command({kTermsLevel, 4});
  Command({kTermsLevel, 4});
  EXPECT_EQ(Checkpoint(), "234");
}

TEST_P(MigratingStateTest, F1_ASnapshotSaysHowFarItHasMigrated) {
  Command({kTermsLevel, 2});
  const std::string snapshot = machine_->Snapshot();
  Command({kTermsLevel, 3});
  ASSERT_EQ(machine_->Restore(snapshot), Status::Ok());
  EXPECT_EQ(machine_->disk_state()->MigratedLevel(), 2U);
  EXPECT_EQ(Restart(), "");
  Command({kTermsLevel, 3});
  EXPECT_EQ(Checkpoint(), "23");
}

TEST_P(MigratingStateTest, U1_AnOldLogHasNoMigrationAndItsOwnFormats) {
  Command({kExactStateLevel, 2});
  EXPECT_EQ(Checkpoint(), "");
  EXPECT_EQ(disk_.note, "note");
  EXPECT_EQ(machine_->Snapshot(), "");
  Command({kTermsLevel, 2});
  Command({kTermsLevel, 3});
  EXPECT_EQ(Checkpoint(), "3");
}

TEST_P(MigratingStateTest, U1_ReadsTheBytesThatTheFirstReleaseWithItWrote) {
  ASSERT_EQ(machine_->Restore({"quorate: migrated to level \x02\0\0\0text", 35}), Status::Ok());
  EXPECT_EQ(disk_.text, "text");
  EXPECT_EQ(disk_.note, std::string("quorate: migrated to level \x02\0\0\0", 31));
}

INSTANTIATE_TEST_SUITE_P(BytesAndTyped, MigratingStateTest, testing::Bool());

}  // namespace paxos::migrating_state_test
