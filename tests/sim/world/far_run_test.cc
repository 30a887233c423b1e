#include "sim/world/far_run.h"

#include <gtest/gtest.h>

#include "sim/judges/violation.h"

namespace paxos::sim::detail::far_run_test {

void ExpectNoViolation(void (*run)(const Swarm&)) {
  const ThrowingChecks throwing;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    try {
      run(DrawSwarm(seed, {}));
    } catch (const Violation& violation) {
      ADD_FAILURE() << "seed " << seed << ": " << violation.what;
    }
  }
}

TEST(FarRunTest, NodesThatAreFarApartChooseAllThatIsOffered) { ExpectNoViolation(RunFarApart); }

TEST(FarRunTest, NarrowLinksCarryNewCommandsAndHeartbeatsButNoCopies) {
  ExpectNoViolation(RunOnNarrowLinks);
}

TEST(FarRunTest, ADistantVoterClosesItsGapUnderLoad) { ExpectNoViolation(RunWithDistantVoter); }

TEST(FarRunTest, AFollowerThatIsCutOffFromTheLeaderGoesOnLearning) {
  ExpectNoViolation(RunWithOneLinkCut);
}

}  // namespace paxos::sim::detail::far_run_test
