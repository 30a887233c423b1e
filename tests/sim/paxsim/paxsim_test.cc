// paxsim as a program: its commands as people type them, what they print, and their exit codes.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "sim/paxsim/workloads.h"
#include "sim/tools/marks.h"
#include "sim/tools/run.h"
#include "test_paths.h"
#include "tests/sim/execute.h"

namespace paxos::sim::paxsim_paxsim_test {
namespace {

// `command` as a failure prints it: it begins with "paxsim".
Finished ExecutePaxsim(const std::string& command) {
  return Execute(PAXSIM_WORD + command.substr(6));
}

class PaxsimTest : public testing::Test {
 protected:
  PaxsimTest() { std::filesystem::create_directory(folder_); }
  ~PaxsimTest() override { std::filesystem::remove_all(folder_); }

  std::string folder_ = testing::TempDir() + "quorate_paxsim_" +
                        testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_F(PaxsimTest, TheCommandThatAFailurePrintsPlaysTheSameRun) {
  Recipe recipe;
  recipe.seed = 3;
  recipe.nodes = 3;
  recipe.allowed.Remove(FaultClass::kCrash);
  recipe.allowed.Remove(FaultClass::kLoss);
  SeedResult result = RunRecipe(PaxsimWorkloads(), recipe);
  result.tag = "INV-1";
  const std::string text = FailureText(PaxsimWorkloads(), recipe, result);
  const std::string command = text.substr(text.find("paxsim replay"));
  const Finished replay = ExecutePaxsim(command.substr(0, command.find('\n')));
  EXPECT_EQ(replay.text, SummaryText(PaxsimWorkloads(), result) + "\n");
  EXPECT_EQ(replay.exit_code, 0);
}

TEST_F(PaxsimTest, AnotherRunThanTheOneThatFailedIsSaid) {
  const Finished replay = ExecutePaxsim("paxsim replay --seed 3 --hash 0123456789abcdef");
  EXPECT_NE(replay.text.find("DIFFERS"), std::string::npos) << replay.text;
  EXPECT_EQ(replay.exit_code, 1);
}

TEST_F(PaxsimTest, ARecordedRunIsPlayedAgainAndDrawn) {
  const std::string recording = folder_ + "/seed.recording";
  const std::string page = folder_ + "/seed.html";
  ASSERT_EQ(ExecutePaxsim("paxsim run --seed 3 --nodes 3 --record " + recording).exit_code, 0);
  EXPECT_EQ(ExecutePaxsim("paxsim replay " + recording).exit_code, 0);
  EXPECT_EQ(ExecutePaxsim("paxsim explain -o " + page + " " + recording).exit_code, 0);
  EXPECT_GT(std::filesystem::file_size(page), 10'000U);
}

TEST_F(PaxsimTest, ASoundSeedHasNothingToShrink) {
  const Finished shrink = ExecutePaxsim("paxsim shrink --seed 3 --nodes 3");
  EXPECT_NE(shrink.text.find("nothing to shrink"), std::string::npos) << shrink.text;
  EXPECT_EQ(shrink.exit_code, 0);
}

TEST_F(PaxsimTest, ACorpusIsRenewedByTheRunThatUsesIt) {
  const std::string file = folder_ + "/corpus";
  const std::string fuzz = "paxsim fuzz --seeds 25 --noise 2 --renew-corpus --corpus " + file;
  EXPECT_EQ(ExecutePaxsim(fuzz).exit_code, 0);
  std::ofstream(file, std::ios::app) << "seed 3 a-mark-that-is-gone\n";
  EXPECT_EQ(ExecutePaxsim(fuzz).exit_code, 0);
  const Result<Corpus> corpus = LoadCorpus(file);
  ASSERT_TRUE(corpus.has_value()) << corpus.error().ToString();
  EXPECT_FALSE(corpus->seeds.empty());
  EXPECT_FALSE(corpus->world.empty());
  for (const Corpus::Seed& seed : corpus->seeds) {
    for (const std::string& mark : seed.marks)
      EXPECT_TRUE(FindMark(PaxsimWorkloads().marks(), mark)) << mark;
  }
}

TEST_F(PaxsimTest, MarksAreListedAndGetACorpus) {
  const std::string corpus = folder_ + "/corpus";
  EXPECT_EQ(ExecutePaxsim("paxsim marks --seeds 2 --corpus " + corpus).exit_code, 0);
  EXPECT_TRUE(std::filesystem::exists(corpus));
  EXPECT_EQ(ExecutePaxsim("paxsim fuzz --seeds 1 --corpus " + corpus).exit_code, 0);
}

TEST_F(PaxsimTest, FuzzWithAFaultClassRunsAsManySeedsAsWantedAndEachHasIt) {
  const std::string results = folder_ + "/results";
  ASSERT_EQ(ExecutePaxsim("paxsim fuzz --seeds 3 --with rollback --out " + results).exit_code, 0);
  EXPECT_EQ(Execute("grep -c seed " + results).text, "3\n");
  EXPECT_EQ(Execute("grep -c rollback " + results).text, "3\n");
}

TEST_F(PaxsimTest, BadInputIsRefusedWithItsExitCode) {
  EXPECT_EQ(ExecutePaxsim("paxsim fuzz --with crash --without crash").exit_code, 64);
  EXPECT_EQ(ExecutePaxsim("paxsim replay --seed 3 --without earthquake").exit_code, 64);
  EXPECT_EQ(ExecutePaxsim("paxsim replay --seed 3 " + folder_).exit_code, 64);
  const std::string damaged = folder_ + "/damaged";
  std::ofstream(damaged) << "no such line\n";
  EXPECT_EQ(ExecutePaxsim("paxsim replay " + damaged).exit_code, 65);
  EXPECT_EQ(ExecutePaxsim("paxsim run --seed 3 --record " + folder_ + "/none/file").exit_code, 71);
}

}  // namespace
}  // namespace paxos::sim::paxsim_paxsim_test
