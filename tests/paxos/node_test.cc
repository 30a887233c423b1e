#include "paxos/node.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/paxos/values.h"

namespace paxos::node_test {
namespace {

using namespace values;

using Calls = std::vector<std::string>;

// The world around a node, writing down the order in which it is called. The disk finishes nothing
// by itself: the test calls OnDurable.
class World : public Storage, public Transport, public StateMachine, public NodeEvents {
 public:
  Status Adopt(const Genesis& genesis) override {
    adopted.push_back(genesis);
    return foreign;
  }
  Result<DurableState> Recover() override { return recovered; }
  [[nodiscard]] bool KeepsSnapshots() const override { return keeps_snapshots; }
  void Condemn(const Status& why) override { verdict = why.message(); }
  [[nodiscard]] bool KeepsReadLease() const override { return keeps_read_lease; }
  Status StoreReadLease(Duration lease) override {
    calls.push_back("store a lease of " + std::to_string(lease / 1ms) + " ms");
    return lease_failure;
  }

  [[nodiscard]] bool Heals() const override { return heals; }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t) override {
    calls.push_back("read slots " + ToText(first) + ".." + ToText(last));
    std::vector<ChosenEntry> chunk;
    for (const ChosenEntry& entry : stored)
      if (entry.slot >= first && entry.slot <= last && chunk.size() < 2) chunk.push_back(entry);
    if (!unreadable.ok()) return unreadable;
    if (chunk.empty()) return Status(ErrorCode::kIo, "no such slot");
    return chunk;
  }

  Result<std::string> ReadSnapshot(const SnapshotInfo& /*snapshot*/, std::uint64_t /*offset*/,
                                   std::size_t /*bytes_max*/) override {
    return state;
  }

  void Write(std::vector<Record> batch, PersistSeq seq) override {
    calls.push_back("write #" + ToText(seq));
    written.insert(written.end(), batch.begin(), batch.end());
  }

  void Send(Envelope envelope) override {
    const auto name = [](const auto& message) { return std::string(message.kName); };
    calls.push_back("send " + std::visit(name, envelope.message) + " to " + ToText(envelope.to));
    sent.push_back(std::move(envelope));
  }

  Applied Apply(const ApplyContext& context, std::string_view command) override {
    calls.push_back("apply " + std::string(command) + " at " + ToText(context.index));
    if (command == "wait") return {};
    return {"did " + std::string(command), {}};
  }
  void Prefetch(std::span<const Command> commands) const override {
    prefetched.push_back(commands.front() + " and " + std::to_string(commands.size() - 1) +
                         " more");
  }
  std::string Snapshot() const override { return ""; }
  Status Restore(std::string_view) override { return Status::Ok(); }
  [[nodiscard]] std::unique_ptr<StateMachine> MakeEmpty() const override {
    return std::make_unique<World>();
  }

  void OnApplied(const ApplyContext&, const Applied& applied) override {
    calls.push_back("applied: " + applied.reply.value_or("nothing"));
  }
  void OnProposal(const Done& outcome, const std::optional<std::string>& reply) override {
    calls.push_back("proposal " + ToText(outcome) + (reply ? ": " + *reply : ""));
    if (on_proposal) on_proposal();
  }
  void OnRead(const Done& outcome) override { calls.push_back("read " + ToText(outcome)); }
  void OnRole() override { calls.push_back("role"); }
  void OnFailed(const Status& why) override { calls.push_back("failed: " + why.message()); }

  bool keeps_snapshots = true;
  bool keeps_read_lease = true;
  Status lease_failure;  // ok = a lease can be stored
  std::string verdict;
  std::vector<Genesis> adopted;
  Status foreign;  // ok = the disk has the same members
  Result<DurableState> recovered = DurableState{};
  std::vector<ChosenEntry> stored;
  Result<std::string> state = Status(ErrorCode::kDamaged, "a bad block");
  bool heals = false;
  Status unreadable;  // ok = it can be read
  std::vector<Record> written;
  std::vector<Envelope> sent;
  std::function<void()> on_proposal;
  Calls calls;
  mutable Calls prefetched;
};

// n1 of three nodes; the test plays the others.
class NodeTest : public testing::Test {
 protected:
  NodeTest() { EXPECT_TRUE(Start().ok()); }

  Status Start() {
    node_.emplace(options_, world_, world_, world_, world_);
    return node_->Start(now_);
  }

  void Receive(NodeId from, Message message) {
    node_->Receive(now_, Envelope{from, n1, {}, std::move(message)});
  }

  // What was called since the last time.
  Calls Drain() {
    node_->Drain(now_);
    return std::exchange(world_.calls, {});
  }

  // Everything written so far becomes durable, and what follows from it, until nothing does.
  void SyncAll() {
    node_->Drain(now_);
    for (PersistSeq seq = node_->durable().next(); Wrote(seq); ++seq) {
      node_->OnDurable(seq);
      node_->Drain(now_);
    }
  }

  bool Wrote(PersistSeq seq) const {
    const std::string call = "write #" + ToText(seq);
    return std::find(world_.calls.begin(), world_.calls.end(), call) != world_.calls.end();
  }

  bool HasSent(const char* kind) const {
    const auto name = [](const auto& message) { return std::string(message.kName); };
    return std::any_of(world_.sent.begin(), world_.sent.end(), [&](const Envelope& envelope) {
      return std::visit(name, envelope.message) == kind;
    });
  }

  // n1 leads in 1.1, with its own promise durable.
  void Lead() {
    node_->Campaign(now_);
    SyncAll();
    Receive(n2, Promise{B(1, 1), {}, {}, {}});
    SyncAll();
    Drain();
  }

  ReplicaOptions options_ = NodeOf(n1);
  World world_;
  std::optional<Node> node_;
  Instant now_ = At(1h);
};

const SharedEntry v = E(B(1, 2), {"v"});
const SharedEntry w = E(B(1, 2), {"w"});

// ---- the backlog

// The machine may do `work_` things, and then none until the test says so.
class BacklogTest : public NodeTest {
 protected:
  void SetUp() override {
    options_.backlog_bytes_max = 10'000;
    ASSERT_TRUE(Start().ok());
    node_->SliceBy([this](Instant /*turn*/) { return work_-- <= 0; });
  }
  Calls DrainWith(int work) {
    work_ = work;
    return Drain();
  }
  void LeadAndChoose(const Calls& commands) {
    Lead();
    for (const std::string& command : commands) node_->Propose(now_, ++last_, command);
    SyncAll();
    Receive(n2, Accepted{B(1, 1), S(1)});
    Drain();
  }
  bool Takes(Urgency urgency) {
    node_->Propose(now_, ++last_, "more", urgency);
    return Count(Drain(), "proposal NeverProposed") == 0;
  }
  static std::ptrdiff_t Count(const Calls& calls, std::string_view beginning) {
    return std::ranges::count_if(calls,
                                 [&](const auto& call) { return call.starts_with(beginning); });
  }

