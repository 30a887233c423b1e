#include "sim/exhaust/changes.h"

#include <gtest/gtest.h>

#include "sim/exhaust/electorate.h"
#include "tests/paxos/members/listing.h"
#include "tests/paxos/scenario.h"

namespace paxos::sim::exhaust_changes_test {
namespace {

using namespace values;

ChangeReport SoundSearch(const ChangeBounds& bounds) {
  ChangeReport report = ExhaustChange({.bounds = bounds});
  EXPECT_FALSE(report.violation) << report.trace;
  EXPECT_TRUE(report.is_complete);
  EXPECT_TRUE(report.seen.contains(ChangeEvent::kDismissed));
  return report;
}

TEST(ExhaustChangeTest, WithoutFaultsThereIsOneHistory) {
  const ChangeReport report = SoundSearch({});
  EXPECT_EQ(report.seen.at(ChangeEvent::kFinished), 1U);
  EXPECT_EQ(report.reached.states, report.reached.depth + 1);
}

TEST(ExhaustChangeTest, M1_AnyNodeMayCampaignAtAnyTime) {
  for (const ChangeStory story : {ChangeStory::kReplace, ChangeStory::kGrowAndShrink}) {
    const ChangeReport report = SoundSearch({.story = story, .alpha = 2, .campaigns = 1});
    EXPECT_TRUE(report.seen.contains(ChangeEvent::kHandedOver));
  }
}

TEST(ExhaustChangeTest, M1_AnyNodeMayCrashAtAnyTime) { SoundSearch({.crashes = 1}); }

TEST(ExhaustChangeTest, M1_AnyMessageMayBeLost) { SoundSearch({.losses = 1}); }

TEST(ExhaustChangeTest, M1_TheNetworkMaySplitAtAnyTime) { SoundSearch({.splits = 1}); }

TEST(ExhaustChangeTest, StopsAtItsLimitAndSaysSo) {
  const ChangeReport report = ExhaustChange({.bounds = {.crashes = 1}, .states_max = 100});
  EXPECT_FALSE(report.is_complete);
  EXPECT_EQ(report.reached.states, 100U);
}

// Played as a transcript, where promises are whole, the leader campaigns again in that place.
TEST(ExhaustChangeTest, LatePromisesThatTellNothingLeadToAStaleRead) {
  const ChangeReport report = ExhaustChange(
      {.bounds = {.campaigns = 1, .splits = 1}, .doctored = Doctored::kBlankLatePromises});
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->tag, "INV-20");
  const std::string played = scenario::Play(report.trace);
  EXPECT_NE(played.find(" prepares 3."), std::string::npos) << played;
  EXPECT_GT(played.find("no such message"), played.find(" prepares 3.")) << played;
}

TEST(ElectorateTest, HeedsAChangeFromAlphaSlotsLaterOnUnlessItIsVoid) {
  const Command swap =
      ConfigurationCommand(Version(1, {Voter(n1), Voter(n2), Leaves(n3), Voter(n4)}));
  Electorate electorate(3, 2);
  electorate.Pass(*NoOp(B(2, 2)));
  electorate.Pass(*E(B(1, 1), {swap}));
  electorate.Pass(*E(B(2, 2), {swap}));
  EXPECT_EQ(electorate.VotersOf(S(4)), 0b0111U);
  EXPECT_EQ(electorate.VotersOf(S(5)), 0b1011U);
}

}  // namespace
}  // namespace paxos::sim::exhaust_changes_test
