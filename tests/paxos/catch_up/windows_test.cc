// What a replica has under way on its links, and what it does with whatever comes early.
#include "tests/paxos/lone_replica.h"

namespace paxos::values::windows_test {

class WindowsTest : public LoneReplicaTest {
 protected:
  WindowsTest() {
    const ReplicaOptions options{.self = n1,
                                 .membership = Membership({n1, n2, n3}),
                                 .levels = {.core = kSnapshotLevel},
                                 .life = 1,
                                 .alpha = 4,
                                 .snapshot_part_bytes = 10};
    replica_.emplace(options, DurableState{}, now_);
    for (const NodeId peer : {n2, n3}) {
      replica_->OnPeerLevels(peer, options.levels);
      replica_->OnLinkUp(now_, peer);
    }
  }

  static SharedEntry EntryOf(std::size_t bytes) { return E(B(1, 2), {std::string(bytes, 'x')}); }
  static ChosenRange Range(Slot first, Slot last, std::size_t bytes = 1) {
    ChosenRange range;
    for (Slot slot = first; slot <= last; ++slot) range.entries.push_back({slot, EntryOf(bytes)});
    return range;
  }
  template <class Kind>
  [[nodiscard]] std::vector<Kind> SentTo(NodeId to) const {
    std::vector<Kind> found;
    for (const Outgoing& each : sent_)
      if (each.to == to && std::holds_alternative<Kind>(each.message))
        found.push_back(std::get<Kind>(each.message));
    return found;
  }
  [[nodiscard]] Slot prefix() const { return replica_->learner().prefix(); }

  void Lead() {
    Campaign();
    Hear(n2, Promise{ballot(), {}, {}, {}});
  }
  [[nodiscard]] Ballot ballot() const { return *replica_->proposer().ballot(); }
  [[nodiscard]] std::size_t window() const {
    return replica_->proposer().leading()->window_bytes_limit;
  }
  bool Takes(std::size_t bytes, Urgency urgency = Urgency::kUser) {
    const std::size_t before = replica_->proposer().bytes_held();
    replica_->Propose(now_, ++last_id_, std::string(bytes, 'x'), urgency);
    return replica_->proposer().bytes_held() > before;
  }

