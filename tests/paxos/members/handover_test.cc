// A leader makes way for another voter.
#include "tests/paxos/members/cluster.h"

namespace paxos::members_handover_test {
namespace {

using namespace values;

using Hints = std::vector<NotLeader>;

// n1 leads.
class HandoverTest : public ClusterTest {
 protected:
  void SetUp() override { Found(); }

  std::string HandOver(NodeId to = NodeId{}) { return Said(NodeAt(n1).HandOver(now_, to)); }
  void Prefer(NodeId node, std::uint32_t priority) {
    ASSERT_TRUE(Change(UpdateMember{.node = node, .priority = priority}).starts_with("done"));
  }
  template <class Kind>
  void Lose() {
    is_lost_ = [](const Envelope& sent) { return std::holds_alternative<Kind>(sent.message); };
  }
  // n1 has given up its ballot with a client's command waiting, and has not heard n2 lead.
  void HandOverUnheard() {
    is_lost_ = [](const Envelope& sent) {
      return sent.to == n1 && !std::holds_alternative<Prepare>(sent.message);
    };
    HandOver(n2);
    Submit(n1);
    Settle();
    ASSERT_EQ(Leader(), n2);
  }
};

TEST_F(HandoverTest, TakesNoTime) {
  EXPECT_EQ(HandOver(n3), "under way: node 3 is taking over");
  Settle();
  EXPECT_EQ(HandOver(n3), "done: node 3 leads");
  EXPECT_EQ(Leader(), n3);
}

TEST_F(HandoverTest, ToItselfIsDoneAtOnce) { EXPECT_EQ(HandOver(n1), "done: node 1 leads"); }

TEST_F(HandoverTest, OnlyTheLeaderHandsOver) {
  EXPECT_EQ(Said(NodeAt(n2).HandOver(now_, n3)), "not leader: this node does not lead");
}

TEST_F(HandoverTest, WhatIsInFlightIsChosenFirst) {
  Submit(n1);
  LifeOf(n1).server.Drain(now_);
  HandOver(n2);
  Settle();
  EXPECT_EQ(LifeOf(n1).results, 1);
  EXPECT_EQ(Leader(), n2);
}

TEST_F(HandoverTest, IsRefusedToWhoeverCannotLead) {
  NodeAt(n1).ChangeMembers(now_, Adding(n4));
  Settle();
  Stop(n3);
  EXPECT_EQ(HandOver(kStranger), "refused: node 9 is no member");
  EXPECT_EQ(HandOver(n4), "refused: node 4 does not vote");
  EXPECT_EQ(HandOver(n3), "refused: node 3 is down or behind");
  Stop(n2);
  EXPECT_EQ(HandOver(), "refused: no other voter is ready to lead");
}

TEST_F(HandoverTest, IsRefusedByTheOnlyVoter) {
  Change(RemoveMember{n2});
  Change(RemoveMember{n3});
  EXPECT_EQ(HandOver(), "refused: there is no other voter");
}

TEST_F(HandoverTest, ANewLeaderWaitsBeforeItCallsAVoterDown) {
  Stop(n3);
  NodeAt(n1).Campaign(now_);
  Settle();
  EXPECT_EQ(HandOver(n3), "under way: node 3 is down or behind");
}

// ---- when it fails

TEST_F(HandoverTest, ALostTakeOverIsSentAgain) {
  Lose<TakeOver>();
  HandOver(n2);
  Settle();
  is_lost_ = nullptr;
  Pass(50ms);
  EXPECT_EQ(Leader(), n2);
}

TEST_F(HandoverTest, CommandsWaitForAnElectionTimeOutAtMost) {
  Lose<TakeOver>();
  HandOver(n2);
  Submit(n1);
  Pass(490ms);
  EXPECT_EQ(LifeOf(n1).results, 0);
  Pass(10ms);
  EXPECT_EQ(LifeOf(n1).results, 1);
}

TEST_F(HandoverTest, OneThatFailedIsRefusedForAWhile) {
  Lose<TakeOver>();
  HandOver(n2);
  Pass(500ms);
  EXPECT_TRUE(HandOver(n2).starts_with("refused: a handover has just failed"));
  is_lost_ = nullptr;
  Pass(5s);
  EXPECT_EQ(HandOver(n2), "under way: node 2 is taking over");
}

TEST_F(HandoverTest, IsRefusedForAWhileAfterOneHasFailed) {
  Lose<TakeOver>();
  HandOver(n2);
  Pass(500ms);
  EXPECT_EQ(HandOver(n2),
            "refused: a handover has just failed: see whether the other voters' disks work, and "
            "ask again in a few seconds");
  Pass(4500ms);
  EXPECT_EQ(HandOver(n2), "under way: node 2 is taking over");
}

TEST_F(HandoverTest, EndsWhenTheSuccessorDies) {
  HandOver(n2);
  Submit(n1);
  Stop(n2);
  Settle();
  EXPECT_EQ(LifeOf(n1).results, 1);
}

// ---- priorities

TEST_F(HandoverTest, GoesToTheHighestPriorityIfNobodyIsNamed) {
  Prefer(n1, 2);
  Prefer(n3, 1);
  EXPECT_EQ(HandOver(n2),
            "refused: node 1 has a higher priority than node 2, and would take the lead back: "
            "change the priorities instead");
  EXPECT_EQ(HandOver(), "under way: node 3 is taking over");
}

TEST_F(HandoverTest, AHigherPriorityTakesTheLeadOnceItHasBeenSteady) {
  Stop(n3);
  Prefer(n3, 1);
  Start(OptionsOf(n3));
  Pass(1900ms);
  EXPECT_EQ(Leader(), n1);
  Pass(500ms);
  EXPECT_EQ(Leader(), n3);
}

TEST_F(HandoverTest, EqualPrioritiesLeaveTheLeaderAlone) {
  Prefer(n1, 1);
  Prefer(n2, 1);
  EXPECT_FALSE(PassUntil([&] { return Leader() != n1; }));
}

TEST_F(HandoverTest, OneThatNobodyAskedForIsNotTriedAgainAtOnce) {
  const auto is_handing_over = [&] { return NodeAt(n1).replica().IsHandingOver(); };
  Lose<TakeOver>();
  Prefer(n3, 1);
  ASSERT_TRUE(PassUntil(is_handing_over));
  const Instant first = now_;
  Pass(500ms);
  ASSERT_TRUE(PassUntil(is_handing_over));
  EXPECT_GE(now_ - first, 5s);
}

// ---- clients

TEST_F(HandoverTest, ClientsAreSentOnOnlyOnceTheSuccessorLeads) {
  HandOverUnheard();
  Submit(n1);
  Settle();
  EXPECT_EQ(LifeOf(n1).sent_elsewhere, Hints{});
  is_lost_ = nullptr;
  Pass(50ms);
  EXPECT_EQ(LifeOf(n1).sent_elsewhere, (Hints{{n2, "b:2"}, {n2, "b:2"}}));
}

TEST_F(HandoverTest, ClientsAreHeldBackForAnElectionTimeOutAtMost) {
  HandOverUnheard();
  Pass(500ms);
  EXPECT_EQ(LifeOf(n1).sent_elsewhere, Hints{NotLeader{}});
}

TEST_F(HandoverTest, AClientThatHasGoneIsNotAnswered) {
  HandOverUnheard();
  LifeOf(n1).server.OnDisconnect(ConnectionId{1});
  Pass(500ms);
  EXPECT_EQ(LifeOf(n1).sent_elsewhere, Hints{});
}

TEST_F(HandoverTest, AServerWhoseDiskFailsHoldsNobodyBack) {
  HandOverUnheard();
  NodeAt(n1).OnWriteFailed(Status(ErrorCode::kIo, "no space left"));
  Settle();
  EXPECT_EQ(LifeOf(n1).sent_elsewhere, Hints{NotLeader{}});
}

TEST_F(HandoverTest, NoMoreClientsAreHeldBackThanMayBePending) {
  SessionServerOptions options = OptionsOf(n1);
  options.requests.requests_max = 2;
  Stop(n1);
  Start(options);
  Found();
  HandOverUnheard();
  for (int i = 0; i < 2; ++i, Settle()) Submit(n1);
  EXPECT_EQ(LifeOf(n1).sent_elsewhere.size(), 1U);
}

}  // namespace
}  // namespace paxos::members_handover_test
