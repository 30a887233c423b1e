// The file of results: appended to, read again, gone on with.
#include "sim/tools/results.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>

#include "sim/locks/world.h"
#include "sim/paxsim/workloads.h"
#include "sim/tools/progress.h"

namespace paxos::sim::tools_results_test {
namespace {

SeedResult ResultOf(std::uint64_t seed, const std::string& tag = "") {
  SeedResult result;
  result.seed = seed;
  result.figures.resize(LockKind().figures.size());
  result.hash = 0xabc;
  result.faults = "loss \"quoted\"";
  result.simulated = milliseconds{2500};
  result.marks.Hit(seed % 7);
  result.tag = tag;
  return result;
}

class FuzzResultsTest : public testing::Test {
 protected:
  FuzzResultsTest() { std::filesystem::remove(name_); }
  ~FuzzResultsTest() override { std::filesystem::remove(name_); }

  void Append(const std::vector<SeedResult>& results) {
    ResultsFile file(PaxsimWorkloads(), name_, recipe_, {});
    for (const SeedResult& each : results) file.Add(each);
  }
  [[nodiscard]] EarlierResults Load() const {
    return *LoadResults(PaxsimWorkloads(), name_, recipe_);
  }

  std::string name_ = testing::TempDir() + "quorate_results_" +
                      testing::UnitTest::GetInstance()->current_test_info()->name();
  Recipe recipe_;
};

TEST_F(FuzzResultsTest, AFileThatIsNotThereIsEmpty) { EXPECT_TRUE(Load().seeds.empty()); }

TEST_F(FuzzResultsTest, RunsAddUp) {
  Append({ResultOf(1), ResultOf(2, "INV-1")});
  Append({ResultOf(4)});
  const EarlierResults earlier = Load();
  EXPECT_EQ(earlier.seeds, (std::set<std::uint64_t>{1, 2, 4}));
  EXPECT_EQ(earlier.failures, 1U);
  EXPECT_EQ(earlier.marks.size(), 3U);
  EXPECT_FALSE(earlier.is_of_another_build);
}

TEST_F(FuzzResultsTest, AnotherRecipesSeedsDoNotCount) {
  Append({ResultOf(1)});
  recipe_.workload = "ledger";
  EXPECT_TRUE(Load().seeds.empty());
  Append({ResultOf(2)});
  EXPECT_EQ(Load().seeds, std::set<std::uint64_t>{2});
}

TEST_F(FuzzResultsTest, ALineThatWasCutShortIsDroppedAndItsSeedRunsAgain) {
  Append({ResultOf(1), ResultOf(2)});
  std::filesystem::resize_file(name_, std::filesystem::file_size(name_) - 5);
  EXPECT_EQ(Load().seeds, std::set<std::uint64_t>{1});
  Append({ResultOf(3)});
  EXPECT_EQ(Load().seeds, (std::set<std::uint64_t>{1, 3}));
}

TEST_F(FuzzResultsTest, ADamagedFileIsRefused) {
  std::ofstream(name_) << "{\"world\": 1}\nnot json\n";
  EXPECT_FALSE(LoadResults(PaxsimWorkloads(), name_, recipe_).has_value());
}

TEST_F(FuzzResultsTest, AKeyThatStandsTwiceIsRefused) {
  std::ofstream(name_) << R"({"world": [{"a": ":\":\\"}]})" << '\n';
  EXPECT_TRUE(LoadResults(PaxsimWorkloads(), name_, recipe_).has_value());
  std::ofstream(name_) << R"({"world": [{"a": 1, "a": 2}]})" << '\n';
  EXPECT_FALSE(LoadResults(PaxsimWorkloads(), name_, recipe_).has_value());
}

TEST_F(FuzzResultsTest, AMarkIsNewOnce) {
  Append({ResultOf(7), ResultOf(14)});
  std::ifstream file(name_);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  const std::string name = "\"" + std::string(PaxsimWorkloads().marks()[0].name) + "\"";
  const std::size_t found = text.find(name);
  ASSERT_NE(found, std::string::npos);
  EXPECT_EQ(text.find(name, found + 1), std::string::npos);
}

TEST_F(FuzzResultsTest, AFolderThatIsNotThereIsSaid) {
  EXPECT_FALSE(ResultsFile(PaxsimWorkloads(), "/nowhere/results", recipe_, {}).good());
}

TEST(FuzzTotalsTest, ALoadThatIsTooLightIsSaidOnceItCanBeTold) {
  SeedResult result;
  result.simulated = seconds{150};
  result.leader_changes = 11;
  result.crashes = 6;
  for (const Figure& figure : LockKind().figures) result.figures.push_back(figure.median_min + 2);
  result.figures[3] = 49;  // grants
  for (std::size_t mark = 1; mark < PaxsimWorkloads().marks().size(); ++mark)
    result.marks.Hit(mark);
  FuzzTotals totals(PaxsimWorkloads());
  for (int i = 0; i < 1'499; ++i) totals.Add(result);
  EXPECT_TRUE(totals.Shortfalls().empty());
  totals.Add(result);
  EXPECT_EQ(totals.Shortfalls(), (std::vector<std::string>{"49 grants at the median, wanted 50",
                                                           "1 marks were never hit"}));
}

TEST(FuzzTotalsTest, NothingIsAskedOfAWorkloadThatNoSeedRan) {
  WorkloadKind ran;
  ran.name = "ran";
  WorkloadKind other;
  other.name = "other";
  other.figures = {{"transfers", "transfers", 10}};
  other.marks = {{"transfer-repeated", "a transfer stands in the log twice"}};
  const Workloads workloads("bank", {ran, other});
  SeedResult result;
  result.workload = "ran";
  result.simulated = seconds{150};
  result.leader_changes = 11;
  result.crashes = 6;
  for (std::size_t mark = 0; mark + 1 < workloads.marks().size(); ++mark) result.marks.Hit(mark);
  FuzzTotals totals(workloads);
  for (int i = 0; i < 1'500; ++i) totals.Add(result);
  EXPECT_EQ(totals.Shortfalls(), std::vector<std::string>{});
  result.workload = "other";
  result.figures = {9};
  totals.Add(result);
  EXPECT_EQ(totals.Shortfalls(), (std::vector<std::string>{"9 transfers at the median, wanted 10",
                                                           "1 marks were never hit"}));
}

TEST(ProgressTest, SaysWhereARunIs) {
  FuzzTotals totals(PaxsimWorkloads());
  totals.Add(ResultOf(1));
  totals.Add(ResultOf(2, "INV-1"));
  EXPECT_EQ(ProgressText(totals, 10, 4.0),
            "   4 s: 2 of 10 seeds, 0.5/s, 0.0 simulated hours, 2 of " +
                std::to_string(PaxsimWorkloads().marks().size()) + " marks, 1 violations");
}

}  // namespace
}  // namespace paxos::sim::tools_results_test
