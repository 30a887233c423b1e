#include "lockservice/server/server.h"

#include <array>

#include "lockservice/server/checks.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_server_test {
namespace {

using paxos::SessionError;
using paxos::SessionId;

class ServerTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    Lead();
  }
};

TEST_F(ServerTest, AnswersACallWhenItIsApplied) {
  const SessionId session = OpenSession(kAnn);
  const RequestId call = Ask(kAnn, AcquireCall(session, 1));
  EXPECT_EQ(ReplyOf(call), OperationReply(Granted{Token(1), 1}));
  EXPECT_EQ(LastResponseTo(call).to, kAnn);
  EXPECT_EQ(server->pending(), 0U);
}

TEST_F(ServerTest, TellsThatACallWaitsAndPushesItsGrant) {
  const SessionId ann = OpenSession(kAnn);
  const SessionId bob = OpenSession(kBob);
  Ask(kAnn, AcquireCall(ann, 1));
  const RequestId waiting = Ask(kBob, AcquireCall(bob, 1));
  ResponseTo<Waiting>(waiting);
  Ask(kAnn, ReleaseCall(ann, 2, Token(1)));
  EXPECT_EQ(ReplyOf(waiting), OperationReply(Granted{Token(2), 1}));
  EXPECT_EQ(LastResponseTo(waiting).to, kBob);
}

TEST_F(ServerTest, S14_ACancelAnswersTheWaitAsWell) {
  const SessionId ann = OpenSession(kAnn);
  const SessionId bob = OpenSession(kBob);
  Ask(kAnn, AcquireCall(ann, 1));
  const RequestId waiting = Ask(kBob, AcquireCall(bob, 1));
  const RequestId cancel = Ask(kBob, CancelRequest{bob, 2, 1, 1});
  EXPECT_EQ(ResultOf<SessionError>(waiting), SessionError::kCancelled);
  EXPECT_EQ(
      *paxos::Decode<paxos::SessionResult>(ResultOf<paxos::CallCancelled>(cancel).target_reply),
      paxos::SessionResult(SessionError::kCancelled));
}

TEST_F(ServerTest, AKeepAliveOfAnEndedSessionIsToldSo) {
  const SessionId session = OpenSession(kAnn);
  Ask(kAnn, CloseRequest{session});
  const RequestId id = Ask(kAnn, KeepAliveRequest{session});
  Pass(seconds{2});
  EXPECT_EQ(ResultOf<SessionError>(id), SessionError::kExpired);
}

TEST_F(ServerTest, S07_ASessionThatStopsRenewingEndsAndItsLockGoesOn) {
  const SessionId ann = OpenSession(kAnn);
  Ask(kAnn, AcquireCall(ann, 1));
  Pass(seconds{5});
  const SessionId bob = OpenSession(kBob);
  const RequestId waiting = Ask(kBob, AcquireCall(bob, 1));
  Pass(seconds{5});
  EXPECT_TRUE(server->sessions().IsAlive(ann));
  EXPECT_EQ(CountResponses(waiting), 1U);
  Pass(seconds{1});
  EXPECT_FALSE(server->sessions().IsAlive(ann));
  EXPECT_EQ(ReplyOf(waiting), OperationReply(Granted{Token(2), 1}));
}

TEST_F(ServerTest, AnswersQueriesFromTheAppliedState) {
  const SessionId session = OpenSession(kAnn);
  Ask(kAnn, AcquireCall(session, 1));
  Send(kAnn, ReadRequest{Check{"door", Token(1)}});
  Pass(milliseconds{100});
  const auto check = ResponseTo<ReadResult>(last_request);
  EXPECT_EQ(check.reply, QueryReply(TokenStanding::kValid));
  EXPECT_EQ(check.index, server->applied());

  Send(kAnn, ReadRequest{GetSession{session}});
  Pass(milliseconds{100});
  EXPECT_TRUE(std::get<SessionView>(ResponseTo<ReadResult>(last_request).reply).alive);

  Send(kAnn, ReadRequest{GetTotals{}});
  Pass(milliseconds{100});
  EXPECT_EQ(std::get<Totals>(ResponseTo<ReadResult>(last_request).reply).sessions, 1U);
}

