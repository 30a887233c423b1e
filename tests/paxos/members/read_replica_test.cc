// M2: members that have no vote, and that nobody waits for.
#include "tests/net/golden.h"
#include "tests/paxos/lone_replica.h"
#include "tests/paxos/members/cluster.h"

namespace paxos::values::read_replica_test {

MemberInfo ReadsOnly(NodeId node) {
  return {.node = node, .priority = 9, .role = MemberRole::kReadReplica};
}

TEST(ReadReplicaGoldenTest, U1_IsStoredAndSentAsALearnerThatReplacesItself) {
  const Configuration members = Version(1, {Voter(n1), ReadsOnly(n4)});
  golden::ExpectBytesPinned("net", "Configuration.replica", ToText(members),
                            ConfigurationCommand(members));
  MemberInfo released = Learns(n4, n4);
  released.priority = 9;
  EXPECT_EQ(Encode(ReadsOnly(n4)), Encode(released));
  EXPECT_EQ(*Decode<Configuration>(Encode(members)), members);
  EXPECT_EQ(Encode(PeerStatus{.role = MemberRole::kReadReplica}),
            Encode(PeerStatus{.role = MemberRole::kLearner}));
}

TEST(ReadReplicaLogTest, M2_AnEntryThatMakesAVoterAReplicaIsIgnored) {
  Configurations known(1, kMembers);
  known.Pass(S(1), Version(1, {Voter(n1), Voter(n2), ReadsOnly(n3)}));
  EXPECT_EQ(known.newest().version, 0U);
}

class ReadReplicaTest : public ClusterTest {
 protected:
  void StartNew(NodeId node, std::uint32_t machine = 1) {
    SessionServerOptions options = OptionsOf(node, kCoreLevel);
    options.replica.levels.machine = machine;
    Start(options);
  }
  void FoundWithReplica() {
    for (const NodeId node : {n1, n2, n3, n4}) StartNew(node);
    Found();
    ASSERT_EQ(Change(AddMember{ReadsOnly(n4)}), "done: node 4 is a read replica");
  }
  void HangReplica() {
    is_lost_ = [](const Envelope& envelope) { return envelope.to == n4 || envelope.from == n4; };
  }
  void UpgradeVoters() {
    for (const NodeId node : {n1, n2, n3}) {
      Stop(node);
      StartNew(node, 2);
    }
  }
  void AskToRead() {
    LifeOf(n1).server.Read(now_, {ConnectionId{1}, RequestId{1}},
                           [this](const Asker& /*asker*/) { has_read_ = true; });
    Settle();
  }
  bool IsRaised() { return NodeAt(n1).members(now_).levels.machine == 2; }
  std::vector<NodeId> Voters() { return NodeAt(n1).replica().configurations().voters().voters(); }