  int work_ = 0;
  ProposalId last_;
};

TEST_F(BacklogTest, C2_ASliceEndsWithinASlotAndEachReplyComesWithItsCommand) {
  LeadAndChoose({"a", "b"});
  EXPECT_TRUE(DrainWith(1).back().ends_with(": did a"));
  EXPECT_EQ(node_->applied(), Slot{});
  EXPECT_EQ(node_->status().backlog.commands, 2U);
  EXPECT_EQ(node_->next_wakeup(), now_);
  EXPECT_TRUE(DrainWith(1).back().ends_with(": did b"));
  EXPECT_EQ(node_->status().backlog, BacklogStatus{});
  EXPECT_GT(node_->next_wakeup(), now_);
}

TEST_F(BacklogTest, R1_AReadWaitsForTheWholeSlotAndThenGoesBeforeLaterCommands) {
  Receive(n2, Accept{B(1, 2), S(1), {}, E(B(1, 2), {"a", "b"})});
  Receive(n2, Accept{B(1, 2), S(2), S(1), w});
  node_->Read(now_, ReadId{1});
  Receive(n2, ReadIndex{{options_.life, ReadId{1}}, S(1)});
  Receive(n2, Heartbeat{B(1, 2), 1, S(2), {}});
  EXPECT_EQ(Count(DrainWith(1), "read"), 0);
  EXPECT_EQ(Count(DrainWith(1), "apply b"), 1);
  EXPECT_EQ(Count(DrainWith(1), "read"), 1);
  EXPECT_EQ(node_->applied(), S(1));
}

TEST_F(BacklogTest, AReadThatASliceHasLeftAsksForTheNextTurn) {
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  node_->Read(now_, ReadId{1});
  Receive(n2, ReadIndex{{options_.life, ReadId{1}}, Slot{}});
  EXPECT_EQ(Count(Drain(), "read"), 0);
  EXPECT_EQ(node_->next_wakeup(), now_);
  EXPECT_EQ(Count(DrainWith(1), "read ReadReady"), 1);
}

TEST_F(BacklogTest, HeartbeatsGoOnWhileTheMachineDoesNothing) {
  LeadAndChoose({"a"});
  node_->OnTime(now_ += options_.heartbeat_interval);
  EXPECT_EQ(Count(Drain(), "send Heartbeat"), 2);
}

TEST_F(BacklogTest, ALongBacklogRefusesOnlyUsersUntilItIsApplied) {
  LeadAndChoose({"a"});
  now_ += options_.backlog_wait_max;
  EXPECT_FALSE(Takes(Urgency::kUser));
  EXPECT_TRUE(Takes(Urgency::kGivesBack));
  EXPECT_NE(Describe(node_->status()).find("has a backlog"), std::string::npos);
  EXPECT_EQ(node_->status().verdict.state, ServerState::kCatchingUp);
  DrainWith(1);
  EXPECT_TRUE(Takes(Urgency::kUser));
}

TEST_F(BacklogTest, AFullBacklogTakesNoCommandNoReadAndNoEntry) {
  LeadAndChoose({std::string(options_.backlog_bytes_max, 'a')});
  EXPECT_FALSE(Takes(Urgency::kDuty));
  node_->Read(now_, ReadId{1});
  EXPECT_EQ(Count(Drain(), "read ReadRefused"), 1);
  Receive(n2, Accept{B(2, 2), S(2), S(1), w});
  EXPECT_EQ(Drain(), Calls{});
}

// ---- one turn, one order

// The one test that every swap of two lines of Drain must break.
TEST_F(NodeTest, PersistsThenSendsThenAppliesThenReports) {
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  node_->Read(now_, ReadId{1});
  SyncAll();
  Drain();

  Receive(n2, ReadIndex{{options_.life, ReadId{1}}, S(1)});
  Receive(n2, Accept{B(1, 2), S(2), S(1), w});
  Receive(n2, Heartbeat{B(1, 2), 2, S(1), {}});
  EXPECT_EQ(Drain(), (Calls{"write #2", "send HeartbeatAck to 2", "apply v at 1", "applied: did v",
                            "read ReadReady{id=1 slot=1}"}));
  node_->OnDurable(Seq(2));
  EXPECT_EQ(Drain(), (Calls{"send Accepted to 2"}));
}

TEST_F(NodeTest, ServesFromTheDiskAfterItHasSentAndBeforeItTellsItsRole) {
  world_.recovered->chosen_prefix = S(2);
  world_.stored = {{S(1), v}, {S(2), w}};
  ASSERT_TRUE(Start().ok());
  Lead();
  Receive(n3, FetchChosen{S(1), S(2)});
  Receive(n2, Heartbeat{B(2, 2), 1, {}, {}});
  Receive(n2, Accept{B(2, 2), S(3), {}, v});
  EXPECT_EQ(Drain(), (Calls{"write #3", "send HeartbeatAck to 2", "read slots 1..2",
                            "send ChosenRange to 3", "role"}));
}

TEST_F(NodeTest, U1_AVoidRaiseThatASnapshotCoversIsNotServedToAnOlderProgram) {
  const Levels newer{.core = kMembersLevel};
  options_.levels = newer;
  world_.state = std::string("state");
  world_.recovered->chosen_prefix = S(2);
  world_.recovered->snapshot = Describe(SnapshotInfo{S(2)}, "state");
  world_.stored = {{S(1), v}, {S(2), E(B(1, 1), {RaiseCommand(newer)})}};
  ASSERT_TRUE(Start().ok());
  node_->OnPeerLevels(n2, newer);
  for (const NodeId peer : {n2, n3}) {
    Receive(peer, FetchChosen{S(1), S(2)});
    Drain();
    EXPECT_EQ(std::get<ChosenRange>(world_.sent.back().message).entries.size(),
              peer == n2 ? 2U : 1U);
  }
}

TEST_F(NodeTest, WhatIsNotYetMarkedOnTheDiskIsServedLater) {
  world_.recovered->chosen_prefix = S(1);
  world_.stored = {{S(1), v}};
  ASSERT_TRUE(Start().ok());
  Drain();
  world_.unreadable = {ErrorCode::kNotFound, "slot 1"};
  Receive(n3, FetchChosen{S(1), S(1)});
  EXPECT_EQ(Drain(), (Calls{"read slots 1..1"}));
  EXPECT_FALSE(node_->failed());
}

TEST_F(NodeTest, ANodeThatCannotReadItsDiskAbstains) {
  world_.recovered->chosen_prefix = S(1);
  world_.stored = {{S(1), v}};
  ASSERT_TRUE(Start().ok());
  Drain();
  world_.unreadable = {ErrorCode::kDamaged, "slot 1"};
  Receive(n3, FetchChosen{S(1), S(1)});
  EXPECT_EQ(Drain(), (Calls{"read slots 1..1", "failed: serve a peer: slot 1"}));
}

TEST_F(NodeTest, H1_ANodeThatCannotReadAnEntrySaysSoIfItsDiskHeals) {
  world_.heals = true;
  world_.recovered->chosen_prefix = S(1);
  world_.stored = {{S(1), v}};
  ASSERT_TRUE(Start().ok());
  Drain();
  world_.unreadable = {ErrorCode::kDamaged, "slot 1"};
  Receive(n3, FetchChosen{S(1), S(1)});
  Drain();
  ASSERT_EQ(world_.sent.size(), 1U);
  EXPECT_EQ(world_.sent[0].message, Message{ChosenRange{}});
}

TEST_F(NodeTest, H1_ASnapshotThatWasReplacedButNotLoadedIsLoadedAgainWithoutItsSender) {
  const SnapshotInfo snapshot = Describe({.mark = S(5)}, "state");
  world_.heals = true;
  world_.recovered = DurableState{.chosen_prefix = S(5), .forgotten = S(5), .snapshot = snapshot};
  ASSERT_TRUE(Start().ok());
  world_.state = Status(ErrorCode::kIo, "Too many open files");
  node_->OnSnapshotSaved(snapshot);
  Drain();
  world_.state = std::string("state");
  Drain();
  EXPECT_TRUE(node_->replica().IsHealing());
  now_ += 10s;
  Drain();
  EXPECT_FALSE(node_->replica().IsHealing());
}

TEST_F(NodeTest, H1_AWholeLogTakesThePlaceOfADamagedSnapshot) {
  world_.heals = true;
  world_.recovered =
      DurableState{.chosen_prefix = S(1), .snapshot = Describe({.mark = S(1)}, "state")};
  world_.stored = {{S(1), v}};
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(node_->status().applied, S(1));
  EXPECT_TRUE(node_->damage().is_open && !node_->damage().is_fetched);
}

TEST_F(NodeTest, ALostRoleIsToldBeforeTheOutcomesThatFollow) {
  options_.alpha = 1;
  ASSERT_TRUE(Start().ok());
  Lead();
  node_->Propose(now_, P(1), "a");
  node_->Propose(now_, P(2), "b");
  node_->Drain(now_);
  node_->Propose(now_, P(3), "c");
  Drain();
  Receive(n2, ChosenRange{{{S(1), v}}});
  const Calls calls = Drain();
  const auto role = std::find(calls.begin(), calls.end(), "role");
  const auto apply = std::find(calls.begin(), calls.end(), "apply v at 1");
  const auto lost = std::find(calls.begin(), calls.end(), "proposal Superseded{id=1}");
  EXPECT_TRUE(role < apply && apply < lost && lost < calls.end());
}

TEST_F(NodeTest, InputsCallNobody) {
  node_->Campaign(now_);
  node_->Propose(now_, P(1), "a");
  node_->Read(now_, ReadId{1});
  Receive(n2, Prepare{B(9, 2)});
  Receive(n2, Accept{B(9, 2), S(1), {}, E(B(9, 2), {"x"})});
  node_->OnTime(now_ + 1h);
  node_->OnLinkDown(now_, n2);
  node_->Resign(now_);
  EXPECT_TRUE(world_.calls.empty());
  node_->OnWriteFailed({ErrorCode::kIo, "disk full"});
  EXPECT_TRUE(world_.calls.empty());
}

TEST_F(NodeTest, AnEventMayCallInputs) {
  world_.on_proposal = [&] {
    world_.on_proposal = nullptr;
    node_->Propose(now_, P(2), "again");
  };
  node_->Propose(now_, P(1), "a");
  EXPECT_EQ(Drain(), (Calls{"proposal NeverProposed{id=1 why=not leader hint=none}",
                            "proposal NeverProposed{id=2 why=not leader hint=none}"}));
}

// ---- the gate [D1]

TEST_F(NodeTest, NothingThatAttestsLeavesWhileTheDiskIsSilent) {
  node_->Campaign(now_);
  node_->Drain(now_);
  Receive(n2, Prepare{B(2, 2)});
  Receive(n2, Prepare{B(2, 2)});
  Receive(n2, Accept{B(2, 2), S(1), {}, v});
  node_->Drain(now_);
  Receive(n2, Accept{B(2, 2), S(1), {}, v});
  node_->Drain(now_);
  for (const char* kind : {"Prepare", "Promise", "Accepted"}) EXPECT_FALSE(HasSent(kind)) << kind;
}

TEST_F(NodeTest, WhatWaitedLeavesInOrderAsTheDiskGetsThere) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  node_->Drain(now_);
  Receive(n2, Accept{B(1, 2), S(2), {}, w});
  node_->Drain(now_);
  node_->OnDurable(Seq(1));
  node_->Drain(now_);
  ASSERT_EQ(world_.sent.size(), 1U);
  EXPECT_EQ(world_.sent[0], (Envelope{n1, n2, Seq(1), Accepted{B(1, 2), S(1)}}));
  node_->OnDurable(Seq(2));
  node_->Drain(now_);
  EXPECT_EQ(world_.sent.at(1), (Envelope{n1, n2, Seq(2), Accepted{B(1, 2), S(2)}}));
}