// A few bytes of questions must not make it build gigabytes of answers in one turn.
TEST_F(ServerTest, OneConnectionGetsSoMuchToReadInATurn) {
  const SessionId session = OpenSession(kAnn);
  for (std::uint64_t seq = 1; seq <= 8; ++seq)
    Ask(kAnn, CallRequest{session, seq, seq,
                          Acquire{std::to_string(seq), kOwner, Queueing::kTry,
                                  std::string(kNoteBytesMax, 'n')}});
  std::vector<RequestId> reads;
  for (int i = 0; i < 20; ++i) reads.push_back(Send(kAnn, ReadRequest{ListLocks{"", "", 0}}));
  const RequestId other = Send(kBob, ReadRequest{ListLocks{"", "", 0}});
  Pass(milliseconds{100});
  const auto is_answered = [&](RequestId id) {
    return std::holds_alternative<ReadResult>(LastResponseTo(id).response.body);
  };
  EXPECT_EQ(std::count_if(reads.begin(), reads.end(), is_answered), 5);
  EXPECT_EQ(ResponseTo<RetryReason>(reads.back()), RetryReason::kOverloaded);
  EXPECT_TRUE(is_answered(other));
}

TEST_F(ServerTest, TellsAboutItself) {
  server->set_connections(3);
  const auto status = ResponseTo<StatusResult>(Ask(kAnn, StatusRequest{}));
  EXPECT_EQ(status.name, "n1");
  EXPECT_EQ(status.role, "leader");
  EXPECT_EQ(status.leader, paxos::NodeId(1));
  EXPECT_EQ(status.leader_address, "host1:7201");
  EXPECT_EQ(status.connections, 3U);
}

// ---- losing leadership ----------------------------------------------------------------------

TEST_F(ServerTest, ANodeThatDoesNotLeadSaysSo) {
  server->node().Resign(now);
  Settle();
  const RequestId call = Ask(kAnn, OpenRequest{{1, 1}, seconds{10}});
  ResponseTo<NotLeader>(call);
  const RequestId keep_alive = Ask(kAnn, KeepAliveRequest{SessionId(1)});
  ResponseTo<NotLeader>(keep_alive);
  EXPECT_EQ(ResponseTo<StatusResult>(Ask(kAnn, StatusRequest{})).role, "follower");
}

// One of two servers, which put their messages into one queue.
struct PairedServer final : paxos::Transport {
  PairedServer(ServerOptions options, std::uint64_t self, std::deque<paxos::Envelope>& shared)
      : wire(shared) {
    options.replica.self = paxos::NodeId(self);
    options.replica.seed = self;
    options.replica.membership = paxos::Membership({paxos::NodeId(1), paxos::NodeId(2)});
    server = std::make_unique<Server>(options, storage, *this);
    storage.Start(server->node());
  }
  void Send(paxos::Envelope envelope) override { wire.push_back(std::move(envelope)); }
  void Turn(paxos::Instant now) {
    for (; !posted.empty(); posted.pop_front()) posted.front()();
    if (server->next_wakeup() <= now) server->OnTime(now);
    server->Drain(now);
  }

  std::deque<paxos::Envelope>& wire;
  std::deque<std::function<void()>> posted;
  paxos::storage::MemoryStorage storage{
      std::make_shared<paxos::storage::MemoryDisk>(),
      [this](std::function<void()> function) { posted.push_back(std::move(function)); }};
  std::unique_ptr<Server> server;
};

class ServerPairTest : public ServerFixture {
 protected:
  void SetUp() override {
    for (PairedServer& each : pair_) ASSERT_TRUE(each.server->Start(now).ok());
    Turns(2000);
    const bool first_leads = pair_.front().server->node().replica().IsLeading();
    leader = (first_leads ? pair_.front() : pair_.back()).server.get();
    follower = (first_leads ? pair_.back() : pair_.front()).server.get();
    ASSERT_TRUE(leader->node().replica().IsLeading());
  }
  RequestId ReadAt(Server& at, const Query& query) {
    at.OnRequest(now, kAnn, Request{++last_request, ReadRequest{query}});
    Turns(20);
    responses = at.TakeResponses();
    return last_request;
  }

  Server* leader = nullptr;
  Server* follower = nullptr;

