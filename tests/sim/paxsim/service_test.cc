#include "sim/paxsim/service.h"

#include <gtest/gtest.h>

#include "sim/machine/marks.h"
#include "sim/tools/run.h"

namespace paxos::sim::paxsim_service_test {

TEST(ServiceWorkloadTest, FewSeedsReachTheMomentsThatItsJudgesAreFor) {
  const Workloads workloads("paxsim", {ServiceKind()});
  MarkSet missing;
  for (const MachineMark mark : {MachineMark::kLevelRisesInSlice, MachineMark::kRenewedAhead,
                                 MachineMark::kHollowSnapshot, MachineMark::kSwitchFails})
    missing.Hit(workloads.MarksBefore(workloads.kinds().front()) + static_cast<std::size_t>(mark));
  for (std::uint64_t seed = 1; seed <= 100 && missing.size() > 0; ++seed) {
    Recipe recipe{.workload = "service", .seed = seed};
    recipe.noise = seconds{30};
    const SeedResult result = RunRecipe(workloads, recipe);
    ASSERT_EQ(result.tag, "") << FailureText(workloads, recipe, result);
    missing = missing.Without(result.marks);
  }
  EXPECT_EQ(missing.size(), 0U);
}

}  // namespace paxos::sim::paxsim_service_test