  bool has_read_ = false;
};

TEST_F(ReadReplicaTest, M2_FollowsTheLogButNeitherVotesNorLeads) {
  FoundWithReplica();
  Submit(n1);
  Pass(5s);
  EXPECT_EQ(NodeAt(n4).status().applied, NodeAt(n1).status().applied);
  EXPECT_EQ(NodeAt(n4).status().health.no_progress, "");
  EXPECT_EQ(Said(NodeAt(n1).HandOver(now_, n4)), "refused: node 4 does not vote");
  NodeAt(n4).Campaign(now_);
  Pass(1s);
  ASSERT_EQ(Leader(), n1);
  Stop(n2);
  Stop(n3);
  Submit(n1);
  Pass(5s);
  EXPECT_EQ(LifeOf(n1).results, 1);
  EXPECT_EQ(Leader(), NodeId{});
}

TEST_F(ReadReplicaTest, M2_CommitsTakeNoTimeWhileItHangsAndAVoterIsDown) {
  FoundWithReplica();
  HangReplica();
  Stop(n3);
  for (int commits = 1; commits <= 100; ++commits) {
    Submit(n1);
    Settle();
    ASSERT_EQ(LifeOf(n1).results, commits);
    Pass(50ms);
  }
}

TEST_F(ReadReplicaTest, R1_NoReadWaitsForIt) {
  FoundWithReplica();
  HangReplica();
  Stop(n3);
  AskToRead();
  EXPECT_TRUE(has_read_);
}

TEST_F(ReadReplicaTest, R1_ReplicasConfirmNoRead) {
  FoundWithReplica();
  StartNew(n5);
  ASSERT_EQ(Change(AddMember{ReadsOnly(n5)}), "done: node 5 is a read replica");
  is_lost_ = [](const Envelope& envelope) { return envelope.to == n2 || envelope.to == n3; };
  AskToRead();
  EXPECT_FALSE(has_read_);
  is_lost_ = nullptr;
  EXPECT_TRUE(PassUntil([this] { return has_read_; }));
}

TEST_F(ReadReplicaTest, M2_OneThatIsDeadIsNotPromotedAndBlocksNoChange) {
  FoundWithReplica();
  Stop(n4);
  EXPECT_EQ(Change(Adding(n4)), "refused: node 4 is down or behind");
  StartNew(n5);
  EXPECT_NE(Change(Adding(n5, n4)).find("has no vote to pass on"), std::string::npos);
  EXPECT_EQ(Change(Adding(n5, n3)), "done: node 5 votes");
  EXPECT_EQ(Change(RemoveMember{n4}), "done: node 4 is removed");
}

TEST_F(ReadReplicaTest, M2_TakesThePlaceOfADeadVoterAndNeverGoesBack) {
  FoundWithReplica();
  Stop(n3);
  EXPECT_EQ(Change(Adding(n4, n3)), "done: node 4 votes");
  EXPECT_EQ(Change(AddMember{ReadsOnly(n4)}), "done: node 4 votes");
  EXPECT_EQ(Voters(), (std::vector{n1, n2, n4}));
}

TEST_F(ReadReplicaTest, M2_AnOldClientThatAddsItAgainDoesNotPromoteIt) {
  FoundWithReplica();
  EXPECT_TRUE(Change(AddMember{{.node = n4, .name = "r"}}).starts_with("refused"));
  EXPECT_EQ(Voters(), (std::vector{n1, n2, n3}));
}

TEST_F(ReadReplicaTest, U1_NoRaiseShutsOutOneThatIsBeingPromoted) {
  FoundWithReplica();
  UpgradeVoters();
  Pass(10s);
  const Slot proof = NodeAt(Leader()).replica().learner().prefix().next();  // [M3]
  is_lost_ = [proof](const Envelope& envelope) {
    const auto* vote = std::get_if<Accepted>(&envelope.message);
    return vote != nullptr && vote->slot > proof;
  };
  ASSERT_EQ(NodeAt(Leader()).ChangeMembers(now_, Adding(n4)).state, ChangeState::kUnderWay);
  Settle();
  Stop(n4);
  Pass(150ms);
  HangReplica();
  Pass(10s);
  EXPECT_EQ(Voters(), (std::vector{n1, n2, n3, n4}));
  EXPECT_FALSE(IsRaised());
}

TEST_F(ReadReplicaTest, N1_ALoneVoterWaitsForItAtItsStart) {
  FoundWithReplica();
  for (const NodeId node : {n2, n3}) ASSERT_TRUE(Change(RemoveMember{node}).starts_with("done"));
  Pass(2s);
  for (const NodeId node : {n1, n2, n3, n4}) Stop(node);
  SessionServerOptions options = OptionsOf(n1, kCoreLevel);
  options.replica.introductions_max = 1min;
  Start(options);
  Pass(5s);
  EXPECT_EQ(Leader(), NodeId{});
  StartNew(n4);
  EXPECT_TRUE(PassUntil([this] { return Leader() == n1; }));
}

TEST_F(ReadReplicaTest, U1_NoneJoinsBeforeAllUnderstandIt) {
  StartNew(n1);
  Found();
  EXPECT_EQ(ReasonOf(NodeAt(n1).ChangeMembers(now_, AddMember{ReadsOnly(n4)})),
            ErrorReason::kOldServers);
}

TEST_F(ReadReplicaTest, M2_AnUpgradeWaitsForItOnlyWhileItRuns) {
  FoundWithReplica();
  UpgradeVoters();
  Pass(10s);
  EXPECT_FALSE(IsRaised());
  Stop(n4);
  EXPECT_TRUE(PassUntil([this] { return IsRaised(); }));
  StartNew(n4, 2);
  EXPECT_TRUE(PassUntil([this] { return NodeAt(n4).members(now_).levels.machine == 2; }));
}

TEST_F(ReadReplicaTest, M2_OneThatHangsHoldsUpNeitherComparisonsNorUpgrades) {
  FoundWithReplica();
  EXPECT_EQ(NodeAt(n1).replica().comparison().members.size(), 4U);
  HangReplica();
  EXPECT_TRUE(PassUntil([this] { return NodeAt(n1).replica().comparison().members.size() == 3; }));
  UpgradeVoters();
  EXPECT_TRUE(PassUntil([this] { return IsRaised(); }));
}

class ReadReplicaDoubtTest : public LoneReplicaTest {
 protected:
  void StartAs(NodeId node, const DurableState& durable) {
    options_ = NodeOf(node);
    options_.alpha = 1;
    options_.levels.core = kCoreLevel;
    options_.has_joined = node == n4;
    options_.read_lease = 100ms;
    replica_.emplace(options_, durable, now_);
    for (const NodeId peer : {n1, n2, n3, n4})
      replica_->OnPeerLevels(peer, options_.announced_levels());
  }
  void Learn(Command command) {
    const SharedEntry entry{Entry{B(1, 1), {}, {std::move(command)}}};
    Hear(n1, ChosenRange{{{replica_->learner().prefix().next(), entry}}});
  }
  void Beat() { Hear(n1, Heartbeat{B(1, 1), 1, replica_->learner().prefix()}); }
  // The leader has answered that there is a third slot.
  void StartInDoubtAndAsk() {
    StartAs(n4, {.is_in_doubt = true});
    Learn(detail::RaiseWithInstance({.core = kCoreLevel}, {InstanceId{1}}));
    Learn(ConfigurationCommand(Version(1, {Voter(n1), Voter(n2), Voter(n3), ReadsOnly(n4)})));
    Wait(10s);
    EXPECT_FALSE(Sent<PreVote>(n1));
    Beat();
    EXPECT_TRUE(Sent<AskReadIndex>(n1));
    Hear(n1, ReadIndex{paxos::detail::UnleasedReadOf(options_), S(3)});
    Beat();
    EXPECT_TRUE(replica_->IsInDoubt());
  }

