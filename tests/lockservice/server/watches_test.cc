// What a server does for watches, stale reads and timers.
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_watches_test {
namespace {

class ServerObjectsTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerOptions options = Options();
    options.replica.levels.machine = kObjectsLevel;
    options.locks.events_max = 4;
    StartServer(options);
    Lead();
    Pass(seconds{1});
    session = OpenSession(kAnn);
  }
  void Do(const Operation& operation) { Ask(kAnn, CallRequest{session, ++seq, 1, operation}); }
  void Put(const std::string& name) { Do(Transact{.writes = {PutValue{name}}}); }
  RequestId WatchPrefix(const std::string& prefix, paxos::CommandIndex from) {
    return Ask(kBob, ReadRequest{ReadEvents{prefix, true, EndOf(from), seconds{2}}});
  }
  EventPage PageOf(RequestId id) { return std::get<EventPage>(ResponseTo<ReadResult>(id).reply); }

  paxos::SessionId session;
  std::uint64_t seq = 0;
};

TEST_F(ServerObjectsTest, S13_AWatchWaitsForItsNamesWhileOtherEventsAreForgotten) {
  const RequestId watch = WatchPrefix("p/", server->applied());
  for (int i = 0; i < 9; ++i) Put("p");
  ResponseTo<Waiting>(watch);
  Put("p/1");
  EXPECT_EQ(PageOf(watch).events.at(0).name, "p/1");
  EXPECT_FALSE(PageOf(watch).compacted);
}

TEST_F(ServerObjectsTest, S13_AServerThatIsBehindWaitsAndKeepsThePosition) {
  const paxos::CommandIndex ahead = server->applied() + 100;
  const RequestId watch = WatchPrefix("", ahead);
  ResponseTo<Waiting>(watch);
  Pass(seconds{2});
  EXPECT_TRUE(PageOf(watch) == EventPage{.through = EndOf(ahead)});
}

TEST_F(ServerObjectsTest, S13_AWatchEndsWithItsConnection) {
  const RequestId watch = WatchPrefix("", server->applied());
  server->OnDisconnect(kBob);
  Put("v");
  EXPECT_EQ(CountResponses(watch), 1U);
}

TEST_F(ServerObjectsTest, S23_AStaleReadIsAsOldAsTheQuestionOfTheLastConfirmedOne) {
  const auto stale = [&] {
    return ResponseTo<StaleResult>(Ask(kBob, StaleReadRequest{GetTotals{}}));
  };
  EXPECT_FALSE(stale().age.has_value());
  Send(kBob, ReadRequest{GetTotals{}});
  Pass(milliseconds{2970});
  EXPECT_TRUE(stale().age == milliseconds{3001}) << "its clock may be 1 % slow, and coarse";
  EXPECT_EQ(stale().index, server->applied());
}

TEST_F(ServerObjectsTest, S23_ALocalReadIsLinearizableIfTheStateMayBeTooOld) {
  const auto age_within = [&](paxos::Duration max_age) {
    return ResponseTo<StaleResult>(Ask(kBob, LocalReadRequest{GetTotals{}, max_age})).age;
  };
  EXPECT_TRUE(age_within(seconds{2}) == seconds{0});
  Pass(milliseconds{990});
  EXPECT_TRUE(age_within(seconds{2}) == milliseconds{1001});
  EXPECT_TRUE(age_within(milliseconds{500}) == seconds{0});
  ResponseTo<Refused>(Ask(kBob, LocalReadRequest{GetLock{""}, seconds{2}}));
}

TEST_F(ServerObjectsTest, S23_OnlyALeaderSaysHowLongALeaseHasLeftWithinAnAge) {
  Send(kBob, ReadRequest{GetTotals{}});
  Pass(milliseconds{10});
  server->node().Resign(now);
  ResponseTo<NotLeader>(Ask(kBob, LocalReadRequest{DescribeLease{}, seconds{2}}));
}

TEST_F(ServerObjectsTest, S12_TheLeaderTicksForATimerWithoutAnySession) {
  Do(Take{.claims = {{"x"}}, .terms = {.min_hold = milliseconds{2500}}});
  Ask(kAnn, CloseRequest{session});
  Pass(milliseconds{2400});
  EXPECT_TRUE(server->locks().NextTickDue().has_value());
  Pass(milliseconds{200});
  EXPECT_FALSE(server->locks().NextTickDue().has_value());
}

TEST_F(ServerObjectsTest, S13_WatchersThatLagTakeTurns) {
  for (int i = 0; i < 4; ++i) Do(Transact{.writes = {PutValue{"v", std::string(4000, 'x')}}});
  RequestId last;
  for (int i = 0; i < 2100; ++i) last = Send(kBob, ReadRequest{ReadEvents{"quiet"}});
  Settle();
  EXPECT_EQ(ResponseTo<RetryReason>(last), RetryReason::kOverloaded);
  EXPECT_TRUE(PageOf(Ask(kBob, ReadRequest{ReadEvents{"quiet"}})).events.empty());
}

}  // namespace
}  // namespace lockservice::server_watches_test
