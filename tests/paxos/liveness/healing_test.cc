#include "tests/paxos/lone_replica.h"

namespace paxos::values {
namespace {

using HealingTest = LoneReplicaTest;

// Its state is from before it joined, and the founder that it knows of is gone.
TEST_F(HealingTest, H1_AsksWhoeverItIsConnectedTo) {
  ReplicaOptions options;
  options.self = n3;
  options.life = 1;
  options.membership = Membership({n1, n3});
  DurableState durable;
  durable.chosen_prefix = S(2);
  replica_.emplace(options, durable, now_);
  replica_->BeginHealing(Learner::Loss::kEntry);
  replica_->OnLinkUp(now_, n2);
  bool has_asked = false;
  for (int i = 0; i < 10 && !has_asked; ++i) {
    Wait(8 * options.retransmit_interval);
    has_asked = Sent<FetchChosen>(n2);
  }
  EXPECT_TRUE(has_asked);
}

}  // namespace
}  // namespace paxos::values
