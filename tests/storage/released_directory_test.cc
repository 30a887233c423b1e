// Directories that earlier programs wrote open unchanged, whole, and go on.
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "paxos/core/configurations.h"
#include "storage/contract/event_log.h"
#include "storage/contract/owner_loop.h"
#include "test_paths.h"
#include "tests/storage/leveldb_disk.h"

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

// The lock server n2 joined a cluster of one, replaced its founder, and saved a snapshot. Then its
// priority was set to 5.
TEST(Format3DirectoryTest, HasTheMembersInItsSnapshotAndTheNextOnesInItsLog) {
  const TempDirectory temp;
  const std::string directory = temp / "n2";
  std::filesystem::copy(std::string(QUORATE_SOURCE_DIR) + "/tests/storage/released/format3/n2",
                        directory, std::filesystem::copy_options::recursive);
  const Identity identity = ReadIdentity(directory).value_or(Identity{});
  ASSERT_EQ(identity.format, 3U);
  OwnerLoop loop;
  const auto storage =
      OpenStorage(directory, identity.cluster, identity.node, GroupId{}, {}, loop.post());
  ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
  const DurableState state = *(*storage)->Recover();
  const SnapshotInfo& snapshot = state.snapshot;
  EXPECT_EQ(Describe(snapshot, (*storage)->ReadSnapshot(snapshot, 0, snapshot.bytes).value_or("")),
            snapshot);

  const Membership founders(snapshot.members.removed);
  EXPECT_EQ((*storage)->Adopt({64, founders}), Status::Ok());
  Configurations members(64, founders, snapshot.members);
  EXPECT_EQ(members.voters().voters(), std::vector{identity.node});
  const auto log = (*storage)->ReadChosen(snapshot.mark.next(), state.chosen_prefix, 1 << 20);
  ASSERT_TRUE(log.has_value()) << log.error().ToString();
  for (const ChosenEntry& chosen : *log) members.Pass(chosen.slot, ConfigurationOf(*chosen.entry));
  ASSERT_EQ(members.newest().members.size(), 1U);
  EXPECT_EQ(members.newest().members[0].name, "n2");
  EXPECT_EQ(members.newest().members[0].priority, 5U);
}

// The directory n2 from above, with the identity that a read lease of 250 ms gives it.
TEST(Format4DirectoryTest, HasItsReadLeaseAndIsAsBeforeWithoutIt) {
  const TempDirectory temp;
  const std::string directory = temp / "n2";
  const std::string released = std::string(QUORATE_SOURCE_DIR) + "/tests/storage/released/";
  std::filesystem::copy(released + "format4/n2", directory,
                        std::filesystem::copy_options::recursive);
  OwnerLoop loop;
  const auto storage =
      OpenStorage(directory, ClusterId{2026}, NodeId{2}, GroupId{}, {}, loop.post());
  ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
  const DurableState state = *(*storage)->Recover();
  EXPECT_EQ(state.read_lease, std::chrono::milliseconds{250});
  EXPECT_GT(state.chosen_prefix, Slot{});
  ASSERT_EQ((*storage)->StoreReadLease(Duration{}), Status::Ok());
  EXPECT_EQ(*ReadFile(directory + "/identity"), *ReadFile(released + "n2/identity"));
}

}  // namespace
}  // namespace paxos::storage::released_directory_test
