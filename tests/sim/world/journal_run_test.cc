#include "sim/world/journal_run.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace paxos::sim::journal_run_test {

TEST(JournalRunTest, D1_EachGroupKeepsWhatWasReportedOrKnowsOfTheLoss) {
  const char* const wanted = std::getenv("QUORATE_JOURNAL_SEEDS");
  detail::JournalRunCounts counts;
  for (std::uint64_t seed = wanted != nullptr ? std::stoull(wanted) : 200; seed > 0; --seed) {
    SCOPED_TRACE(seed);
    detail::RunOnJournal(seed, counts);
  }
  EXPECT_GT(counts.replayed, 0);
  EXPECT_GT(counts.refused, 0);
  EXPECT_GT(counts.in_doubt, 0);
  EXPECT_GT(counts.healed, 0);
}

}  // namespace paxos::sim::journal_run_test
