// The commands, for a state machine that the library does not know: the bank of examples, with
// its planted bug.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "test_paths.h"
#include "tests/sim/execute.h"

namespace paxos::sim::tools_command_line_test {
namespace {

bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// The first line from `begin` on.
std::string LineFrom(const std::string& text, const std::string& begin) {
  const std::size_t at = text.find(begin);
  return at == std::string::npos ? "" : text.substr(at, text.find('\n', at) - at);
}

class CommandLineTest : public testing::Test {
 protected:
  CommandLineTest() { std::filesystem::create_directory(folder_); }
  ~CommandLineTest() override { std::filesystem::remove_all(folder_); }

  // `words` as a failure prints them: they begin with "bank".
  static Finished ExecuteBank(const std::string& words) {
    return Execute(BANK_WORD + words.substr(4));
  }

  std::string folder_ = testing::TempDir() + "quorate_bank_" +
                        testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_F(CommandLineTest, ABugOfAnOwnStateMachineIsFoundShrunkAndExplained) {
  const Finished fuzz = ExecuteBank("bank fuzz --workload forgetful --seeds 40 --failures 1");
  EXPECT_EQ(fuzz.exit_code, 1);
  EXPECT_TRUE(Has(fuzz.text, "FAILED [BANK-ONCE]")) << fuzz.text;

  const std::string command = LineFrom(fuzz.text, "bank replay");
  const Finished replay = ExecuteBank(command);
  EXPECT_EQ(replay.exit_code, 1);
  EXPECT_TRUE(Has(replay.text, "FAILED [BANK-ONCE]")) << command << replay.text;
  EXPECT_FALSE(Has(replay.text, "DIFFERS")) << replay.text;

  const std::string recipe = command.substr(11, command.find(" --hash") - 11);
  const std::string name = folder_ + "/x";
  const Finished shrink = ExecuteBank("bank shrink" + recipe + " --time-limit 3 --out " + name);
  EXPECT_EQ(shrink.exit_code, 1);
  EXPECT_TRUE(Has(shrink.text, " are left")) << shrink.text;
  EXPECT_TRUE(Has(ExecuteBank("bank replay " + name + ".case").text, "FAILED [BANK-ONCE]"));

  const std::string page = name + ".html";
  EXPECT_EQ(ExecuteBank("bank explain -o " + page + " " + name + ".case").exit_code, 0);
  std::ifstream file(page);
  const std::string drawn{std::istreambuf_iterator<char>(file), {}};
  EXPECT_TRUE(Has(drawn, "\"tag\":\"BANK-ONCE\""));
  EXPECT_TRUE(Has(drawn, ": transfer 1: "));  // a command in the bank's own words
}

TEST_F(CommandLineTest, MarksAndFiguresOfAnOwnStateMachineAreCounted) {
  const Finished marks = ExecuteBank("bank marks --seeds 8");
  const std::string line = LineFrom(marks.text, "transfer-repeated");
  EXPECT_TRUE(Has(line, "stands in the log twice")) << marks.text;
  EXPECT_FALSE(Has(line, " - ")) << line;  // no seed hit it
  EXPECT_TRUE(Has(ExecuteBank("bank run --seed 1").text, " transfers, "));
}

TEST_F(CommandLineTest, ACaseOfAnotherProgramIsRefused) {
  const std::string name = folder_ + "/locks.case";
  std::ofstream(name) << "workload locks\nseed 7\n";
  for (const std::string command : {"bank replay ", "bank explain -o /dev/null "}) {
    const Finished refused = ExecuteBank(command + name);
    EXPECT_EQ(refused.exit_code, 65);
    EXPECT_TRUE(Has(refused.text, "there is no workload locks")) << refused.text;
  }
}

TEST_F(CommandLineTest, ACaseThatNamesNoWorkloadRunsTheProgramsFirst) {
  const std::string name = folder_ + "/short.case";
  std::ofstream(name) << "seed 7\nnoise 1000000000\n";
  const Finished replay = ExecuteBank("bank replay " + name);
  EXPECT_EQ(replay.exit_code, 0);
  EXPECT_TRUE(Has(replay.text, ": bank, ")) << replay.text;
}

TEST_F(CommandLineTest, TheHistoryOfAnOwnWorkloadIsWrittenAndChecked) {
  const std::string name = folder_ + "/history";
  EXPECT_EQ(ExecuteBank("bank run --seed 1 --noise 10 --history " + name).exit_code, 0);
  const Finished check = ExecuteBank("bank check " + name);
  EXPECT_EQ(check.exit_code, 0);
  EXPECT_TRUE(Has(check.text, " steps: linearizable")) << check.text;
  EXPECT_FALSE(check.text.starts_with("0 calls")) << check.text;
}

TEST_F(CommandLineTest, AHistoryThatNobodyWritesIsSaidToBeEmpty) {
  const Finished run = Execute(PAXSIM_WORD " run --seed 1 --noise 5 --workload ledger --history " +
                               folder_ + "/history");
  EXPECT_EQ(run.exit_code, 0);
  EXPECT_TRUE(Has(run.text, "the workload ledger writes no history")) << run.text;
}

}  // namespace
}  // namespace paxos::sim::tools_command_line_test
