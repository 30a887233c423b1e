// C3 and C4, as one replica lives them. The test plays its two peers.
#include "tests/paxos/lone_replica.h"

namespace paxos::values::log_checks_test {

using detail::ComparedState;
using detail::LogCheck;
using Step = ComparedState::Step;

constexpr NodeId kSelf{1};
constexpr NodeId kLeader{2};
constexpr NodeId kOther{3};
constexpr Ballot kBallot{1, kLeader};

class LogChecksTest : public LoneReplicaTest {
 protected:
  LogChecksTest() {
    const ReplicaOptions options{.self = kSelf,
                                 .membership = Membership({kSelf, kLeader, kOther}),
                                 .levels = {.core = kCoreLevel},
                                 .life = 1};
    replica_.emplace(options, DurableState{}, now_);
    for (const NodeId peer : {kLeader, kOther}) {
      replica_->OnPeerLevels(peer, options.levels);
      replica_->OnLinkUp(now_, peer);
    }
    Learn(detail::RaiseWithInstance(options.levels, {InstanceId{1}}));
    Beat();
  }

  static Entry EntryOf(Command command) { return {kBallot, {}, {std::move(command)}}; }
  void Learn(Command command) {
    Hear(kLeader, ChosenRange{{{Own().prefix.next(), SharedEntry(EntryOf(std::move(command)))}}});
  }
  void Beat() { Hear(kLeader, Heartbeat{kBallot, 1, Own().prefix, {}}); }
  Ballot Lead() {
    Campaign();
    const Ballot ballot = *replica_->proposer().ballot();
    Hear(kOther, Promise{ballot, Own().prefix, {}, {}});
    return ballot;
  }

  [[nodiscard]] LogCheck Own() const {
    return {replica_->learner().prefix(), replica_->learner().position()};
  }
  static LogCheck With(const Entry& entry, LogCheck check) {
    ++check.prefix;
    check.position.Pass(entry);
    return check;
  }
  void Check(NodeId from, const LogCheck& check) { Hear(from, ReplyCheck{.log = check}); }
  void Tell(NodeId from, const ComparedState& state) {
    Check(from, {Own().prefix, Own().position, false, state});
  }
  void Save(std::uint32_t checksum) {
    SnapshotInfo snapshot = replica_->learner().comparison();
    snapshot.bytes = 9;
    snapshot.checksum = checksum;
    replica_->OnSnapshotSaved(now_, snapshot);
    Turn();
  }

