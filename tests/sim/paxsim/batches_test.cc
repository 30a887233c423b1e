#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/paxsim/workloads.h"
#include "sim/tools/marks.h"
#include "sim/tools/run.h"

namespace paxos::sim::paxsim_batches_test {

// Runs short seeds with batches until the marks are hit.
void ExpectMarks(const std::string& workload, std::vector<std::string> missing) {
  const Workloads& workloads = PaxsimWorkloads();
  for (std::uint64_t seed = 1; seed <= 600 && !missing.empty(); ++seed) {
    const Recipe recipe{.workload = workload, .seed = seed, .noise = seconds{20}};
    if (!SwarmOf(recipe).classes.Has(FaultClass::kBatches)) continue;
    const SeedResult result = RunRecipe(workloads, recipe);
    ASSERT_EQ(result.tag, "") << FailureText(workloads, recipe, result);
    std::erase_if(missing, [&](const std::string& name) {
      return result.marks.Has(FindMark(workloads.marks(), name).value());
    });
  }
  EXPECT_EQ(missing, std::vector<std::string>{});
}

TEST(BatchesTest, AMachinesClientsMeetTroubleInTheMiddleOfABatch) {
  ExpectMarks("service",
              {"batch-answered", "batch-cancelled", "batch-overloaded", "batch-waits",
               "batch-sliced", "batch-regrouped", "batch-shared-read", "batch-failed-over"});
}

TEST(BatchesTest, LockClientsSendBatches) {
  ExpectMarks("locks", {"lock-batch-answered", "lock-batch-cancelled", "lock-batch-waits"});
}

TEST(BatchesTest, GatewaysSendBatches) {
  ExpectMarks("doors", {"lock-batch-answered", "lock-batch-regrouped"});
}

}  // namespace paxos::sim::paxsim_batches_test
