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

TEST_F(HealingTest, H1_WishesForALaterSnapshotThanItsHollowOne) {
  ReplicaOptions options;
  options.self = n3;
  options.life = 1;
  options.membership = Membership({n1, n2, n3});
  options.levels.core = kSnapshotLevel;
  DurableState durable;
  durable.chosen_prefix = S(9);
  durable.snapshot = {S(5), {B(1, 1), {}, CommandIndex{5}, options.levels}};
  durable.checkpoint.emplace();  // its database is an old one
  replica_.emplace(options, durable, now_);
  replica_->BeginHealing(Learner::Loss::kEntry);
  for (const NodeId peer : {n1, n2}) {
    replica_->OnPeerLevels(peer, options.levels);
    replica_->OnLinkUp(now_, peer);
  }
  SnapshotInfo of_peer = durable.snapshot;
  of_peer.bytes = 100;
  const auto is_stored = [&] {
    replica_->Receive(now_, {n2, n3, {}, SnapshotOffer{of_peer}});
    return !replica_->TakeOutput().snapshots.store.empty();
  };
  EXPECT_FALSE(is_stored());
  Hear(n2, SnapshotOffer{of_peer});
  EXPECT_FALSE(Sent<FetchSnapshot>(n2)) << "it has just wished";
  now_ += options.retransmit_interval;
  Hear(n2, SnapshotOffer{of_peer});
  EXPECT_TRUE(Sent<FetchSnapshot>(n2));
  of_peer.mark = S(4);
  EXPECT_FALSE(is_stored());
  of_peer.mark = S(6);
  EXPECT_TRUE(is_stored());
}

TEST_F(HealingTest, H1_ANodeWhoseSnapshotIsBeingReadDoesNotClaimToWriteTheNext) {
  ReplicaOptions options = NodeOf(n3);
  options.levels.core = kSnapshotLevel;
  DurableState durable;
  durable.chosen_prefix = durable.forgotten = S(5);
  durable.snapshot = {S(5), {B(1, 1), {}, CommandIndex{5}, options.levels}, 100};
  SnapshotInfo wanted = durable.snapshot;
  wanted.mark = S(6);
  for (const bool is_read : {false, true}) {
    replica_.emplace(options, durable, now_);
    for (const NodeId peer : {n1, n2}) replica_->OnPeerLevels(peer, options.levels);
    Hear(n1, ChosenRange{{{S(6), SharedEntry(Entry{B(1, 1), {}, {"a"}})}}});
    if (is_read) replica_->OnSnapshotRead(now_);
    Hear(n2, WishFor(wanted));
    EXPECT_EQ(Sent<SnapshotOffer>(n2), !is_read);
  }
}

}  // namespace
}  // namespace paxos::values
