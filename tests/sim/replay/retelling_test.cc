// A run with crashes, told again where disks forget: the transcript of what breaks there plays.
#include "sim/replay/retelling.h"

#include <gtest/gtest.h>

#include "sim/paxsim/workloads.h"
#include "sim/tools/case.h"
#include "sim/tools/run.h"
#include "tests/paxos/scenario.h"

namespace paxos::sim::replay_retelling_test {
namespace {

// A run in which three nodes crash, and lead in turn.
Recipe Eventful() {
  Recipe recipe;
  recipe.seed = 4;
  recipe.workload = "ledger";
  recipe.nodes = 3;
  recipe.noise = seconds{10};
  recipe.allowed.Remove(FaultClass::kMembers);
  recipe.allowed.Remove(FaultClass::kHandover);
  return recipe;
}

std::vector<Happening> HappeningsOf(const Recipe& recipe) {
  Chronicle chronicle;
  RunRecipe(PaxsimWorkloads(), recipe, {{&chronicle}});
  return chronicle.happenings();
}

// `calls`: how often it may ask whether it is late.
RetellingOptions In(Doctored world, int calls, std::uint32_t alpha = 8) {
  RetellingOptions options;
  options.alpha = alpha;
  options.doctored = world;
  options.is_late = [calls]() mutable { return --calls < 0; };
  return options;
}

std::size_t CommandsIn(const std::string& transcript) {
  std::size_t count = 0;
  for (std::size_t at = 0; (at = transcript.find("\n> ", at)) != transcript.npos; ++at) ++count;
  return count;
}

TEST(RetellingTest, TellsWhatBreaksInAStoryThatPlays) {
  const auto told = Retell(HappeningsOf(Eventful()), In(Doctored::kForgetfulDisk, 10'000));
  ASSERT_TRUE(told);
  EXPECT_LE(told->steps, 25U) << told->transcript;
  EXPECT_GE(CommandsIn(told->transcript), told->steps);  // a restart is told behind its crash
  const std::string file = ScenarioText(PaxsimWorkloads(), Eventful(), *told);
  std::string played;
  ASSERT_NO_THROW(played = scenario::Play(file)) << file;  // the world is sound there
  EXPECT_EQ(CommandsIn(played), CommandsIn(file));
  EXPECT_EQ(played.find("no such message"), played.npos) << played;
}

TEST(RetellingTest, ARunInWhichANodeJoinedIsNotRetold) {
  const Happening delivery{.node = NodeId{9}, .from = NodeId{1}};
  EXPECT_FALSE(Retell({delivery}, In(Doctored::kForgetfulDisk, 10'000)));
}

TEST(RetellingTest, NothingBreaksWhereNothingIsWrong) {
  for (const std::uint32_t alpha : {1U, 2U, 8U})
    EXPECT_FALSE(Retell(HappeningsOf(Eventful()), In(Doctored::kNothing, 1'000, alpha))) << alpha;
}

}  // namespace
}  // namespace paxos::sim::replay_retelling_test
