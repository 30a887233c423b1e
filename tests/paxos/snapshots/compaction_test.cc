#include "paxos/snapshots/compaction.h"

#include <gtest/gtest.h>

#include "tests/paxos/values.h"

namespace paxos::compaction_test {
namespace {

// Alone in its cluster, so that its turn comes at once.
ReplicaOptions Options() {
  ReplicaOptions options;
  options.self = NodeId{1};
  options.membership = Membership({NodeId{1}});
  options.snapshot_log_bytes = 1000;
  options.covered_log_bytes = 300;
  return options;
}

Compaction Fresh() { return {Options(), DurableState{}, 0}; }

// Slots first..last, 100 bytes each.
void Deliver(Compaction& compaction, std::uint64_t first, std::uint64_t last) {
  for (std::uint64_t slot = first; slot <= last; ++slot) compaction.OnDelivered(Slot{slot}, 100);
}

SnapshotInfo SnapshotOf(std::uint64_t mark, std::uint64_t bytes = 10) {
  SnapshotInfo snapshot{Slot{mark}};
  snapshot.bytes = bytes;
  return snapshot;
}

TEST(Compaction, IsDueOnceTheLogHasGrown) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 9);
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  Deliver(compaction, 10, 10);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
  compaction.OnTaken(Slot{10});
  EXPECT_FALSE(compaction.IsDue(Instant{}));
}

TEST(Compaction, KeepsSomeOfWhatASnapshotCovers) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 10);
  compaction.OnTaken(Slot{10});
  Deliver(compaction, 11, 12);
  EXPECT_EQ(compaction.OnSaved(SnapshotOf(10)), 700U);
  EXPECT_EQ(compaction.forgotten(), Slot{7});
  EXPECT_EQ(compaction.newest(), SnapshotOf(10));
  Deliver(compaction, 13, 19);
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  Deliver(compaction, 20, 20);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
}

TEST(Compaction, ALargeSnapshotIsWorthMoreLog) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 10);
  compaction.OnTaken(Slot{10});
  compaction.OnSaved(SnapshotOf(10, 2000));
  Deliver(compaction, 11, 29);
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  Deliver(compaction, 30, 30);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
}

TEST(Compaction, ALostSnapshotIsTriedAgainLater) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 10);
  compaction.OnTaken(Slot{10});
  compaction.OnLost(Instant{});
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  EXPECT_TRUE(compaction.IsDue(Instant{} + std::chrono::minutes{1}));
  EXPECT_EQ(compaction.forgotten(), Slot{});
}

TEST(Compaction, APeerThatPullsTheSnapshotGetsTime) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 10);
  const Instant now{std::chrono::seconds{5}};
  compaction.OnPulled(now);
  EXPECT_FALSE(compaction.IsDue(now));
  EXPECT_TRUE(compaction.IsDue(now + std::chrono::seconds{10}));
  Deliver(compaction, 11, 39);
  EXPECT_FALSE(compaction.IsDue(now));
  Deliver(compaction, 40, 40);
  EXPECT_TRUE(compaction.IsDue(now));
}

TEST(Compaction, APeerGetsTimeToRestoreALargeSnapshotAndToFetchTheLogBehindIt) {
  constexpr std::uint64_t kLarge = std::uint64_t{80} << 20;
  const auto at = [](int seconds) { return Instant{std::chrono::seconds{seconds}}; };
  Compaction compaction = Fresh();
  compaction.OnInstalled(SnapshotOf(1, kLarge));
  compaction.OnDelivered(Slot{2}, kLarge);
  compaction.OnPulled(at(0));
  EXPECT_FALSE(compaction.IsDue(at(11)));
  EXPECT_TRUE(compaction.IsDue(at(12)));
  compaction.OnFetched(at(11));
  EXPECT_FALSE(compaction.IsDue(at(12)));
}

TEST(Compaction, AskingWhileOneIsSavedBringsNoSecondOne) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 1);
  compaction.OnTaken(Slot{1});
  compaction.Ask();
  Deliver(compaction, 2, 2);
  compaction.OnSaved(SnapshotOf(1));
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  compaction.Ask();
  EXPECT_TRUE(compaction.IsDue(Instant{}));
}

TEST(Compaction, AskingWaitsForReadersAndForThePauseAfterALoss) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 1);
  compaction.Ask();
  compaction.OnPulled(Instant{});
  EXPECT_FALSE(compaction.IsDue(Instant{}));
  const Instant later{std::chrono::seconds{5}};
  EXPECT_TRUE(compaction.IsDue(later));
  compaction.OnLost(later);
  EXPECT_FALSE(compaction.IsDue(later));
}

TEST(Compaction, TheNodesOfAClusterTakeTurns) {
  std::vector<std::uint64_t> first;
  for (std::uint64_t node = 1; node <= 3; ++node) {
    ReplicaOptions options = Options();
    options.self = NodeId{node};
    options.membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}});
    Compaction compaction(options, DurableState{}, 0);
    std::uint64_t slot = 0;
    while (!compaction.IsDue(Instant{})) compaction.OnDelivered(Slot{++slot}, 100);
    first.push_back(slot);
  }
  EXPECT_EQ(first, (std::vector<std::uint64_t>{4, 7, 10}));
}

TEST(Compaction, ARestartCutsTheLogWhereItBegan) {
  DurableState durable;
  durable.chosen_prefix = Slot{50};
  durable.snapshot = SnapshotOf(40);
  durable.forgotten = Slot{30};
  Compaction compaction(Options(), durable, 2000);
  for (int i = 0; i < 10; ++i) compaction.OnReplayed(100);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
  Deliver(compaction, 51, 53);
  compaction.OnTaken(Slot{53});
  EXPECT_EQ(compaction.OnSaved(SnapshotOf(53)), 2000U);
  EXPECT_EQ(compaction.forgotten(), Slot{50});
}

// What filled up before snapshots were possible goes at once.
TEST(Compaction, AnOldLogIsCutByTheFirstSnapshot) {
  DurableState durable;
  durable.chosen_prefix = Slot{5000};
  Compaction compaction(Options(), durable, 500'000);
  compaction.OnReplayed(500'000);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
  compaction.OnTaken(Slot{5000});
  EXPECT_EQ(compaction.OnSaved(SnapshotOf(5000)), 500'000U);
  EXPECT_EQ(compaction.forgotten(), Slot{5000});
}

TEST(Compaction, AnInstalledSnapshotLeavesNothingOfTheLog) {
  Compaction compaction = Fresh();
  Deliver(compaction, 1, 10);
  compaction.OnTaken(Slot{10});
  compaction.OnInstalled(SnapshotOf(99));
  EXPECT_FALSE(compaction.IsTaking(Slot{10}));
  EXPECT_EQ(compaction.forgotten(), Slot{99});
  Deliver(compaction, 100, 109);
  EXPECT_TRUE(compaction.IsDue(Instant{}));
}

}  // namespace
}  // namespace paxos::compaction_test
