// Directories that the program of commit b7fad76 wrote open unchanged, whole, and go on.
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "test_paths.h"
#include "tests/storage/event_log.h"
#include "tests/storage/leveldb_disk.h"
#include "tests/storage/owner_loop.h"

namespace paxos::storage::released_directory_test {
namespace {

Genesis MembersUpTo(std::uint64_t last) {
  std::vector<NodeId> nodes;
  for (std::uint64_t node = 1; node <= last; ++node) nodes.emplace_back(node);
  return {64, Membership(nodes)};
}

// Two nodes of three that had counted to three: n1 was made without members, n2 for its three.
class ReleasedDirectoryTest : public testing::TestWithParam<std::string> {
 protected:
  ReleasedDirectoryTest() {
    std::filesystem::copy(std::string(QUORATE_SOURCE_DIR) + "/tests/storage/released/" + GetParam(),
                          directory_, std::filesystem::copy_options::recursive);
  }

  // With the options of a production start.
  std::unique_ptr<LevelDbStorage> Open() {
    const NodeId self{GetParam() == "n1" ? 1U : 2U};
    auto storage = OpenStorage(directory_, ClusterId{2026}, self, GroupId{}, {}, loop_.post());
    EXPECT_TRUE(storage.has_value()) << storage.error().ToString();
    return *std::move(storage);
  }

  // Of the chosen slots and of those that were accepted last.
  static std::vector<Command> ReadCommands(LevelDbStorage& storage, const DurableState& state) {
    const auto chosen = storage.ReadChosen(Slot{1}, state.chosen_prefix, std::size_t{1} << 20);
    EXPECT_TRUE(chosen.has_value()) << chosen.error().ToString();
    std::vector<Command> commands;
    const auto add = [&](const Entry& entry) {
      commands.insert(commands.end(), entry.commands.begin(), entry.commands.end());
    };
    for (const ChosenEntry& slot : *chosen) add(*slot.entry);
    for (const AcceptedEntry& slot : state.accepted) add(*slot.entry);
    return commands;
  }

  TempDirectory temp_;
  std::string directory_ = temp_ / GetParam();
  OwnerLoop loop_;
};

TEST_P(ReleasedDirectoryTest, OpensWholeAndGoesOn) {
  const std::vector<Command> counted(3, "add one");
  DurableState before;
  {
    const auto storage = Open();
    before = *storage->Recover();
    EXPECT_EQ(ReadCommands(*storage, before), counted);
    EventLog events;
    storage->Start(events);
    storage->Write({PromisedRecord{{99, NodeId{1}}}}, before.persisted.next());
    EXPECT_TRUE(loop_.RunUntil([&] { return events.durable() == before.persisted.next(); }));
  }
  const auto storage = Open();
  const DurableState after = *storage->Recover();
  EXPECT_EQ(after.promised, (Ballot{99, NodeId{1}}));
  EXPECT_EQ(ReadCommands(*storage, after), counted);
}

TEST_P(ReleasedDirectoryTest, KeepsToItsMembersFromNowOn) {
  EXPECT_TRUE(Open()->Adopt(MembersUpTo(3)).ok());
  EXPECT_EQ(Open()->Adopt(MembersUpTo(5)).code(), ErrorCode::kForeign);
}

INSTANTIATE_TEST_SUITE_P(Nodes, ReleasedDirectoryTest, testing::Values("n1", "n2"));

}  // namespace
}  // namespace paxos::storage::released_directory_test
