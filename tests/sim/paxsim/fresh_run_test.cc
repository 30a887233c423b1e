// A seed is the same run in a process that did nothing else and in one that ran others before: no
// state of the process, no address and no order of allocations shows.
#include <gtest/gtest.h>
#include <stdio.h>

#include <set>
#include <string>

#include "sim/paxsim/workloads.h"
#include "sim/tools/run.h"
#include "test_paths.h"

namespace paxos::sim::paxsim_fresh_run_test {
namespace {

Recipe RecipeOf(std::uint64_t seed) {
  return PaxsimWorkloads().RecipeFor(Recipe{.workload = kBothWorkloads}, seed);
}

std::string OutputOf(const std::string& command) {
  FILE* pipe = ::popen(command.c_str(), "r");
  std::string text;
  for (int c = ::fgetc(pipe); c != EOF; c = ::fgetc(pipe)) text += static_cast<char>(c);
  ::pclose(pipe);
  return text;
}

TEST(FreshProcessTest, ASeedIsTheSameRunThere) {
  for (const std::uint64_t seed : {11U, 12U, 19U}) {
    const std::string here =
        SummaryText(PaxsimWorkloads(), RunRecipe(PaxsimWorkloads(), RecipeOf(seed)));
    const std::string there = OutputOf(PAXSIM_WORD " run --seed " + std::to_string(seed));
    EXPECT_EQ(there, here + "\n");
  }
}

TEST(FreshProcessTest, WhatRanBeforeInAProcessDoesNotShow) {
  const SeedResult first = RunRecipe(PaxsimWorkloads(), RecipeOf(21));
  RunRecipe(PaxsimWorkloads(), RecipeOf(22));
  EXPECT_EQ(RunRecipe(PaxsimWorkloads(), RecipeOf(21)), first);
}

TEST(FreshProcessTest, SeedsOfTheLockServiceDiffer) {
  std::set<std::uint64_t> hashes;
  for (std::uint64_t seed = 1; seed <= 8; ++seed)
    hashes.insert(RunRecipe(PaxsimWorkloads(), RecipeOf(seed)).hash);
  EXPECT_EQ(hashes.size(), 8U);
}

}  // namespace
}  // namespace paxos::sim::paxsim_fresh_run_test