  ReplicaOptions options_;
};

TEST_F(ReadReplicaDoubtTest, N2_EndsWithAReadAndWithoutABallot) {
  StartInDoubtAndAsk();
  Learn("a command");
  Beat();
  EXPECT_FALSE(replica_->IsInDoubt());
}

TEST_F(ReadReplicaDoubtTest, N2_OneThatWasPromotedRecoversAsAVoter) {
  StartInDoubtAndAsk();
  Learn(ConfigurationCommand(Version(2, {Voter(n1), Voter(n2), Voter(n3), Voter(n4)})));
  Beat();
  EXPECT_TRUE(replica_->IsInDoubt());
  Wait(10s);
  EXPECT_TRUE(Sent<PreVote>(n1));
}

TEST_F(ReadReplicaDoubtTest, L1_NoLeaseAnswersThatRead) {
  StartAs(n1, {.read_lease = 100ms});
  now_ += 1s;
  Campaign();
  const Ballot ballot = *replica_->proposer().ballot();
  Hear(n2, Promise{ballot});
  Hear(n2, ReadLeaseAck{{ballot, 1}, 100ms});
  ASSERT_TRUE(replica_->HoldsReadLease(now_));
  Hear(n4, AskReadIndex{paxos::detail::UnleasedReadOf(options_)});
  EXPECT_FALSE(Sent<ReadIndex>(n4));
  Hear(n2, HeartbeatAck{ballot, 2});
  EXPECT_TRUE(Sent<ReadIndex>(n4));
  Hear(n4, AskReadIndex{{1, ReadId{1}}});
  EXPECT_TRUE(Sent<ReadIndex>(n4));
}

}  // namespace paxos::values::read_replica_test
