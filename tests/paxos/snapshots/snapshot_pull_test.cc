#include "paxos/catch_up/snapshot_pull.h"

#include <gtest/gtest.h>

namespace paxos::snapshot_pull_test {
namespace {

constexpr Duration kInterval = std::chrono::milliseconds{100};
constexpr NodeId kPeer{2};
constexpr NodeId kOther{3};

SnapshotInfo SnapshotOf(std::uint64_t mark) {
  SnapshotInfo snapshot{Slot{mark}};
  snapshot.bytes = 100;
  return snapshot;
}

Instant At(int milliseconds) { return Instant{std::chrono::milliseconds{milliseconds}}; }

TEST(SnapshotPull, AsksForOnePartAfterTheOther) {
  SnapshotPull pull;
  const SnapshotInfo wanted = SnapshotOf(7);
  EXPECT_TRUE(pull.OnOffer(wanted, kPeer));
  EXPECT_EQ(pull.NextFetch(At(0), kInterval), std::nullopt);  // the disk has not answered yet
  pull.OnStored(wanted, 40);
  EXPECT_EQ(pull.NextFetch(At(0), kInterval), (FetchSnapshot{wanted, 40}));
  pull.OnStored(wanted, 40);
  EXPECT_EQ(pull.NextFetch(At(50), kInterval), std::nullopt);
  EXPECT_FALSE(pull.Takes(SnapshotPart{wanted, 0, "again"}));
  EXPECT_TRUE(pull.Takes(SnapshotPart{wanted, 40, "new"}));
  EXPECT_FALSE(pull.Takes(SnapshotPart{wanted, 40, "new"}));
  pull.OnStored(wanted, 43);
  EXPECT_EQ(pull.NextFetch(At(51), kInterval), (FetchSnapshot{wanted, 43}));
}

TEST(SnapshotPull, RemindsItsSenderForAsLongAsTheDiskTakes) {
  SnapshotPull pull;
  const SnapshotInfo wanted = SnapshotOf(7);
  pull.OnOffer(wanted, kPeer);
  pull.OnStored(wanted, 40);
  EXPECT_EQ(pull.NextReminder(At(1000), kInterval), std::nullopt);  // it fetches
  EXPECT_TRUE(pull.Takes(SnapshotPart{wanted, 40, "last"}));
  for (int time = 1000; time < 100'000; time += 1000) {
    EXPECT_EQ(pull.NextReminder(At(time), kInterval), (FetchSnapshot{wanted, wanted.bytes}));
    EXPECT_EQ(pull.NextReminder(At(time + 1), kInterval), std::nullopt);
  }
}

TEST(SnapshotPull, KeepsToASenderThatAnswers) {
  SnapshotPull pull;
  EXPECT_TRUE(pull.OnOffer(SnapshotOf(7), kPeer));
  EXPECT_FALSE(pull.OnOffer(SnapshotOf(9), kOther));
  EXPECT_EQ(pull.at(), kPeer);
  EXPECT_TRUE(pull.OnOffer(SnapshotOf(8), kPeer));  // it has lost the first
  EXPECT_EQ(pull.wanted(), SnapshotOf(8));
}

// The disk would begin to store the older one, and nothing would ever be said of the wanted one.
TEST(SnapshotPull, TakesNoLatePartOfAnotherSnapshot) {
  SnapshotPull pull;
  pull.OnOffer(SnapshotOf(7), kPeer);
  pull.OnOffer(SnapshotOf(8), kPeer);
  pull.OnStored(SnapshotOf(8), 0);
  EXPECT_FALSE(pull.Takes(SnapshotPart{SnapshotOf(7), 0, "late"}));
  EXPECT_TRUE(pull.Takes(SnapshotPart{SnapshotOf(8), 0, "new"}));
}

TEST(SnapshotPull, TurnsToAnotherWhenNothingComes) {
  SnapshotPull pull;
  pull.OnOffer(SnapshotOf(7), kPeer);
  pull.OnStored(SnapshotOf(7), 0);
  int now = 0;
  for (int asked = 0; asked < 4; now += 10)
    if (pull.NextFetch(At(now), kInterval)) ++asked;
  EXPECT_TRUE(pull.OnOffer(SnapshotOf(9), kOther));
  EXPECT_EQ(pull.at(), kOther);
}

TEST(SnapshotPull, EndsWhenNobodyAnswers) {
  SnapshotPull pull;
  pull.OnOffer(SnapshotOf(7), kPeer);
  pull.OnStored(SnapshotOf(7), 0);
  for (int now = 0; pull.IsActive(); now += 10) {
    ASSERT_LT(now, 10'000);
    pull.NextFetch(At(now), kInterval);
  }
  EXPECT_EQ(pull.next_retry(kInterval), kNever);
}

TEST(SnapshotPull, GoesOnAfterABreakIfMuchHasCome) {
  constexpr std::uint64_t kMuch = std::uint64_t{50} << 20;
  SnapshotInfo wanted = SnapshotOf(7);
  wanted.bytes = 2 * kMuch;
  SnapshotPull pull;
  pull.OnOffer(wanted, kPeer);
  pull.OnStored(wanted, kMuch);
  pull.OnLinkDown(kPeer);
  EXPECT_EQ(pull.NextFetch(At(0), kInterval), (FetchSnapshot{wanted, kMuch}));
}

TEST(SnapshotPull, ALateWordOfTheDiskDoesNotFetchAPartTwice) {
  SnapshotPull pull;
  pull.OnOffer(SnapshotOf(7), kPeer);
  pull.OnStored(SnapshotOf(7), 40);
  EXPECT_TRUE(pull.Takes(SnapshotPart{SnapshotOf(7), 40, "new"}));
  pull.OnStored(SnapshotOf(7), 40);
  EXPECT_EQ(pull.NextFetch(At(0), kInterval), std::nullopt);
}

}  // namespace
}  // namespace paxos::snapshot_pull_test