  // Leads, and has a prompt vote open the window. Then it proposes three batches and `queued` more,
  // and sends a heartbeat. Its ack takes `ack_time`, and the votes on two batches take 400 ms.
  void LeadWithLateVotes(Duration ack_time, int queued = 0) {
    Lead();
    Takes(200'000);
    Turn();
    now_ += 1ms;
    Hear(n2, Accepted{ballot(), S(1)});
    for (int i = 0; i < 3 + queued; ++i) Takes(200'000);
    Turn();
    now_ += 1ms;
    Hear(n2, Accepted{ballot(), S(2)});
    Wait(49ms);
    const std::uint64_t round = SentTo<Heartbeat>(n2).at(0).round;
    now_ += ack_time;
    Hear(n2, HeartbeatAck{ballot(), round, S(2)});
    now_ += 350ms - ack_time;
    for (const Slot slot : {S(3), S(4)}) Hear(n2, Accepted{ballot(), slot});
  }

  ProposalId last_id_{};
};

TEST_F(WindowsTest, ANewLeaderSendsLittleUntilAVoteShowsAWideLink) {
  Lead();
  for (int i = 0; i < 100; ++i) Takes(10'000);
  Turn();
  EXPECT_LE(replica_->proposer().leading()->window_bytes, 64U << 10);
  now_ += 1ms;
  Hear(n2, Accepted{ballot(), S(1)});
  EXPECT_EQ(window(), 3 * replica_->options().batch_bytes_max);
}

TEST_F(WindowsTest, ANarrowLinkShrinksTheWindowAndTheBatches) {
  LeadWithLateVotes(350ms);
  EXPECT_LT(window(), 300'000U);
  for (int i = 0; i < 5; ++i) Takes(40'000);
  Turn();
  EXPECT_EQ(SentTo<Accept>(n2).at(0).entry->commands.size(), 1U);
}

TEST_F(WindowsTest, ALongQueueRefusesLargeCommandsFirstAndDutiesNever) {
  LeadWithLateVotes(350ms);
  for (const std::size_t bytes : {20'000U, 1000U}) {
    EXPECT_TRUE(Takes(bytes));
    while (Takes(bytes)) ASSERT_LT(replica_->proposer().bytes_held(), 2'000'000U);
  }
  EXPECT_TRUE(Takes(20'000, Urgency::kGivesBack));
  EXPECT_TRUE(Takes(20'000, Urgency::kDuty));
}

TEST_F(WindowsTest, ABurstIsRefusedOnceTheLinksProveNarrow) {
  LeadWithLateVotes(350ms, 30);
  EXPECT_LT(replica_->proposer().bytes_held(), 2'000'000U);
  EXPECT_TRUE(std::ranges::any_of(done_, [this](const Done& each) {
    const auto* never = std::get_if<NeverProposed>(&each);
    return never != nullptr && never->id == last_id_ && never->why == Refusal::kOverloaded;
  }));
}

TEST_F(WindowsTest, ASlowDiskShrinksNoWindowAndShedsNothing) {
  LeadWithLateVotes(1ms, 30);
  EXPECT_EQ(window(), 3 * replica_->options().batch_bytes_max);
  EXPECT_GT(replica_->proposer().bytes_held(), 30 * 200'000U);
}

TEST_F(WindowsTest, P3_AnAcceptBeyondReachGetsNoVoteButNeedsNoFetch) {
  Hear(n2, Accept{B(1, 2), S(20), S(19), EntryOf(1)});
  EXPECT_FALSE(Sent<Accepted>(n2));
  EXPECT_EQ(replica_->acceptor().Find(S(20)), nullptr);
  Hear(n2, Range(S(1), S(19)));
  EXPECT_EQ(prefix(), S(19));
  Hear(n2, Heartbeat{B(1, 2), 1, S(20), {}});
  EXPECT_EQ(prefix(), S(20));
  EXPECT_FALSE(Sent<FetchChosen>(n2));
}

TEST_F(WindowsTest, C1_ALateAcceptOfADeposedLeaderIsNotChosenByItsSuccessorsMark) {
  Hear(n3, Accept{B(2, 3), S(21), S(20), EntryOf(2)});
  Hear(n2, Accept{B(1, 2), S(20), S(19), EntryOf(1)});
  Hear(n3, Range(S(1), S(19)));
  EXPECT_EQ(prefix(), S(19));
}

TEST_F(WindowsTest, C1_AnEarlyAcceptIsNotChosenByTheMarkOfAnotherBallot) {
  Hear(n2, Accept{B(1, 2), S(20), S(19), EntryOf(1)});
  Hear(n3, Heartbeat{B(2, 3), 1, S(20), {}});
  Hear(n3, Range(S(1), S(19)));
  EXPECT_EQ(prefix(), S(19));
  EXPECT_EQ(SentTo<FetchChosen>(n3), (std::vector<FetchChosen>{{S(20), S(20)}}));
}

TEST_F(WindowsTest, C1_ANewLeaderForgetsWhatCameEarly) {
  Hear(n2, Heartbeat{B(1, 2), 1, S(9), {}});
  Hear(n2, Range(S(2), S(9)));
  Campaign();
  const Ballot ballot = *replica_->proposer().ballot();
  Hear(n3, Promise{ballot, {}, {}, {{S(1), B(1, 2), EntryOf(1)}}});
  Hear(n3, Accepted{ballot, S(1)});
  EXPECT_EQ(prefix(), S(1));
  EXPECT_TRUE(replica_->IsLeading());
}

TEST_F(WindowsTest, RangesMayOvertakeEachOther) {
  Hear(n2, Heartbeat{B(1, 2), 1, S(100), {}});
  Hear(n2, Range(S(1), S(5), 100'000));
  ASSERT_EQ(SentTo<FetchChosen>(n2),
            (std::vector<FetchChosen>{{S(6), S(6)}, {S(7), S(8)}, {S(9), S(10)}, {S(11), S(12)}}));
  Hear(n2, Range(S(9), S(10), 100'000));
  Hear(n2, Range(S(7), S(8), 100'000));
  EXPECT_EQ(prefix(), S(5));
  Hear(n2, Range(S(6), S(6), 100'000));
  EXPECT_EQ(prefix(), S(10));
}

TEST_F(WindowsTest, ALateAnswerOfAnotherPeerDoesNotInterruptADeepFetch) {
  Hear(n2, Heartbeat{B(1, 2), 1, S(100), {}});
  Hear(n2, Range(S(1), S(5), 100'000));
  Hear(n3, Range(S(2), S(6), 100'000));
  EXPECT_FALSE(Sent<FetchChosen>(n3));
}

TEST_F(WindowsTest, WhatAnAnswerLeavesOutIsAskedForNext) {
  Hear(n2, Heartbeat{B(1, 2), 1, S(10), {}});
  Hear(n2, Range(S(1), S(5), 100'000));
  Hear(n2, Range(S(7), S(7), 100'000));
  EXPECT_EQ(SentTo<FetchChosen>(n2), (std::vector<FetchChosen>{{S(8), S(8)}}));
}

TEST_F(WindowsTest, EarlyEntriesWaitWhileTheMachineHasEnoughWork) {
  Hear(n2, Heartbeat{B(1, 2), 1, S(9), {}});
  Hear(n2, Range(S(2), S(9)));
  replica_->OnBacklog({.bytes = replica_->options().backlog_bytes_max / 4});
  Hear(n2, Range(S(1), S(1)));
  EXPECT_EQ(prefix(), S(1));
  replica_->OnBacklog({});
  Turn();
  EXPECT_EQ(prefix(), S(9));
}

TEST_F(WindowsTest, TheDiskGetsPartsInOrderAndOneAtATime) {
  const SnapshotInfo snapshot{
      S(7), {B(1, 2), {}, CommandIndex{7}, {.core = kSnapshotLevel}}, 0, 50};
  const auto part_at = [&](std::uint64_t at) { return SnapshotPart{snapshot, at, "0123456789"}; };
  Hear(n2, Heartbeat{B(1, 2), 1, S(9), {}});
  Hear(n2, SnapshotOffer{snapshot});
  replica_->OnSnapshotReceived(now_, snapshot, 0);
  Turn();
  Hear(n2, part_at(0));
  ASSERT_EQ(SentTo<FetchSnapshot>(n2),
            (std::vector<FetchSnapshot>{{snapshot, 49}, {snapshot, 10}}));
  now_ += 40ms;
  Hear(n2, SnapshotPart{snapshot, 49, "9"});
  Hear(n2, part_at(10));
  ASSERT_EQ(SentTo<FetchSnapshot>(n2),
            (std::vector<FetchSnapshot>{{snapshot, 20}, {snapshot, 30}, {snapshot, 40}}));
  for (const std::uint64_t offset : {30U, 20U}) Hear(n2, part_at(offset));
  for (const std::uint64_t offset : {10U, 20U, 30U}) {
    replica_->OnSnapshotReceived(now_, snapshot, offset);
    EXPECT_EQ(replica_->TakeOutput().snapshots.store, std::vector{part_at(offset)});
  }
}

}  // namespace paxos::values::windows_test