  [[nodiscard]] bool SeesFork() const { return replica_->comparison().Has(Likeness::kForked); }
  [[nodiscard]] std::string Verdicts() const {
    std::string all;
    for (const ComparedMember& member : replica_->comparison().members)
      all += (all.empty() ? "" : " ") + ShortText(member.likeness);
    return all;
  }
};

TEST_F(LogChecksTest, C3_AnIdleNodeTellsItsLogOnceASecondAndOnANewLink) {
  now_ += 999ms;
  Beat();
  EXPECT_FALSE(Sent<ReplyCheck>(kOther));
  now_ += 1ms;
  Beat();
  EXPECT_TRUE(Sent<ReplyCheck>(kOther));
  replica_->OnLinkUp(now_, kOther);
  Turn();
  EXPECT_TRUE(Sent<ReplyCheck>(kOther));
}

TEST_F(LogChecksTest, C3_PeersThatAreBehindOrAheadHaveNotForked) {
  std::vector<LogCheck> earlier;
  for (int i = 0; i < 17'000; ++i) {
    if (i % 1000 == 0) earlier.push_back(Own());
    Learn("a");
  }
  for (const LogCheck& check : earlier) Check(kOther, check);
  Check(kOther, With(EntryOf("b"), Own()));
  EXPECT_FALSE(SeesFork());
}

TEST_F(LogChecksTest, C3_OneOtherCommandShowsBehindEqualEntriesAndThePeerIsToldAndIgnored) {
  const LogCheck theirs = With(EntryOf("same"), With(EntryOf("b"), Own()));
  for (const char* command : {"a", "same", "more"}) Learn(command);
  Check(kOther, theirs);
  EXPECT_EQ(Verdicts(), "skipped skipped forked");
  ASSERT_EQ(sent_.size(), 2U);
  for (const Outgoing& each : sent_)
    EXPECT_EQ(std::get<ReplyCheck>(each.message).log.has_forked, each.to == kOther);
  Hear(kOther, Prepare{{9, kOther}});
  EXPECT_TRUE(sent_.empty());
  Hear(kOther, Dismissed{});
  EXPECT_FALSE(replica_->is_removed());
  EXPECT_FALSE(replica_->IsCutOffByFork());
}

TEST_F(LogChecksTest, C3_ANodeThatHasForkedFromItsLeaderIsCutOffUntilItIsRemoved) {
  Check(kLeader, {Own().prefix, Own().position, true});
  Beat();
  EXPECT_TRUE(replica_->IsCutOffByFork());
  EXPECT_TRUE(replica_->health(now_).no_progress.starts_with("the log has forked"));
  Hear(kLeader, Dismissed{});
  EXPECT_TRUE(replica_->is_removed());
}

// The peer may have taken the other side's snapshot, and then shows no fork itself.
TEST_F(LogChecksTest, C3_ANodeThatIsCutOffNeitherLearnsNorReadsThroughAPeer) {
  Check(kLeader, {Own().prefix, Own().position, true});
  Check(kOther, With(EntryOf("b"), Own()));
  EXPECT_FALSE(Sent<FetchChosen>(kOther));
  EXPECT_FALSE(replica_->CanAskForReads(now_));
}

TEST_F(LogChecksTest, C3_AMinorityGivesItsLogToNoJoiner) {
  const NodeId joiner{4};
  replica_->OnPeerLevels(joiner, {.core = kCoreLevel});
  for (const NodeId peer : {kLeader, kOther}) {
    Check(peer, {Own().prefix, Own().position, true});
    Hear(joiner, FetchChosen{Slot{1}, Slot{1}});
    EXPECT_EQ(Sent<ChosenRange>(joiner), peer == kLeader);
  }
}

// A non-voting member never campaigns, so it never forgets its leader.
TEST_F(LogChecksTest, C3_ALeaderThatIsSilentVouchesForNothing) {
  Check(kOther, {Own().prefix, Own().position, true});
  EXPECT_FALSE(replica_->IsCutOffByFork());
  replica_->OnLinkUp(now_ + replica_->options().election_timeout_min, kOther);
  EXPECT_TRUE(replica_->IsCutOffByFork());
}

TEST_F(LogChecksTest, C3_ALongerLogWithFewerCommandsHasForked) {
  const LogCheck theirs = With({kBallot}, With({kBallot}, Own()));
  Learn("a");
  Check(kOther, theirs);
  EXPECT_TRUE(SeesFork());
}

// A later leader may choose an older ballot's entry in place of this leader's first one.
TEST_F(LogChecksTest, C3_CommandsThatALeaderNeverProposedShowAForkOnlyBehindAnEntryOfItsOwn) {
  const Ballot own = Lead();
  replica_->Propose(now_, ProposalId{1}, "a");
  Turn();
  const LogCheck theirs = With({own}, With({kBallot, {}, {"x", "y"}}, Own()));
  Check(kLeader, theirs);
  EXPECT_FALSE(SeesFork());
  Hear(kOther, Accepted{own, Slot{2}});
  Check(kLeader, theirs);
  EXPECT_TRUE(SeesFork());
}

TEST_F(LogChecksTest, C4_TheStateIsSavedAtTheComparisonThoughTheTurnGoesOn) {
  const ChosenRange range{{{Slot{2}, SharedEntry(EntryOf(detail::ComparisonCommand()))},
                           {Slot{3}, SharedEntry(EntryOf("a"))}}};
  replica_->Receive(now_, {kLeader, kSelf, {}, range});
  const SnapshotInfo taken = replica_->TakeOutput().snapshots.take.value_or(SnapshotInfo{});
  EXPECT_EQ(taken.mark, Slot{2});
  EXPECT_EQ(taken.position.last_index, CommandIndex{});
}

TEST_F(LogChecksTest, C4_TheMinorityDiffersAndOfTwoBothDoUntilTheNextComparison) {
  Learn(detail::ComparisonCommand());
  EXPECT_EQ(Verdicts(), "saving behind behind");
  Save(7);
  EXPECT_TRUE(Sent<ReplyCheck>(kOther));
  Tell(kLeader, {Slot{2}, Step::kSaved, 9, 8});
  EXPECT_EQ(Verdicts(), "differs differs behind");
  Tell(kOther, {Slot{2}, Step::kSaved, 9, 7});
  Tell(kOther, {Slot{2}, Step::kSaving});
  Tell(kLeader, {});
  EXPECT_EQ(Verdicts(), "same differs same");
  Learn(detail::ComparisonCommand());
  Save(1);
  EXPECT_EQ(Verdicts(), "same behind behind");
  EXPECT_FALSE(replica_->comparison().AreAllSame());
}

TEST_F(LogChecksTest, C4_OnlyEqualStatesAtAMajorityOfAllVotersSetOrClearTheMark) {
  const auto differs_after = [this](const std::map<NodeId, std::uint32_t>& checksums) {
    Learn(detail::ComparisonCommand());
    Save(7);
    for (const auto& [peer, checksum] : checksums)
      Tell(peer, {Own().prefix, Step::kSaved, 9, checksum});
    return replica_->Differs();
  };
  EXPECT_FALSE(differs_after({{kLeader, 8}}));
  EXPECT_FALSE(differs_after({{kOther, 8}}));
  EXPECT_FALSE(differs_after({{kLeader, 8}, {kOther, 9}}));
  EXPECT_TRUE(differs_after({{kLeader, 8}, {kOther, 8}}));
  EXPECT_TRUE(differs_after({}));
  EXPECT_TRUE(differs_after({{kLeader, 8}, {kOther, 9}}));
  EXPECT_FALSE(differs_after({{kLeader, 7}}));
}

TEST_F(LogChecksTest, C4_AMarkedNodeWithholdsItsSnapshotAndVotesButNeverLeads) {
  Learn(detail::ComparisonCommand());
  for (const NodeId peer : {kLeader, kOther}) Tell(peer, {Slot{2}, Step::kSaved, 9, 8});
  Save(7);
  Hear(kOther, WishFor(replica_->compaction().newest()));
  EXPECT_FALSE(Sent<SnapshotOffer>(kOther));
  Hear(kLeader, Accept{kBallot, Slot{3}, Slot{2}, SharedEntry(EntryOf("a"))});
  EXPECT_TRUE(Sent<Accepted>(kLeader));
  for (int timeouts = 0; timeouts < 10; ++timeouts) {
    Wait(replica_->options().election_timeout_max);
    EXPECT_FALSE(Sent<PreVote>(kOther));
  }
  Campaign();
  EXPECT_FALSE(Sent<Prepare>(kOther));
}

TEST_F(LogChecksTest, C4_PeersThatDifferAreNoPartOfAMajority) {
  Learn(detail::ComparisonCommand());
  Save(7);
  for (const NodeId peer : {kLeader, kOther})
    Check(peer, {Own().prefix, Own().position, false, {Slot{2}, Step::kSaved, 9, 8}, true});
  EXPECT_FALSE(replica_->Differs());
}

TEST_F(LogChecksTest, C5_AMemberThatIsMarkedDiffersAlsoWithAnEqualSnapshot) {
  Learn(detail::ComparisonCommand());
  Save(7);
  Tell(kLeader, {Slot{2}, Step::kSaved, 9, 7});
  Check(kOther, {Own().prefix, Own().position, false, {Slot{2}, Step::kSaved, 9, 7}, true});
  EXPECT_EQ(Verdicts(), "same same differs");
  EXPECT_NE(replica_->comparison().Complaint().find("the snapshots are equal"), std::string::npos);
}

TEST_F(LogChecksTest, C5_AnIdleNodeComparesItsRepliesWithTheLeaders) {
  Learn("a");
  replica_->OnApplied({CommandIndex{1}, 7, kLeader});
  LogCheck check = Own();
  check.applied = CommandIndex{1};
  check.replies = 8;
  Check(kLeader, check);
  EXPECT_TRUE(replica_->Differs());
  EXPECT_FALSE(replica_->IsMarkedAsDiffering());
  check.replies = 9;
  Check(kOther, check);
  EXPECT_TRUE(replica_->IsMarkedAsDiffering());
}

TEST_F(LogChecksTest, C5_OnlyASnapshotLeadsPastAnotherNodesKeep) {
  const LogCheck beyond = With(EntryOf(detail::KeepCommand()), Own());
  Learn(detail::KeepCommand());
  EXPECT_EQ(Own().prefix, Slot{1});
  EXPECT_TRUE(replica_->Differs() && Sent<FetchSnapshot>(kLeader));
  replica_->OnSnapshotSaved(now_, {.mark = beyond.prefix, .position = beyond.position, .bytes = 9});
  EXPECT_EQ(Own().prefix, Slot{2});
  EXPECT_FALSE(replica_->Differs());
}

TEST_F(LogChecksTest, C4_AMarkedNodeIsTheLastSourceOnlyWhileAPeerKeepsAsking) {
  Learn(detail::ComparisonCommand());
  for (const NodeId peer : {kLeader, kOther}) Tell(peer, {Slot{2}, Step::kSaved, 9, 8});
  Save(7);
  const auto says_so = [this] {
    return replica_->health(now_).no_progress.find("last source") != std::string::npos;
  };
  for (int second = 0; second < 6; ++second, now_ += 1s) {
    Hear(kOther, WishFor(replica_->compaction().newest()));
    EXPECT_EQ(says_so(), second >= 4);
  }
  now_ += 5s;
  EXPECT_FALSE(says_so());
}

TEST_F(LogChecksTest, C4_ANodeThatRestartsBeforeTheOthersHaveSavedIsJudgedByItsSnapshot) {
  Learn(detail::ComparisonCommand());
  Save(7);
  const ReplicaOptions options = replica_->options();
  const DurableState disk{.chosen_prefix = Slot{2}, .snapshot = replica_->compaction().newest()};
  replica_.emplace(options, disk, now_);
  for (const NodeId peer : {kLeader, kOther}) {
    replica_->OnPeerLevels(peer, options.levels);
    replica_->OnLinkUp(now_, peer);
  }
  for (const NodeId peer : {kLeader, kOther}) Tell(peer, {Slot{2}, Step::kSaved, 9, 8});
  EXPECT_TRUE(replica_->Differs());
}

TEST_F(LogChecksTest, C4_NobodyIsAwaitedWhoHasFailedToSaveRestartedOrGone) {
  Learn(detail::ComparisonCommand());
  for (const NodeId peer : {kLeader, kOther}) Tell(peer, {Slot{2}, Step::kSaving});
  replica_->OnSnapshotLost(now_, Slot{2});
  Tell(kLeader, {});
  replica_->OnLinkDown(now_, kOther);
  EXPECT_EQ(Verdicts(), "skipped skipped absent");
}

TEST_F(LogChecksTest, C4_ASnapshotThatIsBeingReadIsNotReplaced) {
  replica_->OnSnapshotRead(now_);
  Learn(detail::ComparisonCommand());
  EXPECT_EQ(Verdicts(), "skipped behind behind");
}

TEST_F(LogChecksTest, C4_ALeaderThatIsAskedAgainProposesOnce) {
  Lead();
  for (const bool is_first : {true, false}) {
    replica_->CompareStates(Slot{2});
    Turn();
    EXPECT_EQ(Sent<Accept>(kOther), is_first);
  }
}

TEST_F(LogChecksTest, C4_AChangeOfMembersThatWaitsHoldsUpNoComparison) {
  const Configuration change{
      .version = 1,
      .members = {{kSelf}, {kLeader}, {kOther}, {.node = NodeId{4}, .role = MemberRole::kLearner}}};
  Learn(ConfigurationCommand(change));
  Lead();
  replica_->CompareStates(Slot{3});
  Turn();
  EXPECT_TRUE(std::ranges::any_of(sent_, [](const Outgoing& outgoing) {
    const auto* accept = std::get_if<Accept>(&outgoing.message);
    return accept != nullptr && detail::IsComparison(*accept->entry);
  }));
}

TEST(ComparingLevelTest, U1_ALevelThatOnlyAnnouncesReadLeasesIsNeverReached) {
  ReplicaOptions options{
      .self = kSelf, .membership = Membership({kSelf, kOther}), .levels = {.core = kCoreLevel}};
  Upgrade upgrade(options, {});
  for (const std::uint32_t told : {3U, 4U, 5U, 6U}) {
    upgrade.OnPeer(kOther, {.core = told});
    EXPECT_EQ(upgrade.Next(options.membership, {}, kBallot), Levels{.core = told < 5 ? 3U : 5U});
    EXPECT_EQ(upgrade.TakesReadLeases(kOther), told % 2 == 0);
  }
  options.read_lease = 200ms;
  EXPECT_EQ(options.announced_levels().core, kCoreLevel + 1);
}

}  // namespace paxos::values::log_checks_test
