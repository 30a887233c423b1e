#include "paxos/members/introductions.h"

#include <gtest/gtest.h>

#include "paxos/replica/replica.h"
#include "tests/paxos/values.h"

namespace paxos::introductions_test {
namespace {

using namespace values;

const Instant kStart = At(1h);

// n3 of three nodes, which waits for its peers.
ReplicaOptions Waiting() {
  ReplicaOptions options = NodeOf(n3);
  options.introductions_max = 1s;
  return options;
}

TEST(IntroductionsTest, EndWhenEveryPeerWasMet) {
  Introductions introductions(Waiting());
  introductions.OnMet(n1);
  EXPECT_FALSE(introductions.AreOver(kStart));
  introductions.OnMet(n2);
  EXPECT_TRUE(introductions.AreOver(kStart));
}

TEST(IntroductionsTest, EndWithTimeForWhoeverIsOutOfReach) {
  Introductions introductions(Waiting());
  introductions.OnTime(kStart);
  EXPECT_FALSE(introductions.AreOver(kStart + 1s - 1ns));
  EXPECT_TRUE(introductions.AreOver(kStart + 1s));
}

TEST(IntroductionsTest, AReplayThatTakesLongIsNoTimeToMeetAnybody) {
  Introductions introductions(Waiting());
  EXPECT_FALSE(introductions.AreOver(kStart + 1h));
  introductions.OnTime(kStart + 1h);
  EXPECT_FALSE(introductions.AreOver(kStart + 1h));
}

TEST(IntroductionsTest, ALoneNodeHasNobodyToMeet) {
  ReplicaOptions options = NodeOf(n1, 1);
  options.introductions_max = 1s;
  EXPECT_TRUE(Introductions(options).AreOver(kStart));
}

// Whatever could make somebody count on it: a vote, an acceptance, a confirmed leader.
TEST(IntroductionsTest, N1_ANodeThatHasNotMetAllSaysNothing) {
  Replica replica(Waiting(), {}, kStart);
  replica.OnLinkUp(kStart, n1);
  for (const Message& message :
       {Message(PreVote{B(1, 1)}), Message(Prepare{B(1, 1)}),
        Message(Accept{B(1, 1), S(1), {}, NoOp(B(1, 1))}), Message(Heartbeat{B(1, 1), 1, {}, {}})})
    replica.Receive(kStart, Envelope{n1, n3, {}, message});
  replica.OnTime(kStart + 900ms);
  EXPECT_TRUE(replica.TakeOutput().empty());
  replica.OnLinkUp(kStart + 900ms, n2);
  replica.Receive(kStart + 900ms, Envelope{n1, n3, {}, Prepare{B(1, 1)}});
  EXPECT_EQ(replica.TakeOutput().send.size(), 1U);
}

}  // namespace
}  // namespace paxos::introductions_test
