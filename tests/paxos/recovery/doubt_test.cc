#include "tests/paxos/lone_replica.h"

namespace paxos::values::doubt_test {

// n2 of three, whose last record may have been a vote for n1.
class DoubtTest : public LoneReplicaTest {
 protected:
  DoubtTest() {
    replica_.emplace(options_, DurableState{.promised = B(1, 1), .is_in_doubt = true}, now_);
  }

  template <class Kind>
  [[nodiscard]] Kind Last() const {
    Kind last;
    for (const Outgoing& outgoing : sent_)
      if (const auto* message = std::get_if<Kind>(&outgoing.message)) last = *message;
    return last;
  }
  Ballot PrepareToRecover() {
    Wait(options_.election_timeout_max);
    const PreVoteReply reply{Last<PreVote>().ballot, B(7, 3)};
    Hear(n1, reply);
    EXPECT_FALSE(Sent<Prepare>(n1));
    Hear(n3, reply);
    return Last<Prepare>().ballot;
  }

  const ReplicaOptions options_ = NodeOf(n2);
  const SharedEntry entry_{Entry{B(1, 1), {}, {"first holder"}}};
};

TEST_F(DoubtTest, N2_NeitherVotesNorPromisesNorConfirmsReadsNorLeads) {
  for (const Message& message :
       std::vector<Message>{Prepare{B(2, 3)}, Accept{B(2, 3), S(1), {}, entry_},
                            Heartbeat{B(2, 3), 1}, TakeOver{B(2, 3)}}) {
    Hear(n3, message);
    EXPECT_TRUE(sent_.empty()) << ToText(message);
  }
  Campaign();
  EXPECT_TRUE(sent_.empty());
  EXPECT_NE(replica_->health(now_).no_progress.find("bad record"), std::string::npos);
}

TEST_F(DoubtTest, N2_HasItsLostVoteAgainOnceAllHavePromised) {
  const Ballot ballot = PrepareToRecover();
  EXPECT_EQ(ballot, B(1'000'000, 2));
  Hear(n3, Promise{ballot});
  EXPECT_TRUE(replica_->IsInDoubt());
  Hear(n1, Promise{.ballot = ballot, .accepted = {{S(1), B(1, 1), entry_}}});
  EXPECT_FALSE(replica_->IsLeading());
  Hear(n3, Prepare{B(1'000'001, 3)});
  EXPECT_EQ(Last<Promise>().accepted, (std::vector<AcceptedEntry>{{S(1), ballot, entry_}}));
}

TEST_F(DoubtTest, N2_FirstLearnsWhatAPeerKnowsToBeChosen) {
  const Ballot ballot = PrepareToRecover();
  Hear(n3, Promise{ballot});
  Hear(n1, Promise{ballot, S(1)});
  EXPECT_TRUE(replica_->IsInDoubt() && Sent<FetchChosen>(n1));
  Hear(n1, ChosenRange{{{S(1), entry_}}});
  EXPECT_FALSE(replica_->IsInDoubt());
}

TEST_F(DoubtTest, N2_DeposesNoLeaderWhileItWaitsForWhatThatHadChosen) {
  const auto asks_within_a_time_out = [this](Slot mark) {
    bool has_asked = false;
    for (int beat = 0; beat < 4; ++beat) {
      Hear(n1, Heartbeat{B(1, 1), 1, mark});
      Wait(options_.election_timeout_min - 1ms);
      has_asked |= Sent<PreVote>(n1);
    }
    return has_asked;
  };
  EXPECT_FALSE(asks_within_a_time_out(S(1)));
  Hear(n1, ChosenRange{{{S(1), entry_}}});
  EXPECT_TRUE(asks_within_a_time_out(S(9)));
  Hear(n1, Promise{PrepareToRecover(), S(9)});
  Hear(n3, Preempted{*replica_->proposer().ballot(), B(1'000'001, 3)});
  EXPECT_FALSE(asks_within_a_time_out(S(9)));
}

// That release would campaign in the next round, and get this node's promise.
TEST_F(DoubtTest, N2_NeverTellsTheThirdReleaseTheRoundBeforeARecovery) {
  Wait(options_.election_timeout_max);
  const PreVoteReply reply{Last<PreVote>().ballot, B(7, 3)};
  Hear(n1, reply);
  replica_->Receive(now_, {n3, n2, {}, reply});
  Hear(n3, PreVote{B(8, 3)});
  EXPECT_EQ(Last<PreVoteReply>().promised, B(1'000'000, 2));
}

TEST_F(DoubtTest, N2_HelpsAnotherNodeToRecover) {
  Hear(n3, Prepare{B(1'000'000, 3)});
  EXPECT_TRUE(Sent<Promise>(n3));
  EXPECT_TRUE(replica_->IsInDoubt());
}

TEST_F(DoubtTest, N2_NoOtherCampaignTakesARecoveryBallot) {
  replica_.emplace(options_, DurableState{.promised = B(999'999, 1)}, now_);
  Campaign();
  EXPECT_EQ(Last<Prepare>().ballot, B(1'000'001, 2));
}

TEST_F(DoubtTest, N2_FetchesTheLogWithoutALeader) {
  Wait(options_.election_timeout_max);
  EXPECT_TRUE(Sent<FetchChosen>(n1));
}

TEST_F(DoubtTest, N2_WaitsForTheVotersOfAnAcceptedChangeUntilItsSlotIsChosen) {
  const Configuration change{.version = 1, .members = {{n1}, {n2}, {NodeId{4}}}};
  const SharedEntry changing{Entry{B(1, 1), {}, {ConfigurationCommand(change)}}};
  const Ballot ballot = PrepareToRecover();
  Hear(n3, Promise{ballot});
  Hear(n1, Promise{.ballot = ballot, .accepted = {{S(1), B(1, 1), changing}}});
  EXPECT_TRUE(replica_->IsInDoubt());
  Hear(n1, ChosenRange{{{S(1), entry_}}});
  EXPECT_FALSE(replica_->IsInDoubt());
}

TEST_F(DoubtTest, N2_ReportsARecoveryBallotThatItHasOnlyPrepared) {
  replica_.emplace(options_, DurableState{.ballot_used = B(1'000'000, 2), .is_in_doubt = true},
                   now_);
  Hear(n3, PreVote{B(5, 3)});
  EXPECT_EQ(Last<PreVoteReply>().promised, B(1'000'000, 2));
}

TEST_F(DoubtTest, N2_NeedsALeavingMemberOnlyWhileThatVotes) {
  ReplicaOptions options = options_;
  options.levels.core = kMembersLevel;
  const Configuration before{.version = 1, .from = S(1), .members = {{n1}, {n2}, {n3}}};
  Configuration change{.version = 2, .from = S(9), .members = before.members};
  change.members[0].role = MemberRole::kLeaving;
  for (const bool votes : {true, false}) {
    DurableState disk{.is_in_doubt = true};
    disk.chosen_prefix = disk.forgotten = disk.snapshot.mark = votes ? S(7) : S(8);
    disk.snapshot.members.configurations =
        votes ? std::vector{before, change} : std::vector{change};
    replica_.emplace(options, disk, now_);
    Wait(options.election_timeout_max);
    Hear(n3, PreVoteReply{Last<PreVote>().ballot, B(7, 3)});
    EXPECT_EQ(Sent<Prepare>(n3), !votes);
  }
}

TEST_F(DoubtTest, N2_WaitsForALatePromiseWhileTheOthersHaveALeaderAgain) {
  Hear(n1, Heartbeat{B(1, 1), 1});
  const Ballot ballot = PrepareToRecover();
  Hear(n1, Promise{ballot});
  for (int beat = 0; beat < 15; ++beat) {
    Hear(n1, Heartbeat{B(1'000'001, 1), 1});
    Wait(options_.election_timeout_max);
    EXPECT_FALSE(Sent<PreVote>(n1));
  }
  Hear(n3, Promise{ballot});
  EXPECT_FALSE(replica_->IsInDoubt());
}

TEST_F(DoubtTest, N2_PromisesNoRecoveryThatLeavesOutAVoter) {
  Hear(n3, Prepare{B(500'000, 3)});
  EXPECT_FALSE(Sent<Promise>(n3));
}

// n2 of three, which did not stop cleanly.
class UncleanStopTest : public DoubtTest {
 protected:
  UncleanStopTest() {
    replica_.emplace(options_, DurableState{.promised = B(1, 1), .was_interrupted = true}, now_);
  }

  // Its log ends at slot 7, and it has waited for a leader in vain.
  void RestartWith(const std::vector<Configuration>& configurations) {
    ReplicaOptions options = options_;
    options.levels.core = kCoreLevel;
    DurableState disk{.was_interrupted = true};
    disk.chosen_prefix = disk.forgotten = disk.snapshot.mark = S(7);
    disk.snapshot.members.configurations = configurations;
    replica_.emplace(options, disk, now_);
    replica_->OnPeerLevels(n3, options.levels);
    Wait(options.election_timeout_max);
  }

  // n3 answers each question, and `also` happens as often. Returns how long that went on.
  template <class Also>
  Duration TimeUntilItPrepares(const Also& also) {
    const Instant began = now_;
    while (!Sent<Prepare>(n3) && now_ - began < 1min) {
      also();
      Wait(options_.election_timeout_max);
      if (Sent<PreVote>(n3)) Hear(n3, PreVoteReply{Last<PreVote>().ballot, B(1, 1)});
    }
    return now_ - began;
  }
};

// n4 has replaced n1, and n3 is down. So n2 and n4 are a majority, of which only n4 knows.
TEST_F(UncleanStopTest, N2_FetchesFromAVoterThatHasJoinedWhileItWasAway) {
  RestartWith({});
  Hear(n3, Heartbeat{B(1, 3), 1, S(20)});  // its last one
  Hear(n3, ReadIndex{Last<AskReadIndex>().read, S(20)});
  Hear(n4, PreVote{B(2, 4)});
  bool has_asked = false;
  for (const Instant end = now_ + 20s; now_ < end && !has_asked; has_asked = Sent<FetchChosen>(n4))
    Wait(options_.retransmit_interval);
  EXPECT_TRUE(has_asked);
}

TEST_F(UncleanStopTest, N2_ElectsNoLeaderBeforeItHasRecovered) {
  Hear(n3, Prepare{B(2, 3)});
  EXPECT_FALSE(Sent<Promise>(n3));
  EXPECT_EQ(replica_->Diagnose(now_, {}).verdict.state, ServerState::kWaiting);
}

TEST_F(UncleanStopTest, N2_VotesAgainOnceItHasWhatTheLeaderHadChosen) {
  Hear(n1, Heartbeat{B(4, 1), 1});
  Hear(n1, ReadIndex{Last<AskReadIndex>().read, S(1)});
  EXPECT_TRUE(replica_->IsRecovering());
  Hear(n1, ChosenRange{{{S(1), entry_}}});
  EXPECT_TRUE(Sent<HeartbeatAck>(n1));
  EXPECT_EQ(replica_->acceptor().promised(), B(4, 1));
}

TEST_F(UncleanStopTest, N2_DeposesNoLeaderWhoseReplyOvertakesItsHeartbeat) {
  Wait(options_.election_timeout_max);
  const Ballot asked = Last<PreVote>().ballot;
  Hear(n1, PreVoteReply{asked, B(1, 1)});
  Hear(n3, PreVoteReply{asked, B(1, 1)});
  EXPECT_FALSE(Sent<Prepare>(n1));
}

TEST_F(UncleanStopTest, N2_RecoversBesideALeaderThatAnswersNoRead) {
  const Duration waited = TimeUntilItPrepares([this] { Hear(n1, Heartbeat{B(1, 1), 1}); });
  EXPECT_TRUE(waited >= 5s && waited < 15s) << waited.count();
}

TEST_F(UncleanStopTest, N2_RecoversWithoutAVoterThatStaysAwayForTheWholeWait) {
  const Duration waited = TimeUntilItPrepares([] {});
  EXPECT_TRUE(waited >= 5s && waited <= 6s) << waited.count();
  const Ballot ballot = Last<Prepare>().ballot;
  EXPECT_EQ(ballot, B(500'000, 2));
  Hear(n3, Promise{.ballot = ballot, .accepted = {{S(1), B(1, 1), entry_}}});
  EXPECT_FALSE(replica_->IsRecovering());
  EXPECT_NE(replica_->acceptor().Find(S(1)), nullptr);
}

TEST_F(UncleanStopTest, N2_TheWaitBeginsWhenAMajorityHasAnswered) {
  for (int i = 0; i < 100; ++i) Wait(options_.election_timeout_max);
  EXPECT_GE(TimeUntilItPrepares([] {}), 5s);
}

TEST_F(UncleanStopTest, N2_WaitsLongerForAVoterThatIsStarting) {
  const Duration waited = TimeUntilItPrepares([this] { replica_->OnPeerStarting(now_, n1); });
  EXPECT_TRUE(waited >= 30s && waited <= 31s) << waited.count();
}

TEST_F(UncleanStopTest, N2_NeedsAQuorumOfTheVotersOfAnAcceptedChange) {
  const Configuration change{.version = 1, .members = {{n1}, {n2}}};
  const SharedEntry changing{Entry{B(1, 1), {}, {ConfigurationCommand(change)}}};
  TimeUntilItPrepares([] {});
  Hear(n3, Promise{.ballot = Last<Prepare>().ballot, .accepted = {{S(1), B(1, 1), changing}}});
  EXPECT_TRUE(replica_->IsRecovering());
}

TEST_F(UncleanStopTest, N2_NeedsNoQuorumOfTheVotersOfAVoidChange) {
  const Configuration change{.version = 1, .members = {{n1}, {n2}}};
  const SharedEntry changing{Entry{B(1, 1), {}, {ConfigurationCommand(change)}}};
  TimeUntilItPrepares([] {});
  const Ballot ballot = Last<Prepare>().ballot;
  Hear(n3, Promise{ballot, S(1), {}, {{S(2), B(1, 1), changing}}});
  Hear(n3, ChosenRange{{{S(1), SharedEntry{Entry{B(2, 3), {}, {}}}}}});
  EXPECT_FALSE(replica_->IsRecovering());
}

TEST_F(UncleanStopTest, N2_ASoleVoterDoesNotWait) {
  ReplicaOptions options = options_;
  options.membership = Membership({n2});
  replica_.emplace(options, DurableState{.was_interrupted = true}, now_);
  Campaign();
  EXPECT_TRUE(Sent<Prepare>(n2));
}

TEST_F(UncleanStopTest, N2_OneOfTwoVotersWaitsForAThirdThatItsLostVotesHaveAdded) {
  RestartWith({{.version = 1, .from = S(1), .members = {{n1}, {n2}}}});
  Hear(n1, PreVoteReply{Last<PreVote>().ballot, B(1, 2)});
  const Configuration three{.version = 3, .members = {{n1}, {n2}, {n3}}};
  const SharedEntry changing{Entry{B(1, 2), {}, {ConfigurationCommand(three)}}};
  ASSERT_TRUE(Sent<Prepare>(n1));
  Hear(n1, Promise{.ballot = Last<Prepare>().ballot,
                   .chosen_prefix = S(7),
                   .accepted = {{S(8), B(1, 2), changing}}});
  EXPECT_TRUE(replica_->IsRecovering());
}

TEST_F(UncleanStopTest, N2_TwoVotersRecoverIfTheyMayHavePromotedAReadReplica) {
  Configuration members{.version = 1, .from = S(1), .members = {{n1}, {n2}, {n3}}};
  members.members[2].role = MemberRole::kReadReplica;
  RestartWith({members});
  EXPECT_TRUE(replica_->IsRecovering());
  Hear(n1, PreVoteReply{Last<PreVote>().ballot, B(1, 1)});
  Wait(options_.election_timeout_max);
  Hear(n1, PreVoteReply{Last<PreVote>().ballot, B(1, 1)});
  Hear(n1, Promise{.ballot = Last<Prepare>().ballot});
  EXPECT_FALSE(replica_->IsRecovering());
}

TEST_F(UncleanStopTest, N2_StopsFetchingWhenItsDoubtTurnsOutNeedless) {
  Configuration before{.version = 1, .from = S(1), .members = {{n1}, {n2}, {n3}}};
  before.members[1].role = MemberRole::kLearner;
  before.members[2].role = MemberRole::kReadReplica;
  RestartWith({before, {.version = 2, .from = S(9), .members = {{n2}, before.members[2]}}});
  ASSERT_TRUE(Sent<FetchChosen>(n3));
  Hear(n3, ChosenRange{{{S(8), entry_}}});
  for (int i = 0; i < 4; ++i) Wait(options_.election_timeout_max);
  EXPECT_FALSE(replica_->IsRecovering());
  EXPECT_FALSE(Sent<FetchChosen>(n3));
}

}  // namespace paxos::values::doubt_test
