// What a new leader may tell clients while its predecessor has entries that nobody else knows.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/session/server.h"
#include "tests/paxos/parking.h"

namespace paxos::session_new_leader_test {
namespace {

using namespace std::chrono_literals;

struct Host final : Storage, Transport, SessionServerEvents {
  explicit Host(const SessionServerOptions& options)
      : server(options, machine, *this, *this, *this) {}

  Result<DurableState> Recover() override { return DurableState{}; }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot, Slot, std::size_t) override {
    return Status(ErrorCode::kIo, "this disk only writes");
  }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  void Write(std::vector<Record> /*batch*/, PersistSeq seq) override { written = seq; }
  void Send(Envelope envelope) override { out.push_back(std::move(envelope)); }
  void OnAnswer(const Asker& /*asker*/, ServerAnswer answer) override {
    answers.push_back(std::move(answer));
  }

  PersistSeq written;
  std::vector<Envelope> out;
  std::vector<ServerAnswer> answers;
  Parking machine;
  SessionServer server;
};

// Node 1 has led for a while, and its log has been idle for the last half second.
class NewLeaderTest : public testing::Test {
 protected:
  static constexpr Asker kAsker{ConnectionId(1), RequestId(1)};

  void SetUp() override {
    options.replica.membership = Membership({NodeId(1), NodeId(2), NodeId(3)});
    for (const NodeId self : options.replica.membership.voters()) {
      options.replica.self = self;
      options.replica.seed = options.replica.life = self.value();
      SessionServer& server = hosts.try_emplace(self, options).first->second.server;
      ASSERT_TRUE(server.Start(now).ok());
      for (const NodeId peer : options.replica.membership.voters()) {
        if (peer == self) continue;
        server.node().OnPeerLevels(peer, options.replica.levels);
        server.node().OnLinkUp(now, peer);
      }
    }
    Elect(1);
    host(1).server.Submit(now, kAsker, OpenSession{{1, 1}, 60s});
    Pass(500ms);
    ASSERT_TRUE(host(2).server.sessions().IsAlive(call.session));
  }

  Host& host(std::uint64_t node) { return hosts.at(NodeId(node)); }

  void Turn() {
    now += 1ms;
    for (auto& [self, each] : hosts) {
      each.server.node().OnDurable(each.written);
      each.server.OnTime(now);
      each.server.Drain(now);
      for (const Envelope& envelope : std::exchange(each.out, {})) {
        if (self != cut_off && envelope.to != cut_off)
          hosts.at(envelope.to).server.node().Receive(now, envelope);
      }
    }
  }
  void Pass(Duration time) {
    for (const Instant until = now + time; now < until;) Turn();
  }
  void RunUntil(const std::function<bool()>& happened) {
    for (const Instant end = now + 200ms; now < end && !happened();) Turn();
    EXPECT_TRUE(happened());
  }
  void Elect(std::uint64_t node) {
    host(node).server.node().Campaign(now);
    RunUntil([&] { return host(node).server.IsLeading(); });
  }

  // Only node 1 has the call when node 2 takes over.
  void LoseTheLeaderWithACall() {
    cut_off = NodeId(1);
    host(1).server.Submit(now, kAsker, call);
    Elect(2);
  }
  // Node 3 takes over with the promise of node 1, which reports the call.
  void LoseTheSecondLeader() {
    cut_off = NodeId(2);
    Elect(3);
    Pass(100ms);
  }
  LogTime ReadLogTimeAt(std::uint64_t node) {
    SessionServer& server = host(node).server;
    server.Read(now, kAsker, [this, &server](const Asker&) { told = server.LeaderLogTime(); });
    RunUntil([&] { return told.has_value(); });
    return told.value_or(LogTime{});
  }