 private:
  void Turns(int count) {
    for (; count > 0; --count) {
      now += milliseconds{5};
      for (PairedServer& each : pair_) each.Turn(now);
      for (const paxos::Envelope& envelope : std::exchange(wire_, {}))
        pair_.at(envelope.to.value() - 1).server->node().Receive(now, envelope);
    }
  }

  std::deque<paxos::Envelope> wire_;
  std::array<PairedServer, 2> pair_{{{Options(), 1, wire_}, {Options(), 2, wire_}}};
};

TEST_F(ServerPairTest, AFollowerAnswersReadsButLeavesTheTimeOfALeaseToTheLeader) {
  ResponseTo<ReadResult>(ReadAt(*follower, GetLock{"door"}));
  EXPECT_EQ(ResponseTo<NotLeader>(ReadAt(*follower, DescribeLease{"door"})).leader,
            leader->DescribeNode().node);
  ResponseTo<ReadResult>(ReadAt(*leader, DescribeLease{"door"}));
}

TEST_F(ServerTest, AFailedDiskEndsItsService) {
  const RequestId open = Send(kAnn, OpenRequest{{1, 1}, seconds{10}});
  disk->FailWrites({paxos::ErrorCode::kIo, "no space left"});
  Settle();
  EXPECT_EQ(ResponseTo<NotLeader>(open), NotLeader{}) << "it leads no more, whatever it hears";
  const RequestId later = Ask(kAnn, OpenRequest{{1, 2}, seconds{10}});
  ResponseTo<NotLeader>(later);
  EXPECT_EQ(ResponseTo<StatusResult>(Ask(kAnn, StatusRequest{})).role, "failed");
}

TEST_F(ServerTest, ARestartedServerKnowsWhatWasGranted) {
  const SessionId session = OpenSession(kAnn);
  Ask(kAnn, AcquireCall(session, 1));
  server.reset();
  posted.clear();
  StartServer(Options());
  Lead();
  const RequestId retry = Ask(kBob, AcquireCall(session, 1));
  EXPECT_EQ(ReplyOf(retry), OperationReply(Granted{Token(1), 1}));
}

// ---- limits ---------------------------------------------------------------------------------

// What they wait for may be in the hands of those that they would keep out; nor may they keep out
// those who come back to hear of their grant.
TEST_F(ServerTest, WaitsLeaveRoomForReleases) {
  ServerOptions options = Options();
  options.requests.requests_max = 4;
  server.reset();
  StartServer(options);
  Lead();
  const SessionId ann = OpenSession(kAnn);
  Ask(kAnn, AcquireCall(ann, 1, "gate"));
  Ask(kAnn, AcquireCall(ann, 2, "door"));
  for (int i = 0; i < 3; ++i)
    ResponseTo<Waiting>(Ask(kBob, AcquireCall(OpenSession(kBob), 1, "gate")));
  const SessionId late = OpenSession(kBob);
  const RequestId unwatched = Ask(kBob, AcquireCall(late, 1, "door"));
  EXPECT_EQ(ResponseTo<RetryReason>(unwatched), RetryReason::kWaitsUnwatched);
  EXPECT_EQ(ReplyOf(Ask(kAnn, ReleaseCall(ann, 3, Token(2)))), OperationReply(Released{0}));
  EXPECT_EQ(ReplyOf(Ask(kBob, AcquireCall(late, 1, "door"))), OperationReply(Granted{Token(3), 1}));
}

TEST(RefuseMalformedTest, S19_AMaxHoldNeedsALeaseThatIsKnownToHaveATtl) {
  const Take take{.claims = {{"door"}}, .terms = {.max_hold = seconds{1}}};
  const auto is_refused = [](const LeaseAction& action) {
    return RefuseMalformed(CallRequest{SessionId{1}, 1, 1, LeaseCall{{}, action}}).has_value();
  };
  EXPECT_TRUE(is_refused(OpenLease{kEndless, "", take}));
  EXPECT_TRUE(is_refused(TakeInLease{LeaseId{2}, take}));
  EXPECT_FALSE(is_refused(OpenLease{seconds{10}, "", take}));
  EXPECT_FALSE(is_refused(OpenLease{kEndless, "", Take{.claims = {{"door"}}}}));
}

