// Which workload a seed runs, that everybody who is given the seed runs the same, and what a
// program may call its workloads.
#include "sim/paxsim/workloads.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>

#include "sim/judges/paxos_marks_table.h"
#include "sim/ledger.h"
#include "sim/tools/results.h"
#include "sim/tools/run.h"
#include "sim/tools/workers.h"

namespace paxos::sim::tools_workloads_test {
namespace {

Recipe Both(std::uint64_t seed) { return Recipe{.workload = kBothWorkloads, .seed = seed}; }

std::uint64_t FirstSeedOf(const std::string& workload) {
  std::uint64_t seed = 1;
  while (PaxsimWorkloads().NameOf(Both(seed)) != workload) ++seed;
  return seed;
}

TEST(ShareTest, EachWorkloadGetsAFairPartOfTheSeeds) {
  for (const char* workload : {"locks", "ledger", "doors", "service"}) {
    int seeds = 0;
    for (std::uint64_t seed = 1; seed <= 1'000; ++seed)
      seeds += PaxsimWorkloads().NameOf(Both(seed)) == workload ? 1 : 0;
    EXPECT_GE(seeds, 170) << workload;
    EXPECT_LE(seeds, 370) << workload;
  }
}

TEST(ShareTest, AWorkloadThatIsGivenIsKept) {
  Recipe recipe = Both(FirstSeedOf("locks"));
  recipe.workload = "ledger";
  EXPECT_EQ(PaxsimWorkloads().NameOf(recipe), "ledger");
}

TEST(ShareTest, ASeedIsTheSameRunAmongManyAndAlone) {
  for (const char* workload : {"locks", "ledger", "doors", "service"}) {
    Recipe recipe = Both(FirstSeedOf(workload));
    recipe.noise = seconds{5};
    const SeedResult alone = RunRecipe(PaxsimWorkloads(), recipe);
    EXPECT_EQ(alone.workload, workload);
    EXPECT_EQ(RunnerOf(PaxsimWorkloads(), recipe)(recipe.seed), alone);
    recipe.workload = workload;
    EXPECT_EQ(RunRecipe(PaxsimWorkloads(), recipe), alone);
  }
}

TEST(ShareTest, TheReplayLineNamesTheWorkloadThatTheSeedDrew) {
  const std::uint64_t seed = FirstSeedOf("ledger");
  const std::string command = ReplayCommand(PaxsimWorkloads(), Both(0), seed);
  EXPECT_EQ(command, "paxsim replay --seed " + std::to_string(seed) + " --workload ledger");
}

// Results of a time when every seed of a run had one workload.
TEST(ShareTest, SeedsThatRanAnotherWorkloadThanTheyDrawRunAgain) {
  const std::string name = testing::TempDir() + "quorate_share_results";
  const std::uint64_t locks = FirstSeedOf("locks");
  const std::uint64_t ledger = FirstSeedOf("ledger");
  std::ofstream file(name);
  file << R"({"world":"00","workload":"locks","nodes":0,"without":"none"})" << '\n';
  for (const std::uint64_t seed : {locks, ledger})
    file << R"({"seed":)" << seed << R"(,"new_marks":[],"tag":""})" << '\n';
  file.close();
  EXPECT_EQ(LoadResults(PaxsimWorkloads(), name, Both(0))->seeds, std::set<std::uint64_t>{locks});
  EXPECT_EQ(LoadResults(PaxsimWorkloads(), name, Recipe{})->seeds,
            (std::set<std::uint64_t>{locks, ledger}));
  std::remove(name.c_str());
}

// ---- names ----------------------------------------------------------------------------------

WorkloadKind KindOf(const std::string& name, const std::vector<Figure>& figures,
                    const std::vector<Mark>& marks) {
  WorkloadKind kind;
  kind.name = name;
  kind.make = [](const Swarm&) { return std::make_unique<LedgerWorkload>(LedgerOptions{}); };
  kind.figures = figures;
  kind.marks = marks;
  return kind;
}

TEST(WorkloadsTest, KindsWithTheSameMarksShareThem) {
  const std::vector<Mark> same = {{"x", "an x"}, {"y", "a y"}};
  const Workloads workloads(
      "own", {KindOf("a", {}, same), KindOf("b", {}, {{"z", "a z"}}), KindOf("c", {}, same)});
  const std::size_t first = PaxosMarkTable().size();
  EXPECT_EQ(workloads.marks().size(), first + 3);
  EXPECT_EQ(workloads.MarksBefore(workloads.kinds()[0]), first);
  EXPECT_EQ(workloads.MarksBefore(workloads.kinds()[1]), first + 2);
  EXPECT_EQ(workloads.MarksBefore(workloads.kinds()[2]), first);
}

TEST(WorkloadsTest, ANameThatMeansTwoThingsIsRefused) {
  const auto make = [](const std::vector<WorkloadKind>& kinds) { Workloads("own", kinds); };
  const WorkloadKind plain = KindOf("a", {}, {});
  EXPECT_DEATH(make({plain, plain}), "check \\[NAMES\\].*\"a\"");
  EXPECT_DEATH(make({KindOf("a", {{"n", "n"}, {"n", "m"}}, {})}), "check \\[NAMES\\].*\"n\"");
  for (const char* field : {"seed", "commands", "world"})
    EXPECT_DEATH(make({KindOf("a", {{field, "own"}}, {})}), "check \\[NAMES\\]") << field;
  const Mark shared{"x", "an x"};
  EXPECT_DEATH(make({KindOf("a", {}, {shared}), KindOf("b", {}, {shared, {"y", "a y"}})}),
               "check \\[NAMES\\].*\"x\"");
}

// The ledger counts one thing.
TEST(WorkloadsTest, AWorkloadThatCountsOtherThingsThanItsKindNamesIsRefused) {
  const Workloads workloads("own", {KindOf("a", {{"n", "n"}, {"m", "m"}}, {})});
  Recipe recipe{.workload = "a", .seed = 1};
  recipe.noise = seconds{1};
  EXPECT_DEATH(RunRecipe(workloads, recipe), "check \\[FIGURES\\]");
}

}  // namespace
}  // namespace paxos::sim::tools_workloads_test
