#include "tests/rig/lockcheck/log.h"

#include <gtest/gtest.h>

#include "paxos/codec/archive.h"
#include "paxos/core/first_index.h"

namespace rig::lockcheck_log_test {
namespace {

using lockservice::Acquire;
using lockservice::OwnerId;
using lockservice::Queueing;
using lockservice::Release;
using lockservice::Token;
using paxos::Ballot;
using paxos::Command;
using paxos::Entry;
using paxos::NodeId;
using paxos::SessionId;
using paxos::SharedEntry;
using paxos::Slot;

// Sessions are named by the index of the command that opened them.
constexpr SessionId kSession{1};

Command Open() {
  return paxos::EncodeCommand(paxos::OpenSession{{1, 1}, std::chrono::milliseconds{10'000}});
}

Command Call(std::uint64_t seq, const lockservice::Operation& operation) {
  return paxos::EncodeCommand(paxos::SessionCall{kSession, seq, 1, paxos::Encode(operation), {}});
}

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a test program may end for that
const Acquire kAcquire{"a", OwnerId{1}, Queueing::kTry, ""};
const Release kRelease{"a", OwnerId{1}, Token{1}};

SharedEntry EntryOf(Command command, std::uint64_t round = 1) {
  return SharedEntry(Entry{Ballot{round, NodeId{1}}, {}, {std::move(command)}});
}

// Opens a session, takes a lock and gives it back: slots 1, 2 and 3.
ReplicaLog Replica(const std::string& name) {
  return ReplicaLog{
      name, {EntryOf(Open()), EntryOf(Call(1, kAcquire)), EntryOf(Call(2, kRelease))}, {}};
}

std::vector<ReplicaLog> ThreeReplicas() { return {Replica("n1"), Replica("n2"), Replica("n3")}; }

Answer AcquireAnswer() { return {kSession, 1, RequestText(kAcquire), "Granted{token=1 count=1}"}; }
Answer ReleaseAnswer() { return {kSession, 2, RequestText(kRelease), "Released{count=0}"}; }

Violations Check(const std::vector<Answer>& answers, const std::vector<ReplicaLog>& replicas) {
  LogReplay replay;
  EXPECT_TRUE(Replay(replicas, replay).ok());
  std::size_t untold = 0;
  Violations violations = CheckAnswers(answers, replay, replicas, &untold);
  violations.insert(violations.end(), replay.violations().begin(), replay.violations().end());
  EXPECT_EQ(untold, 0U);
  return violations;
}

TEST(LockcheckLogTest, FindsEveryAnswerOnEveryReplica) {
  EXPECT_EQ(Check({AcquireAnswer(), ReleaseAnswer()}, ThreeReplicas()), Violations{});
}

TEST(LockcheckLogTest, NumbersALogFromItsOpening) {
  const SessionId session{1'800'000'000'000'001};
  const Command acquire = paxos::EncodeCommand(
      paxos::SessionCall{session, 1, 1, paxos::Encode(lockservice::Operation(kAcquire)), {}});
  const ReplicaLog replica{
      "n1",
      {EntryOf(paxos::detail::OpeningCommand(paxos::CommandIndex{1'800'000'000'000'000})),
       EntryOf(Open()), EntryOf(acquire)},
      {}};
  const Answer answer{session, 1, RequestText(kAcquire), "Granted{token=1800000000000001 count=1}"};
  EXPECT_EQ(Check({answer}, {replica}), Violations{});
}

TEST(LockcheckLogTest, FindsACommandThatAReplicaHasAcceptedOnly) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  replicas[1].accepted.emplace(Slot{3}, replicas[1].chosen.back());
  replicas[1].chosen.pop_back();
  EXPECT_EQ(Check({ReleaseAnswer()}, replicas), Violations{});
}

TEST(LockcheckLogTest, RejectsAnAnswerToACommandThatIsLost) {
  Answer lost = ReleaseAnswer();
  lost.seq = 3;
  EXPECT_EQ(Check({lost}, ThreeReplicas()).size(), 1U);
}

TEST(LockcheckLogTest, RejectsAnAnswerToACommandThatOneReplicaLacks) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  replicas[2].chosen.pop_back();
  EXPECT_EQ(Check({AcquireAnswer(), ReleaseAnswer()}, replicas).size(), 1U);
}

TEST(LockcheckLogTest, RejectsAnAnswerWhoseSlotHoldsSomethingElseOnOneReplica) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  replicas[2].chosen.pop_back();
  replicas[2].accepted.emplace(Slot{3}, EntryOf(Open()));
  EXPECT_EQ(Check({ReleaseAnswer()}, replicas).size(), 1U);
}

TEST(LockcheckLogTest, RejectsAReplyThatTheLogContradicts) {
  Answer wrong = AcquireAnswer();
  wrong.reply = "Granted{token=2 count=1}";
  EXPECT_EQ(Check({wrong}, ThreeReplicas()).size(), 1U);
}

TEST(LockcheckLogTest, RejectsAnAnswerToAnotherRequest) {
  Answer wrong = AcquireAnswer();
  wrong.request = RequestText(kRelease);
  EXPECT_EQ(Check({wrong}, ThreeReplicas()).size(), 1U);
}

// [V1] A deposed leader's leftover has no effect, so nobody may have been told that it had.
TEST(LockcheckLogTest, RejectsAnAnswerToACommandOfAVoidEntry) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  for (ReplicaLog& replica : replicas) {
    replica.chosen[1] = EntryOf(paxos::EncodeCommand(paxos::Tick{}), 2);
    replica.chosen[2] = EntryOf(Call(1, kAcquire), 1);
  }
  EXPECT_EQ(Check({AcquireAnswer()}, replicas).size(), 1U);
}

// [X1] The second copy changes nothing, and what was said of the first stands.
TEST(LockcheckLogTest, AcceptsACommandThatIsInTheLogTwice) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  for (ReplicaLog& replica : replicas) replica.chosen.push_back(EntryOf(Call(1, kAcquire)));
  EXPECT_EQ(Check({AcquireAnswer(), ReleaseAnswer()}, replicas), Violations{});
}

// ---- logs that were cut [F1]

// The first `slots` are cut off, and the state behind them is there instead.
void Cut(ReplicaLog& replica, std::uint64_t slots) {
  lockservice::LockTable locks({});
  paxos::SessionTable sessions({}, locks);
  for (Slot slot{1}; slot <= Slot{slots}; ++slot) {
    const Entry& entry = **replica.Find(slot);
    replica.snapshot.position.Pass(entry);
    sessions.Apply({replica.snapshot.position.last_index, {}}, entry.commands.front());
  }
  replica.snapshot.mark = Slot{slots};
  replica.state = sessions.Snapshot();
  replica.chosen.erase(replica.chosen.begin(),
                       replica.chosen.begin() + static_cast<std::ptrdiff_t>(slots));
  replica.forgotten = Slot{slots};
}

std::vector<ReplicaLog> CutReplicas(std::uint64_t a, std::uint64_t b, std::uint64_t c) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  Cut(replicas[0], a);
  Cut(replicas[1], b);
  Cut(replicas[2], c);
  return replicas;
}

TEST(LockcheckLogTest, GoesOnFromTheOldestSnapshot) {
  EXPECT_EQ(CheckAgreement(CutReplicas(2, 1, 3)), Violations{});
  EXPECT_EQ(Check({AcquireAnswer(), ReleaseAnswer()}, CutReplicas(2, 1, 3)), Violations{});
  EXPECT_EQ(Check({AcquireAnswer(), ReleaseAnswer()}, CutReplicas(2, 2, 2)), Violations{});
}

const lockservice::Take kTake{.claims = {{.name = "a"}}, .owner = OwnerId{1}};
constexpr paxos::Levels kRaised{.machine = lockservice::kObjectsLevel};

TEST(LockcheckLogTest, ReplaysEachCommandAtTheLevelInForce) {
  const ReplicaLog replica{"n1",
                           {EntryOf(Open()), EntryOf(Call(1, kTake)),
                            EntryOf(paxos::RaiseCommand(kRaised)), EntryOf(Call(2, kTake))},
                           {}};
  LogReplay replay;
  ASSERT_TRUE(Replay({replica}, replay).ok());
  EXPECT_FALSE(replay.Find(kSession, 1)->reply.starts_with("Taken"));
  EXPECT_TRUE(replay.Find(kSession, 2)->reply.starts_with("Taken"));
}

TEST(LockcheckLogTest, GoesOnAtTheLevelOfTheSnapshot) {
  ReplicaLog replica{"n1", {EntryOf(Open()), EntryOf(Call(1, kTake))}, {}};
  Cut(replica, 1);
  replica.snapshot.position.levels = kRaised;
  LogReplay replay;
  ASSERT_TRUE(Replay({replica}, replay).ok());
  EXPECT_TRUE(replay.Find(kSession, 1)->reply.starts_with("Taken"));
}

TEST(LockcheckLogTest, RejectsASnapshotThatIsNotWhatTheLogGives) {
  std::vector<ReplicaLog> replicas = CutReplicas(1, 1, 2);
  replicas[2].state = replicas[0].state;
  EXPECT_EQ(Check({}, replicas).size(), 1U);
}

TEST(LockcheckLogTest, RejectsAnAnswerThatTheSnapshotKnowsNothingOf) {
  Answer lost = ReleaseAnswer();
  lost.seq = 3;
  EXPECT_EQ(Check({lost}, CutReplicas(3, 3, 3)).size(), 1U);
}

TEST(LockcheckLogTest, SaysHowManyAnswersTheSnapshotIsTooLateFor) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  for (ReplicaLog& replica : replicas) {
    replica.chosen.push_back(EntryOf(paxos::EncodeCommand(paxos::CloseSession{kSession})));
    Cut(replica, 4);
  }
  LogReplay replay;
  ASSERT_TRUE(Replay(replicas, replay).ok());
  std::size_t untold = 0;
  EXPECT_EQ(CheckAnswers({AcquireAnswer()}, replay, replicas, &untold), Violations{});
  EXPECT_EQ(untold, 1U);
}

TEST(LockcheckLogTest, RejectsReplicasThatDifferInAChosenSlot) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  EXPECT_EQ(CheckAgreement(replicas), Violations{});
  replicas[1].chosen[1] = EntryOf(Call(1, kRelease));
  EXPECT_EQ(CheckAgreement(replicas).size(), 1U);
}

// ---- members that change [M1]

SharedEntry MembersEntry(std::uint64_t version, const std::vector<std::uint64_t>& voters) {
  paxos::Configuration members{.version = version};
  for (const std::uint64_t voter : voters) members.members.push_back({.node = NodeId{voter}});
  return EntryOf(paxos::ConfigurationCommand(members));
}

// Node 3 replaces node 1 in slot 2, and the log of node 1 ends there.
std::vector<ReplicaLog> ReplicasAfterAReplacement() {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  NodeId node{};
  for (ReplicaLog& replica : replicas) {
    replica.node = node = NodeId{node.value() + 1};
    replica.chosen.insert(replica.chosen.begin() + 1, MembersEntry(1, {2, 3}));
  }
  replicas[0].chosen.erase(replicas[0].chosen.begin() + 2, replicas[0].chosen.end());
  return replicas;
}

TEST(LockcheckLogTest, GivesAConfigurationNoIndex) {
  LogReplay replay;
  ASSERT_TRUE(Replay(ReplicasAfterAReplacement(), replay).ok());
  EXPECT_EQ(replay.commands(), 3U);
}

TEST(LockcheckLogTest, ExpectsAnswersOfVotersOnly) {
  std::vector<ReplicaLog> replicas = ReplicasAfterAReplacement();
  EXPECT_EQ(Check({ReleaseAnswer()}, replicas), Violations{});
  replicas[2].chosen.pop_back();
  EXPECT_EQ(Check({ReleaseAnswer()}, replicas).size(), 1U);
}

TEST(LockcheckLogTest, IgnoresAConfigurationThatDoesNotFollowTheLastOne) {
  std::vector<ReplicaLog> replicas = ReplicasAfterAReplacement();
  replicas[1].chosen.push_back(MembersEntry(1, {1, 2}));
  EXPECT_EQ(Check({ReleaseAnswer()}, replicas), Violations{});
}

TEST(LockcheckLogTest, RejectsARemovedReplicaThatDiffersInAChosenSlot) {
  std::vector<ReplicaLog> replicas = ReplicasAfterAReplacement();
  replicas[0].chosen[1] = MembersEntry(1, {1, 2});
  EXPECT_EQ(CheckAgreement(replicas).size(), 1U);
}

TEST(LockcheckLogTest, DoesNotTakeRemovedReplicasAloneForProof) {
  EXPECT_EQ(Check({}, {ReplicasAfterAReplacement().front()}).size(), 1U);
}

TEST(LockcheckLogTest, BeginsBehindSlotsThatNoReplicaHasAnyMore) {
  std::vector<ReplicaLog> replicas = ThreeReplicas();
  Cut(replicas[1], 2);
  Cut(replicas[2], 2);
  replicas[0].chosen.erase(replicas[0].chosen.begin() + 1, replicas[0].chosen.end());
  LogReplay replay;
  ASSERT_TRUE(Replay(replicas, replay).ok());
  EXPECT_NE(replay.Find(kSession, 2), nullptr);
}

TEST(LockcheckLogTest, RejectsASnapshotWithOtherMembersThanTheLogGives) {
  std::vector<ReplicaLog> replicas = CutReplicas(1, 1, 2);
  replicas[2].snapshot.members.configurations.push_back({.version = 1});
  EXPECT_EQ(Check({}, replicas).size(), 1U);
}

}  // namespace
}  // namespace rig::lockcheck_log_test