TEST_F(NodeTest, AWordOfDurabilityMayCoverSeveralBatchesOrRepeat) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  node_->Drain(now_);
  Receive(n2, Accept{B(1, 2), S(2), {}, w});
  node_->Drain(now_);
  node_->OnDurable(Seq(2));
  node_->OnDurable(Seq(1));
  node_->OnDurable(Seq(2));
  Drain();
  EXPECT_EQ(world_.sent.size(), 2U);
  EXPECT_EQ(node_->durable(), Seq(2));
}

TEST_F(NodeTest, APrepareOfACampaignThatWasGivenUpNeverLeaves) {
  node_->Campaign(now_);
  Drain();
  node_->Resign(now_);
  node_->OnDurable(Seq(1));
  Drain();
  EXPECT_FALSE(HasSent("Prepare"));
}

TEST_F(NodeTest, ANodesOwnVoteCountsOnceItIsDurable) {
  Lead();
  node_->Propose(now_, P(1), "a");
  node_->Drain(now_);
  Receive(n2, Accepted{B(1, 1), S(1)});
  Calls calls = Drain();
  EXPECT_EQ(std::count(calls.begin(), calls.end(), "apply a at 1"), 0);
  node_->OnDurable(node_->durable().next());
  calls = Drain();
  EXPECT_EQ(calls, (Calls{"apply a at 1", "applied: did a",
                          "proposal Chosen{id=1 slot=1 index=1}: did a"}));
}