TEST_F(ServerTest, S19_APlainBreakOfAnEndlessLeaseIsRefusedAlsoOnALogOfRelease06) {
  ServerOptions options = Options();
  options.replica.levels = {paxos::kCoreFloor, kLockTableFloor};
  StartServer(options);
  Lead();
  Pass(seconds{1});
  const SessionId session = OpenSession(kAnn);
  const LeaseCall open{{Door::kRedis}, OpenLease{kEndless, "", Take{.claims = {{"door"}}}}};
  ASSERT_TRUE(std::holds_alternative<Leased>(ReplyOf(Ask(kAnn, CallRequest{session, 1, 1, open}))));
  ResponseTo<Refused>(Ask(kAnn, CallRequest{session, 2, 1, Break{"door", "why"}}));
  const Break at_once{.name = "door", .reason = "why", .at_once = true};
  EXPECT_TRUE(
      std::holds_alternative<Released>(ReplyOf(Ask(kAnn, CallRequest{session, 3, 1, at_once}))));
}

TEST_F(ServerTest, RefusesWhatNoHonestClientSendsWithoutProposingIt) {
  const SessionId session = OpenSession(kAnn);
  const paxos::CommandIndex before = server->applied();
  const std::string long_name(kNameBytesMax + 1, 'x');
  const Acquire too_long_a_note{"door", kOwner, Queueing::kTry,
                                std::string(kNoteBytesMax + 1, 'x')};
  const std::vector<RequestBody> bodies = {
      AcquireCall(session, 1, ""),
      AcquireCall(session, 1, long_name),
      CallRequest{session, 1, 1, too_long_a_note},
      AcquireCall(session, 0),
      CancelRequest{session, 0, 1, 1},
      ReadRequest{GetLock{long_name}},
      ReadRequest{ListLocks{long_name, "", 1}},
      OpenRequest{{1, 9}, seconds{0}},
  };
  for (const RequestBody& body : bodies) {
    const RequestId id = Ask(kAnn, body);
    EXPECT_FALSE(ResponseTo<Refused>(id).why.empty());
  }
  EXPECT_EQ(server->applied(), before);
  EXPECT_EQ(server->pending(), 0U);
}

TEST_F(ServerTest, S25_ANameOf512BytesIsFine) {
  const SessionId session = OpenSession(kAnn);
  const RequestId id = Ask(kAnn, AcquireCall(session, 1, std::string(kNameBytesMax, 'x')));
  EXPECT_EQ(ReplyOf(id), OperationReply(Granted{Token(1), 1}));
}

// [S08] Or nobody could give back what fills it.
TEST_F(ServerTest, AFullLogTakesReleasesAndCancels) {
  ServerOptions options = Options();
  options.replica.log_bytes_max = 4096;
  StartServer(options);
  Lead();
  const SessionId ann = OpenSession(kAnn);
  const SessionId bob = OpenSession(kBob);
  Ask(kAnn, AcquireCall(ann, 1));
  const RequestId waiting = Ask(kBob, AcquireCall(bob, 1));
  const auto is_refused = [&](RequestId id) {
    return std::holds_alternative<RetryReason>(LastResponseTo(id).response.body);
  };
  std::uint64_t seq = 2;
  while (seq < 1000 && !is_refused(Ask(kAnn, CallRequest{ann, seq, 1, Touch{}}))) ++seq;
  ASSERT_LT(seq, 1000U);
  const RequestId cancel = Ask(kBob, CancelRequest{bob, 2, 1, 1});
  ResultOf<paxos::CallCancelled>(cancel);
  EXPECT_EQ(ResultOf<SessionError>(waiting), SessionError::kCancelled);
  const RequestId release = Ask(kAnn, ReleaseCall(ann, seq + 1, Token(1)));
  EXPECT_EQ(ReplyOf(release), OperationReply(Released{0}));
}

TEST(ServerOptionsTest, ANodeMustBeAmongTheNodes) {
  ServerOptions options;
  options.replica.self = paxos::NodeId(1);
  options.replica.life = 1;
  options.replica.membership = paxos::Membership({paxos::NodeId(1)});
  EXPECT_FALSE(options.Validate().ok());
  options.nodes[paxos::NodeId(1)] = {"n1", "host1:7201"};
  EXPECT_TRUE(options.Validate().ok()) << options.Validate().ToString();
}

}  // namespace
}  // namespace lockservice::server_server_test
