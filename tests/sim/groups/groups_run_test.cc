#include "sim/groups/groups_run.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <sstream>

#include "sim/judges/violation.h"

namespace paxos::sim::groups_run_test {

TEST(GroupsRunTest, GroupsOnSharedJournalsAndTrunksAreSafeIsolatedAndFailOverInTime) {
  const char* const wanted = std::getenv("QUORATE_GROUPS_SEEDS");
  std::istringstream words(wanted != nullptr ? wanted : "1 100");
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  ASSERT_TRUE(words >> first >> count) << "QUORATE_GROUPS_SEEDS='FIRST COUNT'";
  const ThrowingChecks throwing;
  detail::GroupsRunCounts counts;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    try {
      detail::RunGroups(seed, counts);
    } catch (const Violation& violation) {
      ADD_FAILURE() << "seed " << seed << ": " << violation.what;
    }
  }
  EXPECT_GT(counts.acknowledged, 0);
  EXPECT_GT(counts.reads, 0);
  EXPECT_GT(counts.journal.replayed, 0);
}

}  // namespace paxos::sim::groups_run_test