TEST_F(NodeTest, AnOwnVoteThatBecameDurableCountsBeforeTheTurnsCommandsLeave) {
  Lead();
  node_->Propose(now_, P(1), "a");
  node_->Drain(now_);
  Receive(n2, Accepted{B(1, 1), S(1)});
  node_->Drain(now_);
  node_->OnDurable(node_->durable().next());
  node_->Propose(now_, P(2), "b");
  node_->Drain(now_);
  EXPECT_EQ(std::get<Accept>(world_.sent.back().message).chosen_prefix, S(1));
}

// Leaderless time is not log time, and a leader's acks count from when it began [T1].
TEST_F(NodeTest, WhatFollowsFromTheDiskHappensNow) {
  options_ = NodeOf(n1, 1);
  ASSERT_TRUE(Start().ok());
  node_->Campaign(now_);
  node_->Drain(now_);
  node_->OnDurable(Seq(1));
  node_->Drain(now_);
  node_->OnDurable(Seq(2));
  now_ += 400ms;
  node_->Drain(now_);
  ASSERT_TRUE(node_->replica().IsLeading());
  EXPECT_EQ(node_->next_wakeup(), now_ + options_.heartbeat_interval);
}

TEST_F(NodeTest, ANodeAloneIsItsOwnQuorum) {
  options_ = NodeOf(n1, 1);
  ASSERT_TRUE(Start().ok());
  node_->Campaign(now_);
  SyncAll();
  EXPECT_TRUE(node_->replica().IsLeading());
  node_->Propose(now_, P(1), "a");
  SyncAll();
  EXPECT_EQ(world_.calls.back(), "proposal Chosen{id=1 slot=1 index=1}: did a");
  EXPECT_TRUE(world_.sent.empty());
}

// ---- a failed disk [D2]

TEST_F(NodeTest, AFailedWriteIsFinal) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  Drain();
  node_->OnWriteFailed({ErrorCode::kIo, "disk full"});
  EXPECT_EQ(Drain(), (Calls{"failed: disk full"}));
  node_->OnDurable(Seq(1));
  Receive(n2, Accept{B(1, 2), S(2), {}, w});
  node_->OnTime(now_ + 1h);
  node_->Propose(now_, P(1), "a");
  node_->OnWriteFailed({ErrorCode::kIo, "again"});
  EXPECT_TRUE(Drain().empty());
  EXPECT_TRUE(node_->failed());
  EXPECT_EQ(node_->next_wakeup(), kNever);
}

TEST_F(NodeTest, F1_APeersSnapshotThatDoesNotLoadIsToldUntilTheNodeHasComeSoFar) {
  node_->OnSnapshotSaved(Describe({.mark = S(1)}, "state"));  // reading it fails
  Drain();
  EXPECT_NE(node_->status().verdict.reason.find("a bad block"), std::string::npos);
  Receive(n2, ChosenRange{{{S(1), v}}});
  Drain();
  EXPECT_FALSE(node_->status().verdict.Has(VerdictCause::kNoSnapshot));
}

TEST_F(NodeTest, WhatWasAskedInTheTurnOfAFailureIsNotWritten) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  node_->OnWriteFailed({ErrorCode::kIo, "disk full"});
  EXPECT_EQ(Drain(), (Calls{"failed: disk full"}));
}

// ---- applying

TEST_F(NodeTest, EachProposalGetsTheReplyOfItsOwnCommand) {
  Lead();
  node_->Propose(now_, P(1), "a");
  node_->Propose(now_, P(2), "b");
  SyncAll();
  Drain();
  Receive(n2, Accepted{B(1, 1), S(1)});
  EXPECT_EQ(Drain(), (Calls{"apply a at 1", "applied: did a", "apply b at 2", "applied: did b",
                            "proposal Chosen{id=1 slot=1 index=1}: did a",
                            "proposal Chosen{id=2 slot=1 index=2}: did b"}));
}

class NodeThatReportsEarlyTest : public NodeTest {
 protected:
  NodeThatReportsEarlyTest() {
    options_.reports_while_applying = true;
    EXPECT_TRUE(Start().ok());
  }

  // What is called in the turn in which these are chosen.
  Calls Choose(const std::vector<Command>& commands) {
    Lead();
    std::uint64_t id = 0;
    for (const Command& command : commands) node_->Propose(now_, P(++id), command);
    SyncAll();
    Drain();
    Receive(n2, Accepted{B(1, 1), S(1)});
    return Drain();
  }
};

TEST_F(NodeThatReportsEarlyTest, AProposalIsReportedBeforeTheNextCommandIsApplied) {
  EXPECT_EQ(
      Choose({"a", "b"}),
      (Calls{"apply a at 1", "applied: did a", "proposal Chosen{id=1 slot=1 index=1}: did a",
             "apply b at 2", "applied: did b", "proposal Chosen{id=2 slot=1 index=2}: did b"}));
}

TEST_F(NodeThatReportsEarlyTest, ACommandWithoutAReplyHoldsBackItsOutcomeAndThoseBehindIt) {
  EXPECT_EQ(Choose({"a", "wait", "c"}),
            (Calls{"apply a at 1", "applied: did a", "proposal Chosen{id=1 slot=1 index=1}: did a",
                   "apply wait at 2", "applied: nothing", "apply c at 3", "applied: did c",
                   "proposal Chosen{id=2 slot=1 index=2}",
                   "proposal Chosen{id=3 slot=1 index=3}: did c"}));
}

TEST_F(NodeThatReportsEarlyTest, WhatIsProposedMeanwhileGetsTheNextSlot) {
  world_.on_proposal = [&, is_first = true]() mutable {
    if (std::exchange(is_first, false)) node_->Propose(now_, P(3), "again");
  };
  const Calls calls = Choose({"a", "b"});
  EXPECT_EQ(std::ranges::count(calls, "proposal Chosen{id=2 slot=1 index=2}: did b"), 1);
  Receive(n2, Accepted{B(1, 1), S(2)});
  Receive(n3, Accepted{B(1, 1), S(2)});
  EXPECT_EQ(Drain(), (Calls{"apply again at 3", "applied: did again",
                            "proposal Chosen{id=3 slot=2 index=3}: did again"}));
}

