#include "tests/paxos/lone_replica.h"

namespace paxos::values::lagging_candidate_test {

class LaggingCandidateTest : public LoneReplicaTest {};

TEST_F(LaggingCandidateTest, F1_AsksForTheSnapshotAlsoIfItIsDeposedBeforeItsTimeOut) {
  replica_.emplace(NodeOf(n2), DurableState{}, now_);
  Campaign();
  Hear(n1, Promise{.ballot = B(1, 2), .chosen_prefix = S(9), .forgotten = S(5)});
  EXPECT_FALSE(Sent<FetchChosen>(n1));
  Hear(n3, Prepare{B(2, 3)});
  EXPECT_TRUE(Sent<FetchChosen>(n1));
}

}  // namespace paxos::values::lagging_candidate_test
