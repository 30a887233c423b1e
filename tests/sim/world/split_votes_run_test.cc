#include "sim/world/split_votes_run.h"

#include <gtest/gtest.h>

namespace paxos::sim::detail::split_votes_run_test {

TEST(SplitVotesRunTest, N2_ManyRecoveriesReplaceAVoteOfTheirOwn) {
  int runs = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    runs += RunWithSplitVotes(DrawSwarm(seed, {})) > 0 ? 1 : 0;
  EXPECT_GE(runs, 4);
}

}  // namespace paxos::sim::detail::split_votes_run_test
