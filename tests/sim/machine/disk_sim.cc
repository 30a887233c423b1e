// The library's side of machines on disk and of subscriptions in the simulator: faster than
// jobs_sim, which spends its time in SQLite.
#include "tests/sim/machine/filed_tally.h"

int main(int argc, char** argv) {
  using paxos::sim::machine_testing::FiledTally;
  auto test = paxos::sim::machine_testing::FiledTestOf<FiledTally>();
  test.name = "disk";
  return paxos::sim::SimulateMachine(test, argc, argv);
}