TEST_F(NodeThatReportsEarlyTest, R1_AReadWaitsForItsWholeSlot) {
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  Receive(n2, Accept{B(1, 2), S(1), {}, E(B(1, 2), {"v", "w"})});
  node_->Read(now_, ReadId{1});
  SyncAll();
  Drain();
  Receive(n2, ReadIndex{{options_.life, ReadId{1}}, S(1)});
  Receive(n2, Heartbeat{B(1, 2), 2, S(1), {}});
  EXPECT_EQ(Drain(), (Calls{"send HeartbeatAck to 2", "apply v at 1", "applied: did v",
                            "apply w at 2", "applied: did w", "read ReadReady{id=1 slot=1}"}));
}

TEST_F(NodeThatReportsEarlyTest, AnEarlierLeadersCommandInTheSameTurnTakesNobodysReply) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  SyncAll();
  node_->Campaign(now_);
  SyncAll();
  Receive(n2, Promise{B(2, 1), {}, {}, {}});
  SyncAll();
  std::uint64_t id = 0;
  for (const char* command : {"a", "wait", "c"}) node_->Propose(now_, P(++id), command);
  SyncAll();
  Drain();
  for (const Envelope& envelope : std::exchange(world_.sent, {})) {
    const auto* accept = std::get_if<Accept>(&envelope.message);
    if (accept != nullptr) Receive(envelope.to, Accepted{accept->ballot, accept->slot});
  }
  Calls replies;
  for (const std::string& call : Drain()) {
    if (call.starts_with("apply v")) replies.push_back(call);
    if (call.starts_with("proposal")) replies.push_back(call.substr(call.find("index=")));
  }
  EXPECT_EQ(replies, (Calls{"apply v at 1", "index=2}: did a", "index=3}", "index=4}: did c"}));
}

TEST_F(NodeTest, VoidEntriesAreNotApplied) {
  Receive(n2, ChosenRange{{{S(1), E(B(2, 2), {"x"})}, {S(2), E(B(1, 3), {"late"})}}});
  EXPECT_EQ(Drain(), (Calls{"write #1", "apply x at 1", "applied: did x"}));
}

// ---- starting

TEST_F(NodeTest, AStartReplaysTheWholeChosenLogInChunks) {
  world_.recovered->chosen_prefix = S(3);
  world_.stored = {{S(1), v}, {S(2), w}, {S(3), E(B(1, 2), {"x"})}};
  std::vector<Slot> progress;
  node_.emplace(options_, world_, world_, world_, world_);
  ASSERT_TRUE(node_->Start(now_, [&](Slot at, Slot) { progress.push_back(at); }).ok());
  EXPECT_EQ(world_.calls,
            (Calls{"read slots 1..3", "apply v at 1", "applied: did v", "apply w at 2",
                   "applied: did w", "read slots 3..3", "apply x at 3", "applied: did x"}));
  EXPECT_EQ(progress, (std::vector<Slot>{S(1), S(2), S(3)}));
}

TEST_F(NodeTest, AStartKnowsWhatIsDurable) {
  world_.recovered->persisted = Seq(41);
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(node_->durable(), Seq(41));
}

TEST_F(NodeTest, AStartOverAHoleIsDamage) {
  world_.recovered->chosen_prefix = S(2);
  world_.stored = {{S(2), w}};
  const Status status = Start();
  EXPECT_EQ(status.code(), ErrorCode::kDamaged);
  EXPECT_EQ(status.message(), "replay: slot 1 is missing");
}

TEST_F(NodeTest, AStartReportsWhatTheDiskCannotGive) {
  world_.recovered->chosen_prefix = S(1);
  EXPECT_EQ(Start().ToString(), "io: replay: no such slot");
  world_.recovered = Status(ErrorCode::kDamaged, "checksum of slot 4");
  EXPECT_EQ(Start().ToString(), "damaged: recover: checksum of slot 4");
}

TEST_F(NodeTest, AStartIsRefusedByADiskThatIsForOtherMembers) {  // M1
  EXPECT_EQ(world_.adopted, std::vector{options_.genesis()});
  world_.foreign = Status(ErrorCode::kForeign, "it is for others");
  EXPECT_EQ(Start(), world_.foreign);
  Receive(n2, Prepare{B(1, 2)});
  EXPECT_TRUE(Drain().empty());
}

TEST_F(NodeTest, AStartRefusesBadOptions) {
  options_.alpha = 0;
  EXPECT_EQ(Start().code(), ErrorCode::kInvalidArgument);
}

TEST_F(NodeTest, ANodeThatHasNotStartedTakesNoPart) {
  node_.emplace(options_, world_, world_, world_, world_);
  Receive(n2, Prepare{B(1, 2)});
  node_->OnTime(now_ + 1h);
  EXPECT_TRUE(Drain().empty());
  EXPECT_EQ(node_->next_wakeup(), kNever);
}

// ---- what an operator sees

TEST_F(NodeTest, ItsStatusSaysWhoLeadsAndHowFarTheLogIs) {
  EXPECT_EQ(node_->status().role, NodeRole::kFollower);
  EXPECT_EQ(node_->status().leader, std::nullopt);
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  Receive(n2, Heartbeat{B(1, 2), 1, S(1), {}});
  SyncAll();
  const NodeStatus status = node_->status();
  EXPECT_EQ(status.leader, n2);
  EXPECT_EQ(status.promised, B(1, 2));
  EXPECT_EQ(status.chosen, S(1));
  EXPECT_EQ(status.applied, S(1));
  EXPECT_EQ(status.durable, node_->durable());
}

TEST_F(NodeTest, ItsStatusFollowsItsRole) {
  node_->Campaign(now_);
  EXPECT_EQ(node_->status().role, NodeRole::kCandidate);
  SyncAll();
  Receive(n2, Promise{B(1, 1), {}, {}, {}});
  SyncAll();
  EXPECT_EQ(node_->status().role, NodeRole::kLeader);
  EXPECT_EQ(node_->status().leader, n1);
  node_->OnWriteFailed({ErrorCode::kIo, "no space"});
  EXPECT_EQ(node_->status().role, NodeRole::kFailed);
  EXPECT_EQ(node_->status().leader, std::nullopt);
  EXPECT_NE(node_->status().failure.find("no space"), std::string::npos);
}

