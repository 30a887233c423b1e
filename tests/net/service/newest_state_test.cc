// The rule by which a restore chooses among the states that are left.
#include "service/tools/newest_state.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace paxos::service::detail::newest_state_test {
namespace {

struct Log {
  std::uint64_t ballot = 1;
  std::uint64_t chosen = 0;
  std::uint64_t end = 0;
  std::uint64_t instance = 1;
};

// Each slot has one command.
StateCandidate State(const std::string& name, const Log& log) {
  return {.name = name,
          .facts = {.instance = InstanceId{log.instance},
                    .checksum = static_cast<std::uint32_t>(name.front()),
                    .last_index = CommandIndex{log.end},
                    .ballot = {log.ballot, NodeId{1}},
                    .end = Slot{log.end},
                    .chosen = Slot{log.chosen},
                    .reach = Slot{log.end}}};
}

// The name of the one that is taken, or the refusal's code. It must not depend on their order.
std::string Taken(std::vector<StateCandidate> all, const ChoiceOptions& options = {}) {
  const auto choose = [&]() -> std::string {
    const Result<StateChoice> choice = ChooseNewest(all, options);
    if (!choice) return choice.error().code() == ErrorCode::kConflict ? "foreign" : "refused";
    EXPECT_EQ(choice->reasons.size(), all.size() - 1);
    return all[choice->taken].name;
  };
  std::string taken = choose();
  std::ranges::reverse(all);
  EXPECT_EQ(choose(), taken);
  return taken;
}

const ChoiceOptions kWithLoss{.accepts_loss = true};

TEST(NewestStateTest, InOneBallotTheLongerLogWins) {
  EXPECT_EQ(Taken({State("a", {1, 8, 9}), State("b", {1, 5, 12})}), "b");
}

TEST(NewestStateTest, AHigherBallotBeatsTheLongTailOfADeposedLeader) {
  EXPECT_EQ(Taken({State("a", {1, 5, 90}), State("b", {2, 5, 6})}), "b");
}

TEST(NewestStateTest, AHigherBallotDoesNotMakeUpForChosenSlots) {
  EXPECT_EQ(Taken({State("a", {1, 7, 7}), State("b", {2, 5, 6})}), "a");
}

TEST(NewestStateTest, IfAllLackChosenSlotsTheOneThatEndsLastIsTakenOnRequest) {
  std::vector all{State("a", {1, 9, 7}), State("b", {2, 9, 6})};
  for (StateCandidate& each : all) {
    each.facts.loss = "the log has a gap";
    each.facts.reach = Slot{9};
  }
  EXPECT_EQ(Taken(all), "refused");
  EXPECT_EQ(Taken(all, kWithLoss), "a");
}

TEST(NewestStateTest, DamageCostsNothingIfTheWinnerHasAllThatWasLost) {
  StateCandidate short_one = State("a", {1, 9, 4});
  short_one.facts.loss = "the log has a gap";
  short_one.facts.reach = Slot{9};
  EXPECT_EQ(Taken({short_one, State("b", {2, 9, 9})}), "b");
  short_one.facts.reach.reset();
  EXPECT_EQ(Taken({short_one, State("b", {2, 9, 9})}), "refused");
}

TEST(NewestStateTest, ASourceThatCannotBeReadIsGivenUpOnlyOnRequest) {
  const StateCandidate unread{"a", {ErrorCode::kDamaged, "it is noise"}};
  EXPECT_EQ(Taken({unread, State("b", {1, 5, 5})}), "refused");
  EXPECT_EQ(Taken({unread, State("b", {1, 5, 5})}, kWithLoss), "b");
  EXPECT_EQ(Taken({unread}, kWithLoss), "refused");
}

TEST(NewestStateTest, AStateThatMayBeWrongIsNeverTaken) {
  StateCandidate wrong = State("a", {1, 9, 9});
  wrong.facts.fault = "it has differed";
  EXPECT_EQ(Taken({wrong, State("b", {1, 8, 9})}), "b");
  EXPECT_EQ(Taken({wrong, State("b", {1, 8, 8})}), "refused");
  EXPECT_EQ(Taken({wrong, State("b", {1, 8, 8})}, kWithLoss), "b");
  EXPECT_EQ(Taken({wrong}, kWithLoss), "refused");
}

TEST(NewestStateTest, EvenAShortForkHasCallsOfItsOwn) {
  StateCandidate forked = State("a", {1, 3, 3});
  forked.facts.fault = "it has forked";
  forked.facts.has_forked = true;
  EXPECT_EQ(Taken({forked, State("b", {1, 8, 8})}), "refused");
}

TEST(NewestStateTest, N3_AnotherClusterIsRefusedEvenIfLossIsAccepted) {
  EXPECT_EQ(Taken({State("a", {1, 9, 9}), State("b", {1, 5, 5, 2})}, kWithLoss), "foreign");
}

TEST(NewestStateTest, ARestoredClusterIsNewerThanAllOfItsAncestor) {
  StateCandidate founder = State("b", {1, 2, 2, 2});
  founder.facts.ancestor = Ancestor{InstanceId{1}, 7};
  EXPECT_EQ(Taken({State("a", {5, 90, 90}), founder}), "b");
  EXPECT_EQ(Taken({State("a", {5, 90, 90}), founder, State("joiner", {1, 3, 3, 2})}), "joiner");
  EXPECT_EQ(Taken({State("stranger", {5, 90, 90, 3}), founder}), "foreign");
  founder.facts.fault = "it has differed";
  EXPECT_EQ(Taken({State("a", {5, 90, 90}), founder}), "refused");
}

TEST(NewestStateTest, ARestoredClusterThatHasNeverRunIsOnlyAsNewAsItsBackup) {
  StateCandidate founder = State("b", {1, 1, 1, 0});
  founder.facts.ballot = {};
  founder.facts.ancestor = Ancestor{InstanceId{1}, 7, CommandIndex{50}};
  EXPECT_EQ(Taken({State("a", {5, 90, 90}), founder}), "a");
  EXPECT_EQ(Taken({State("a", {5, 50, 50}), founder}), "b");
}

TEST(NewestStateTest, ANewClusterDoesNotBeatABackupWithoutAnInstanceId) {
  StateCandidate empty = State("b", {1, 95, 95});
  empty.facts.last_index = CommandIndex{1'800'000'000'000'000};
  EXPECT_EQ(Taken({State("old", {1, 90, 90, 0}), empty}), "foreign");
}

TEST(NewestStateTest, ABackupWithoutAnInstanceIdMustFitTheOrderOfCommands) {
  const StateCandidate old = State("old", {1, 90, 90, 0});
  StateCandidate restored = State("b", {1, 5, 5});
  restored.facts.last_index = CommandIndex{1'000'000};
  EXPECT_EQ(Taken({old, restored}), "foreign");
  restored.facts.ancestor = Ancestor{{}, old.facts.checksum};
  EXPECT_EQ(Taken({old, restored}), "b");
  EXPECT_EQ(Taken({old, State("b", {1, 95, 95})}), "b");
}

}  // namespace
}  // namespace paxos::service::detail::newest_state_test
