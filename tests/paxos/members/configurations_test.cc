#include "paxos/core/configurations.h"

#include <gtest/gtest.h>

#include "paxos/core/learner.h"
#include "paxos/core/message.h"
#include "paxos/core/snapshot.h"
#include "tests/paxos/members/listing.h"

namespace paxos::members_configurations_test {
namespace {

using namespace values;

const Configuration kWithLearner = Version(1, {Voter(n1), Voter(n2), Voter(n3), Learns(n4, n3)});
const Configuration kSwapped = Version(1, {Voter(n1), Voter(n2), Leaves(n3), Voter(n4)});
const Configuration kDropped = Version(2, {Voter(n1), Voter(n2), Voter(n4)});
const Membership kNewVoters({n1, n2, n4});

TEST(ConfigurationsTest, BeginWithTheFounders) {
  const Configurations all(2, kMembers);
  EXPECT_EQ(all.voters(), kMembers);
  EXPECT_EQ(all.everyone(), kMembers);
  EXPECT_EQ(all.newest().version, 0U);
  EXPECT_EQ(all.Save(), SavedMembers{});
}

TEST(ConfigurationsTest, M1_AChangeDecidesFromAlphaSlotsLaterOn) {
  Configurations all(2, kMembers);
  all.Pass(S(11), kSwapped);
  EXPECT_EQ(all.VotersOf(S(12)), kMembers);
  EXPECT_EQ(all.VotersOf(S(13)), kNewVoters);
  EXPECT_EQ(all.voters(), kMembers);
  EXPECT_TRUE(all.IsChanging());
  all.Pass(S(12), std::nullopt);
  EXPECT_EQ(all.voters(), kNewVoters);
  EXPECT_FALSE(all.IsChanging());
}

TEST(ConfigurationsTest, M1_WithAlphaOneAChangeDecidesTheNextSlot) {
  Configurations all(1, kMembers);
  all.Pass(S(1), kSwapped);
  EXPECT_EQ(all.voters(), kNewVoters);
}

TEST(ConfigurationsTest, ALearnerGetsTheLogAtOnceAndNeverVotes) {
  Configurations all(2, kMembers);
  all.Pass(S(1), kWithLearner);
  EXPECT_TRUE(all.everyone().Lists(n4));
  EXPECT_EQ(all.VotersOf(S(3)), kMembers);
}

TEST(ConfigurationsTest, M1_AChangeIsIgnoredWhileTheOneBeforeIsNotInForce) {
  for (const std::uint64_t version : {1U, 2U}) {
    Configurations all(2, kMembers);
    all.Pass(S(1), kWithLearner);
    all.Pass(S(2), Version(version, kSwapped.members));
    EXPECT_EQ(all.newest().members, kWithLearner.members) << version;
  }
}

TEST(ConfigurationsTest, M1_AChangeIsIgnoredUnlessItHasTheNextVersion) {
  for (const std::uint64_t version : {0U, 2U}) {
    Configurations all(2, kMembers);
    all.Pass(S(1), Version(version, kSwapped.members));
    EXPECT_EQ(all, Configurations(2, kMembers)) << version;
  }
}

TEST(ConfigurationsTest, M1_AVoterIsNeverDroppedWithoutLeavingFirst) {
  Configurations all(2, kMembers);
  all.Pass(S(1), Version(1, {Voter(n1), Voter(n2)}));
  EXPECT_EQ(all, Configurations(2, kMembers));
}

TEST(ConfigurationsTest, AChangeThatMakesNoSenseIsIgnored) {
  for (const Configuration& bad :
       {Version(1, {Leaves(n1), Leaves(n2), Leaves(n3)}),
        Version(1, {Voter(n2), Voter(n1), Voter(n3)}),
        Version(1, {Voter(n1), Voter(n2), Voter(n3), Voter(n3)}),
        Version(1, {Voter(NodeId{}), Voter(n1), Voter(n2), Voter(n3)})}) {
    Configurations all(2, kMembers);
    all.Pass(S(1), bad);
    EXPECT_EQ(all, Configurations(2, kMembers)) << ToText(bad);
  }
}

TEST(ConfigurationsTest, N1_ARemovedNodeNeverComesBack) {
  Configurations all(1, kMembers);
  all.Pass(S(1), kSwapped);
  EXPECT_FALSE(all.WasRemoved(n3));
  all.Pass(S(4), kDropped);
  EXPECT_TRUE(all.WasRemoved(n3));
  all.Pass(S(5), Version(3, {Voter(n1), Voter(n2), Learns(n3), Voter(n4)}));
  EXPECT_EQ(all.everyone(), kNewVoters);
}

TEST(ConfigurationsTest, OnlyTheLastRemovedNodesAreRemembered) {
  Configurations all(1, Membership({n1}));
  for (std::uint64_t i = 1; i <= 1026; ++i)
    all.Pass(S(i), Version(i, {Voter(n1), Learns(NodeId{100 + i})}));
  EXPECT_FALSE(all.WasRemoved(NodeId{101}));
  EXPECT_TRUE(all.WasRemoved(NodeId{102}));
}

TEST(ConfigurationsTest, M1_ALeavingMemberStaysForTwoAlphaSlotsOfTheNewVoters) {
  Configurations all(2, kMembers);
  all.Pass(S(11), kSwapped);
  EXPECT_EQ(all.FirstSlotToDropIn(), S(17));
}

TEST(ConfigurationsTest, F1_WhatIsSavedAtAnySlotGivesTheSameAgain) {
  const std::map<Slot, Configuration> changes = {{S(2), kSwapped}, {S(8), kDropped}};
  Configurations all(2, kMembers);
  for (Slot slot = S(1); slot <= S(10); ++slot) {
    all.Pass(slot, changes.contains(slot) ? std::optional(changes.at(slot)) : std::nullopt);
    EXPECT_EQ(Configurations(2, kMembers, all.Save()), all) << ToText(slot);
  }
  EXPECT_TRUE(all.WasRemoved(n3));
}

// ---- in the log

std::uint64_t VersionBehind(const std::vector<SharedEntry>& log) {
  Learner learner(NodeOf(n1), {});
  for (const SharedEntry& entry : log) learner.OnChosen(learner.prefix().next(), entry);
  return learner.configurations().newest().version;
}

TEST(ConfigurationEntryTest, CountsOnlyAtItsLevelAndUnlessItIsVoid) {
  const SharedEntry raise = E(B(1, 1), {RaiseCommand({kMembersLevel, 1})});
  const SharedEntry change = E(B(1, 1), {ConfigurationCommand(kSwapped)});
  EXPECT_EQ(VersionBehind({raise, change}), 1U);
  EXPECT_EQ(VersionBehind({change}), 0U);
  EXPECT_EQ(VersionBehind({raise, NoOp(B(2, 2)), change}), 0U);
}

TEST(ConfigurationEntryTest, IsNeitherARaiseNorForTheStateMachine) {
  const SharedEntry change = E(B(1, 1), {ConfigurationCommand(kSwapped)});
  EXPECT_EQ(ConfigurationOf(*change), kSwapped);
  EXPECT_FALSE(RaiseOf(*change));
  EXPECT_FALSE(IsForStateMachine(*change));
  EXPECT_TRUE(IsReserved(change->commands.front()));
  EXPECT_FALSE(ConfigurationOf(*E(B(1, 1), {RaiseCommand({kMembersLevel, 1})})));
}

// ---- in snapshots

SnapshotInfo SnapshotAt(std::uint32_t level) {
  return {
      .mark = S(7), .position = {.levels = {level, 1}}, .replies = 1, .bytes = 2, .checksum = 3};
}

TEST(SnapshotMembersTest, U1_BelowTheirLevelASnapshotHasTheReleasedBytes) {
  const SnapshotInfo old = SnapshotAt(kSnapshotLevel);
  const std::string released = Encode(old.mark) + Encode(old.position) + Encode(old.replies) +
                               Encode(old.bytes) + Encode(old.checksum);
  EXPECT_EQ(Encode(old), released);
  EXPECT_EQ(*Decode<SnapshotInfo>(released), old);
}

TEST(SnapshotMembersTest, AtTheirLevelASnapshotEndsWithThem) {
  SnapshotInfo snapshot = SnapshotAt(kMembersLevel);
  snapshot.members = {{kSwapped, kDropped}, {n3}};
  const std::string bytes = Encode(snapshot);
  EXPECT_EQ(bytes.size(), Encode(SnapshotAt(2)).size() + Encode(snapshot.members).size());
  EXPECT_EQ(*Decode<SnapshotInfo>(bytes), snapshot);
  EXPECT_FALSE(Decode<SnapshotInfo>(bytes.substr(0, bytes.size() - 1)).has_value());
}

TEST(SnapshotMembersTest, AnOfferWithMembersThatMakeNoSenseIsDropped) {
  SnapshotInfo snapshot = SnapshotAt(kMembersLevel);
  snapshot.members.configurations = {kSwapped, kDropped};
  EXPECT_TRUE(IsWellFormed(n1, SnapshotOffer{snapshot}));
  snapshot.members.configurations = {kSwapped, kDropped, kDropped};
  EXPECT_FALSE(IsWellFormed(n1, SnapshotOffer{snapshot}));
  snapshot.members.configurations = {Version(1, {Leaves(n1)})};
  EXPECT_FALSE(IsWellFormed(n1, SnapshotOffer{snapshot}));
}

}  // namespace
}  // namespace paxos::members_configurations_test