TEST_F(NodeTest, ItsStatusSaysWhomItLacksForALeader) {
  EXPECT_EQ(node_->status().health.no_progress,
            "there is no leader, and it reaches no majority. Start these, or check their "
            "addresses: node 2, node 3");
  node_->OnPeerLevels(n2, {});
  EXPECT_EQ(node_->status().health.no_progress,
            "there is no leader: an election is under way, or the leader is one that this server "
            "does not reach: node 3");
  EXPECT_EQ(node_->status().health.peers,
            (std::vector<PeerStatus>{{.node = n2, .is_connected = true}, {.node = n3}}));
  node_->OnPeerLevels(n3, {});
  EXPECT_EQ(node_->status().health.no_progress, "there is no leader: an election is under way");
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  EXPECT_EQ(node_->status().health.no_progress, "");
}

TEST_F(NodeTest, ALeadersStatusSaysHowFarEachPeerIsBehind) {
  node_->Campaign(now_);
  SyncAll();
  Receive(n2, Promise{B(1, 1), {}, {}, {}});
  node_->Propose(now_, ProposalId{1}, "v");
  SyncAll();
  EXPECT_EQ(node_->status().health.no_progress,
            "it leads, but no majority keeps up. Silent or behind: node 2, node 3");
  Receive(n2, Accepted{B(1, 1), S(1)});
  Receive(n2, HeartbeatAck{B(1, 1), 1, {}});
  const NodeStatus status = node_->status();
  EXPECT_EQ(status.health.peers.at(0).lag, 1U);
  EXPECT_EQ(status.health.peers.at(1).lag, std::nullopt);
  EXPECT_EQ((NodeStatus{.log_bytes = 30, .health = {.log_bytes_max = 120}}).log_percent(), 25U);
  EXPECT_NE(Describe(status).find("peer node 2: voter, not connected, 1 slots behind"),
            std::string::npos);
}

TEST_F(NodeTest, ItsStatusSaysWhatWaitsForTheDisk) {
  Receive(n2, Accept{B(1, 2), S(1), {}, v});
  node_->Drain(now_);
  now_ += 2 * options_.own_disk_stall_max;
  node_->Drain(now_);
  const NodeHealth health = node_->status().health;
  EXPECT_EQ(health.disk_batches, 1U);
  EXPECT_GT(health.disk_bytes, 0U);
  EXPECT_EQ(health.disk_wait, 2 * options_.own_disk_stall_max);
  EXPECT_TRUE(health.no_progress.starts_with("its disk finishes no write"));
  SyncAll();
  EXPECT_EQ(node_->status().health.disk_wait, Duration{});
}

TEST_F(NodeTest, ANodeThatReplaysSaysHowFarItIs) {
  world_.recovered->chosen_prefix = S(2);
  world_.stored = {{S(1), v}, {S(2), w}};
  node_.emplace(options_, world_, world_, world_, world_);
  EXPECT_EQ(node_->status().role, NodeRole::kStarting);
  NodeStatus during;
  ASSERT_TRUE(node_->Start(now_, [&](Slot, Slot) { during = node_->status(); }).ok());
  EXPECT_EQ(during.role, NodeRole::kStarting);
  EXPECT_EQ(during.chosen, S(2));
  EXPECT_EQ(node_->status().role, NodeRole::kFollower);
}

// [U1] Said to a program that understood it, and ready when an older one has taken its place.
TEST_F(NodeTest, WhatAnOlderProgramWouldMistakeDoesNotLeave) {
  options_.levels = {2, 1};
  ASSERT_TRUE(Start().ok());
  node_->OnPeerLevels(n2, {2, 1});
  Receive(n2, Accept{B(1, 2), S(1), {}, E(B(1, 2), {RaiseCommand({2, 1})})});
  node_->Drain(now_);
  node_->OnLinkDown(now_, n2);
  node_->OnPeerLevels(n2, {1, 1});
  node_->OnLinkUp(now_, n2);
  SyncAll();
  EXPECT_TRUE(world_.sent.empty());
  node_->OnPeerLevels(n2, {2, 1});
  Receive(n2, Accept{B(1, 2), S(1), {}, E(B(1, 2), {RaiseCommand({2, 1})})});
  SyncAll();
  EXPECT_EQ(world_.sent.size(), 1U);
}

// [U1] Nor does the state machine see a command of a log that has left the program behind.
TEST_F(NodeTest, AProgramThatIsTooOldForTheLogDoesNotStart) {
  DurableState durable;
  durable.chosen_prefix = S(2);
  durable.promised = B(1, 2);
  durable.log_bytes = 1000;
  world_.recovered = durable;
  world_.stored = {{S(1), E(B(1, 2), {RaiseCommand({2, 1})})}, {S(2), v}};
  world_.calls.clear();
  EXPECT_EQ(Start().code(), ErrorCode::kForeign);
  EXPECT_EQ(world_.calls, Calls{"read slots 1..2"});
  options_.levels = {2, 1};
  EXPECT_TRUE(Start().ok());
}

// [U1] It would shut out all others, and this disk.
TEST_F(NodeTest, ARaiseBeyondWhatTheProgramUnderstandsIsIgnored) {
  Receive(n2, Accept{B(1, 2), S(1), {}, E(B(1, 2), {RaiseCommand({9, 1})})});
  Receive(n2, ChosenRange{{{S(1), E(B(1, 2), {RaiseCommand({9, 1})})}}});
  SyncAll();
  EXPECT_TRUE(world_.written.empty());
}

TEST_F(NodeTest, ANodeThatRepliedOtherwiseThanAMajoritySaysNothingMore) {
  options_.levels = {kSnapshotLevel, 1};
  options_.commands_per_reply_check = 1;
  ASSERT_TRUE(Start().ok());
  for (const NodeId peer : {n2, n3}) node_->OnPeerLevels(peer, options_.levels);
  Receive(n2, ChosenRange{{{S(1), E(B(1, 2), {RaiseCommand(options_.levels)})},
                           {S(2), E(B(1, 2), {"x"})}}});
  SyncAll();
  const auto own = std::get<ReplyCheck>(world_.sent.back().message);
  world_.sent.clear();
  for (const NodeId peer : {n2, n3})
    node_->Receive(now_, Envelope{peer, n1, {}, ReplyCheck{own.index, own.replies + 1}});
  Receive(n2, Heartbeat{B(1, 2), 1, S(2), {}});
  node_->Drain(now_);
  EXPECT_TRUE(node_->failed());
  EXPECT_TRUE(world_.sent.empty());
  EXPECT_NE(world_.verdict.find("up to command " + ToText(own.index)), std::string::npos);
}

// [F1] Peers go by that level, and so keep their whole logs.
TEST_F(NodeTest, ANodeWhoseStorageKeepsNoSnapshotsStaysAtTheFirstLevel) {
  options_.levels = {kSnapshotLevel, 1};
  world_.keeps_snapshots = false;
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(node_->replica().options().levels.core, 1U);
}