  const SessionCall call{SessionId(1), 1, 1, "count"};
  SessionServerOptions options;
  Instant now{1000s};
  std::map<NodeId, Host> hosts;
  NodeId cut_off;
  std::optional<LogTime> told;
};

TEST_F(NewLeaderTest, V1_ALeaderIsEstablishedOnlyOnceItHasAppliedItsOwnEntry) {
  host(2).server.node().SliceBy([](Instant /*turn*/) { return true; });
  host(1).server.Submit(now, kAsker, call);
  Pass(100ms);
  Elect(2);
  Pass(200ms);
  EXPECT_FALSE(host(2).server.IsEstablished());
  host(2).server.node().SliceBy({});
  RunUntil([&] { return host(2).server.IsEstablished(); });
  EXPECT_EQ(host(2).machine.applied(), 1U);
}

TEST_F(NewLeaderTest, AllReadsThatHaveWaitedForItsOwnEntryAreAnswered) {
  LoseTheLeaderWithACall();
  int answered = 0;
  for (int i = 0; i < 20; ++i)
    host(2).server.Read(now, kAsker, [&](const Asker& /*asker*/) { ++answered; });
  RunUntil([&] { return answered == 20; });
}

class SlowFollowersTest : public NewLeaderTest {
 protected:
  SlowFollowersTest() { options.replica.levels.core = kCoreLevel; }

  // The answer to a call, after the machine of `node` has stood still for long.
  ServerAnswer AnswerWithout(std::uint64_t node) {
    host(node).server.node().SliceBy([](Instant /*turn*/) { return true; });
    for (int i = 0; i < 2; ++i) {
      host(1).server.Submit(now, kAsker, call);
      Pass(options.replica.backlog_wait_max + 200ms);
    }
    return host(1).answers.back();
  }
};

TEST_F(SlowFollowersTest, TheyGetNoLeadAndHoldUpCallsOnlyIfTheQuorumNeedsThem) {
  EXPECT_TRUE(std::holds_alternative<EncodedResult>(AnswerWithout(2)));
  EXPECT_EQ(host(1).server.node().HandOver(now, NodeId(2)).state, ChangeState::kRefused);
  EXPECT_TRUE(std::holds_alternative<RetryReason>(AnswerWithout(3)));
  EXPECT_TRUE(host(1).server.IsLeading());
}

TEST_F(NewLeaderTest, T1_ABacklogHoldsUpNoRenewalAndDeposesNoLeader) {
  SessionServer& server = host(1).server;
  server.node().SliceBy([](Instant /*turn*/) { return true; });
  for (int i = 0; i < 3; ++i) {
    Pass(1100ms);
    server.OnKeepAlive(now, kAsker, call.session);
  }
  const std::optional<LogTime> last_asked = server.LeaderLogTime();
  ASSERT_TRUE(last_asked);
  Pass(200ms);
  EXPECT_GE(host(2).server.sessions().deadline(call.session), *last_asked + 60s);
}

TEST_F(NewLeaderTest, T1_TheLogTimeOfALeaderIncludesWhatItHasRecovered) {
  host(1).server.Submit(now, kAsker, call);
  RunUntil([&] { return host(1).machine.applied() == 1; });
  cut_off = NodeId(1);
  ASSERT_EQ(host(2).machine.applied(), 0U) << "it has not heard that the call is chosen";
  Elect(2);
  RunUntil([&] { return host(2).machine.applied() == 1; });
  EXPECT_GE(host(2).server.LeaderLogTime(), host(1).server.log_time());
  EXPECT_GE(ReadLogTimeAt(2), host(1).server.log_time());
}

TEST_F(NewLeaderTest, T1_TheLogTimeDoesNotLeapPastWhatAReadHasSaid) {
  LoseTheLeaderWithACall();
  const Instant asked = now;
  const LogTime read = ReadLogTimeAt(2);
  LoseTheSecondLeader();
  const Duration gone = host(3).server.LeaderLogTime().value_or(LogTime::max()) - read;
  EXPECT_LE(gone / 1ms, (now - asked) / 1ms);
}

TEST_F(NewLeaderTest, X1_NoLaterLeaderRecoversARefusedCall) {
  LoseTheLeaderWithACall();
  host(2).server.Refuse(now, kAsker, call, Refused{"too many"});
  RunUntil([&] { return !host(2).answers.empty(); });
  ASSERT_TRUE(std::holds_alternative<Refused>(host(2).answers.at(0)));
  LoseTheSecondLeader();
  EXPECT_EQ(host(3).machine.applied(), 0U);
}

}  // namespace
}  // namespace paxos::session_new_leader_test