// Loads a snapshot in the background, when the test lets it.
class SlowlyLoading final : public World {
 public:
  Result<std::string> ReadSnapshot(const SnapshotInfo&, std::uint64_t, std::size_t) override {
    return std::string();
  }
  void DoInBackground(std::function<void()> work) override { waiting = std::move(work); }
  std::unique_ptr<StateMachine> MakeEmpty() const override { return std::make_unique<World>(); }
  void Swap(StateMachine&) override { ++swaps; }

  std::function<void()> waiting;
  int swaps = 0;
};

// [F1]
TEST_F(NodeTest, ASnapshotThatTheLogOvertookWhileItWasLoadedIsDropped) {
  SlowlyLoading world;
  Node node(options_, world, world, world, world);
  ASSERT_TRUE(node.Start(now_).ok());
  node.OnSnapshotSaved(SnapshotInfo{S(1)});
  node.Drain(now_);
  node.Receive(now_, Envelope{n2, n1, {}, ChosenRange{{{S(1), v}, {S(2), w}}}});
  node.Drain(now_);
  world.waiting();
  node.Drain(now_);
  EXPECT_EQ(world.swaps, 0);
  EXPECT_EQ(node.status().applied, S(2));
}

// Has started from a snapshot of slot 5, which peers then find damaged.
class DamagedSnapshotTest : public testing::Test {
 protected:
  struct Disk final : World {
    Result<std::string> ReadSnapshot(const SnapshotInfo&, std::uint64_t, std::size_t) override {
      if (!damage.ok()) return damage;
      return std::string("state");
    }
    void SaveSnapshot(const SnapshotInfo& snapshot, std::unique_ptr<FrozenState>) override {
      saving.push_back(Describe(snapshot, "state"));
    }
    void NameSnapshot(const SnapshotNaming& naming, PersistSeq) override {
      named.push_back(naming.snapshot);
    }
    void OnSnapshotLost(const Status& why) override { losses.push_back(why.message()); }

    Status damage;
    std::vector<SnapshotInfo> saving;
    std::vector<SnapshotInfo> named;
    Calls losses;
  };

  void SetUp() override {
    ReplicaOptions options = NodeOf(n1);
    options.levels = stored_.position.levels = {kSnapshotLevel, 1};
    disk_.recovered->snapshot = stored_;
    disk_.recovered->chosen_prefix = disk_.recovered->forgotten = stored_.mark;
    node_ = std::make_unique<Node>(options, disk_, disk_, disk_, disk_);
    ASSERT_TRUE(node_->Start(now_).ok());
    for (const NodeId peer : {n2, n3}) node_->OnPeerLevels(peer, options.levels);
    disk_.damage = {ErrorCode::kDamaged, "block 0"};
  }

  void Receive(Message message) {
    node_->Receive(now_, Envelope{n2, n1, {}, std::move(message)});
    node_->Drain(now_);
  }
  void FinishSaving() {
    disk_.damage = Status::Ok();
    node_->OnSnapshotSaved(disk_.saving.back());
    node_->Drain(now_);
  }

  SnapshotInfo stored_ = Describe(SnapshotInfo{S(5)}, "state");
  Disk disk_;
  std::unique_ptr<Node> node_;
  Instant now_ = At(1h);
};

TEST_F(DamagedSnapshotTest, F1_AnIdleNodeWritesItAgainAndServesIt) {
  Receive(FetchSnapshot{stored_, 0});
  Receive(FetchSnapshot{stored_, 0});
  ASSERT_EQ(disk_.saving, std::vector{stored_});
  EXPECT_EQ(disk_.losses, Calls{"the snapshot of slot 5 cannot be read, so a new one is written "
                                "from memory: block 0"});
  FinishSaving();
  Receive(FetchSnapshot{stored_, 0});
  EXPECT_TRUE(std::holds_alternative<SnapshotPart>(disk_.sent.back().message));
  EXPECT_EQ(disk_.saving.size(), 1U);
  EXPECT_TRUE(disk_.named.empty());
}

TEST_F(DamagedSnapshotTest, F1_ASnapshotThatWasNotWrittenIsToldUntilOneIs) {
  Receive(FetchSnapshot{stored_, 0});
  node_->OnSnapshotLost(S(5), {ErrorCode::kIo, "no room"});
  node_->Drain(now_);
  EXPECT_NE(node_->status().verdict.reason.find("no room"), std::string::npos);
  node_->OnTime(now_ += 1min);
  node_->Drain(now_);
  FinishSaving();
  EXPECT_FALSE(node_->status().verdict.Has(VerdictCause::kNoSnapshot));
}

TEST_F(DamagedSnapshotTest, F1_ANodeThatHasGoneOnOffersALaterOne) {
  Receive(ChosenRange{{{S(6), v}}});
  Receive(FetchSnapshot{stored_, 0});
  ASSERT_EQ(disk_.saving.size(), 1U);
  FinishSaving();
  EXPECT_EQ(disk_.named, disk_.saving);
  Receive(FetchSnapshot{stored_, 0});
  EXPECT_EQ(std::get<SnapshotOffer>(disk_.sent.back().message).snapshot.mark, S(6));
}

TEST_F(DamagedSnapshotTest, ABackupFindsAFileThatIsGoneOrUnreadable) {
  for (const ErrorCode code : {ErrorCode::kNotFound, ErrorCode::kIo}) {
    disk_.damage = {code, "open"};
    disk_.saving.clear();
    EXPECT_FALSE(node_->ReadSnapshot(now_, stored_, 0, 1).has_value());
    node_->Drain(now_);
    ASSERT_EQ(disk_.saving.size(), 1U);
    FinishSaving();
  }
}

TEST_F(DamagedSnapshotTest, AskingForWhatNeverWasIsNoDamage) {
  disk_.damage = {ErrorCode::kNotFound, "no such part"};
  Receive(FetchSnapshot{stored_, stored_.bytes + 1});
  EXPECT_FALSE(node_->ReadSnapshot(now_, SnapshotInfo{S(4)}, 0, 1).has_value());
  node_->Drain(now_);
  EXPECT_TRUE(disk_.saving.empty() && disk_.losses.empty());
}

TEST_F(DamagedSnapshotTest, H1_AShortageIsNoDamage) {
  disk_.damage = {ErrorCode::kOverloaded, "too many open files"};
  Receive(FetchSnapshot{stored_, 0});
  EXPECT_TRUE(disk_.saving.empty() && disk_.losses.empty());
  EXPECT_EQ(node_->damage().found, 0U);
  disk_.damage = Status::Ok();
  Receive(FetchSnapshot{stored_, 0});
  EXPECT_TRUE(std::holds_alternative<SnapshotPart>(disk_.sent.back().message));
}

TEST_F(DamagedSnapshotTest, H1_AShortageEndsAStartAndBeginsNoRepair) {
  ReplicaOptions options = NodeOf(n1);
  options.levels = stored_.position.levels;
  disk_.heals = true;
  disk_.damage = {ErrorCode::kOverloaded, "too many open files"};
  for (Slot slot{1}; slot <= stored_.mark; slot = slot.next()) disk_.stored.push_back({slot, v});
  for (const Slot forgotten : {stored_.mark, Slot{}}) {
    disk_.recovered->forgotten = forgotten;
    Node node(options, disk_, disk_, disk_, disk_);
    EXPECT_EQ(node.Start(now_).code(), ErrorCode::kOverloaded);
  }
}

TEST_F(DamagedSnapshotTest, ATryThatTimedOutIsRepeatedAtOnceAndAnyOtherAfterAPause) {
  Receive(FetchSnapshot{stored_, 0});
  node_->OnSnapshotLost(S(5), {ErrorCode::kTimeout, "it hangs"});
  node_->Drain(now_);
  EXPECT_EQ(disk_.saving.size(), 2U);
  node_->OnSnapshotLost(S(5), {ErrorCode::kIo, "no room"});
  node_->Drain(now_);
  EXPECT_EQ(disk_.saving.size(), 2U);
  now_ += 1min;
  node_->OnTime(now_);
  node_->Drain(now_);
  EXPECT_EQ(disk_.saving.size(), 3U);
}

// ---- read leases

class NodeReadLeaseTest : public NodeTest {
 protected:
  Status StartWith(Duration stored, Duration option) {
    options_.levels.core = kCoreLevel;
    options_.read_lease = option;
    world_.recovered = DurableState{.read_lease = stored};
    return Start();
  }
  Calls After(Duration time) {
    now_ += time;
    node_->OnTime(now_);
    return Drain();
  }
};

TEST_F(NodeReadLeaseTest, D1_ALongerLeaseIsStoredBeforeTheNodeStarts) {
  ASSERT_EQ(StartWith(100ms, 200ms), Status::Ok());
  EXPECT_EQ(world_.calls, Calls{"store a lease of 200 ms"});
  now_ += 200ms;
  node_->OnPeerLevels(n2, options_.announced_levels());
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  Drain();
  EXPECT_EQ(world_.sent.back().message, Message(ReadLeaseAck{{B(1, 2), 1, {}}, 200ms}));
}

TEST_F(NodeReadLeaseTest, AnUnchangedLeaseIsNotStoredAgain) {
  for (const Duration lease : {0ms, 200ms}) {
    ASSERT_EQ(StartWith(lease, lease), Status::Ok());
    EXPECT_EQ(After(200ms), Calls{});
  }
}

TEST_F(NodeReadLeaseTest, L1_AShorterLeaseIsStoredOnlyOnceTheOldOneIsWaitedOut) {
  ASSERT_EQ(StartWith(200ms, 0ms), Status::Ok());
  EXPECT_EQ(node_->next_wakeup(), now_ + 200ms);
  EXPECT_EQ(After(200ms - 1ns), Calls{});
  EXPECT_EQ(After(1ns), Calls{"store a lease of 0 ms"});
  EXPECT_EQ(After(1ns), Calls{});
  EXPECT_GT(node_->next_wakeup(), now_);
}

TEST_F(NodeReadLeaseTest, DoesNotStartIfTheLeaseCannotBeStored) {
  world_.lease_failure = Status(ErrorCode::kIo, "no space");
  EXPECT_EQ(StartWith(0ms, 200ms), Status(ErrorCode::kIo, "store the read lease: no space"));
  world_.keeps_read_lease = false;
  EXPECT_TRUE(StartWith(0ms, 200ms).message().starts_with("this storage cannot keep a read lease"));
  EXPECT_EQ(StartWith(0ms, 0ms), Status::Ok());
}

TEST_F(NodeReadLeaseTest, D2_FailsIfTheShorterLeaseCannotBeStored) {
  world_.lease_failure = Status(ErrorCode::kIo, "no space");
  ASSERT_EQ(StartWith(200ms, 100ms), Status::Ok());
  EXPECT_EQ(After(200ms).back(), "failed: store the read lease: no space");
}

TEST_F(NodeReadLeaseTest, U1_AGrantDoesNotLeaveForAPeerThatIsBackWithoutLeases) {
  ASSERT_EQ(StartWith(200ms, 200ms), Status::Ok());
  now_ += 200ms;
  node_->OnPeerLevels(n2, options_.announced_levels());
  Receive(n2, Heartbeat{B(1, 2), 1, {}, {}});
  node_->OnPeerLevels(n2, options_.levels);
  EXPECT_EQ(Drain(), Calls{});
}

TEST_F(NodeReadLeaseTest, L1_TheLeaseIsTestedAgainstTheTimeOfDrain) {
  ASSERT_EQ(StartWith(200ms, 200ms), Status::Ok());
  now_ += 200ms;
  Lead();
  Receive(n2, ReadLeaseAck{{B(1, 1), 1, {}}, 200ms});
  node_->Read(now_, ReadId{1});
  now_ += 200ms;
  EXPECT_EQ(Drain(), (Calls{"send Heartbeat to 2", "send Heartbeat to 3"}));
}

TEST_F(NodeReadLeaseTest, ItsStatusSaysWhetherReadsGoByLease) {
  ASSERT_EQ(StartWith(200ms, 200ms), Status::Ok());
  now_ += 200ms;
  Lead();
  EXPECT_EQ(node_->status().read_lease, (ReadLeaseStatus{200ms, false, 0}));
  Receive(n2, ReadLeaseAck{{B(1, 1), 1, {}}, 200ms});
  node_->Read(now_, ReadId{1});
  Drain();
  EXPECT_EQ(node_->status().read_lease, (ReadLeaseStatus{200ms, true, 1}));
  EXPECT_NE(Describe(node_->status()).find("read lease: grants 200 ms, holds one, has answered 1"),
            std::string::npos);
}

TEST_F(NodeTest, TheMachineIsShownTheCommandsOfALargeSlotInGroups) {
  Entry entry{B(1, 2), {}, {}};
  for (int i = 0; i < 70; ++i) entry.commands.push_back(std::to_string(i));
  Receive(n2, ChosenRange{{{S(1), SharedEntry(std::move(entry))}, {S(2), v}}});
  Drain();
  EXPECT_EQ(world_.prefetched, (Calls{"0 and 31 more", "32 and 31 more", "64 and 5 more"}));
}

}  // namespace
}  // namespace paxos::node_test
