// The gateway on the loop of a real server: a cluster of one, with its disk in memory.
#include "lockservice/doors/gateway/cluster_gateway.h"

#include <gtest/gtest.h>

#include "lockservice/server/server_io.h"
#include "storage/memory_storage.h"

namespace lockservice::doors::cluster_gateway_test {

using paxos::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr paxos::NodeId kSelf{1};
constexpr paxos::ClusterId kCluster{77};
const Caller kCaller{Door::kHttp};

LeaseCall Open(const std::string& name, Queueing queueing, milliseconds ttl = seconds{600}) {
  return {{}, OpenLease{ttl, "", Take{{Claim{name}}, {}, queueing, "note"}}};
}

class GatewayTest : public testing::Test {
 protected:
  using Reply = std::optional<paxos::Result<OperationReply>>;

  static constexpr const char* kNowhere = "127.0.0.1:0";

  explicit GatewayTest(std::uint32_t level = kLockTableLevel)
      : storage_(std::make_shared<paxos::storage::MemoryDisk>(),
                 [this](std::function<void()> done) { runtime_.Post(std::move(done)); }),
        transport_(runtime_, Transport()),
        server_(Options(level), storage_, transport_),
        loop_(runtime_, transport_, server_, {kCluster, {"127.0.0.1", 0}}) {
    storage_.Start(server_.node());
    EXPECT_TRUE(loop_.Recover().ok() && loop_.OpenPorts().ok());
    StartGateway();
  }

  void StartGateway(paxos::ClusterId cluster = kCluster) {
    gateway_.reset();
    platform_.emplace(runtime_, ClientIdentity{.cluster = cluster});
    gateway_.emplace(*platform_, server_, access_,
                     ClientOptions{.endpoints = {ShortText(loop_.client_address())}});
  }
  // Nobody listens at the address that the log has for the server.
  void StartNearGateway() {
    gateway_.reset();
    platform_.emplace(runtime_, ClientIdentity{}, &loop_.near_server());
    gateway_.emplace(*platform_, server_, access_, ClientOptions{.endpoints = {kNowhere}});
  }
  void Await(const std::function<bool()>& condition) {
    EXPECT_TRUE(runtime_.RunUntil(condition, seconds{120}));
  }
  void AwaitService() {
    Await([this] { return gateway_->CheckReady().ok(); });
  }
  Pending Begin(Operation operation, Reply& reply, std::optional<paxos::Duration> wait_max = {}) {
    return gateway_->Call(kCaller, std::move(operation), wait_max,
                          [&reply](paxos::Result<OperationReply> got) { reply = std::move(got); });
  }
  paxos::Result<OperationReply> Call(Operation operation,
                                     std::optional<paxos::Duration> wait = {}) {
    Reply reply;
    const Pending pending = Begin(std::move(operation), reply, wait);
    EXPECT_FALSE(reply.has_value()) << "called back from inside the call";
    Await([&] { return reply.has_value(); });
    return reply.value();
  }
  Leased Hold(const std::string& name) {
    return std::get<Leased>(*Call(Open(name, Queueing::kTry)));
  }
  [[nodiscard]] LockView Look(const std::string& name) const {
    return std::get<LockView>(server_.locks().Answer(GetLock{name}));
  }

  static paxos::net::TcpTransportOptions Transport() {
    paxos::net::TcpTransportOptions options;
    options.self = kSelf;
    options.cluster = kCluster;
    options.listen = {"127.0.0.1", 0};
    return options;
  }
  static ServerOptions Options(std::uint32_t level) {
    ServerOptions options;
    options.replica.self = kSelf;
    options.replica.life = 1;
    options.replica.membership = paxos::Membership({kSelf});
    options.replica.levels.machine = level;
    options.nodes = {{kSelf, {"n1", kNowhere}}};
    return options;
  }

  paxos::net::Runtime runtime_;
  std::optional<RuntimePlatform> platform_;
  paxos::storage::MemoryStorage storage_;
  paxos::net::TcpTransport transport_;
  Server server_;
  ServerLoop loop_;
  Access access_;
  std::optional<ClusterGateway> gateway_;
};

TEST_F(GatewayTest, ReachesItsOwnServerWithoutAConnection) {
  StartNearGateway();
  AwaitService();
  EXPECT_TRUE(Hold("a").taken.has_value());
  EXPECT_EQ(server_.DescribeNode().connections, 0U);
}

TEST_F(GatewayTest, RefusesAtOnceWhileNobodyLeads) {
  EXPECT_EQ(Call(Open("a", Queueing::kTry)).error().code(), ErrorCode::kUnavailable);
  EXPECT_EQ(gateway_->counts(Door::kHttp).failures, 1);
}

TEST_F(GatewayTest, S32_ALockOutlastsTheGatewayThatTookIt) {
  AwaitService();
  const Leased held = Hold("a");
  StartGateway();
  Await([this] { return gateway_->leader_changes() > 0; });
  const auto freed = Call(LeaseCall{{}, FreeHeld{{"a"}, {held.taken->token}}});
  EXPECT_EQ(std::get<Leased>(*freed).count, 1);
}

TEST_F(GatewayTest, S33_TheFeedHasAnEditOnceThisServerHasAppliedIt) {
  AwaitService();
  const Revision before = gateway_->feed().revision;
  const auto edited = std::get<Edited>(*Call(LeaseCall{{}, EditKeys{.steps = {PutKey{"k", "v"}}}}));
  bool is_applied = false;
  const Pending pending = gateway_->WhenApplied(
      edited.version, [&is_applied](const paxos::Status& status) { is_applied = status.ok(); });
  EXPECT_FALSE(is_applied) << "called back from inside the call";
  Await([&] { return is_applied; });
  EXPECT_EQ(gateway_->feed().history.After(before).begin()->after->bytes, "v");
  EXPECT_EQ(gateway_->PeekKeys(kCaller, {.list = {{"k"}}})->keys.at(0).created, edited.revision);
}

TEST_F(GatewayTest, WaitsForAnIndexThatIsStillToComeUnlessItIsForgotten) {
  AwaitService();
  const paxos::CommandIndex next = gateway_->feed().applied.next();
  std::optional<paxos::CommandIndex> told_at;
  static_cast<void>(gateway_->WhenApplied(next, [](const auto& /*status*/) { FAIL(); }));
  const Pending pending = gateway_->WhenApplied(
      next, [&](const paxos::Status& /*status*/) { told_at = gateway_->feed().applied; });
  Hold("a");
  Await([&] { return told_at.has_value(); });
  EXPECT_GE(told_at, next);
}

TEST_F(GatewayTest, ShowsOnlyKeysThatTheCallerMayRead) {
  AwaitService();
  const LeaseId lease = std::get<Leased>(*Call(LeaseCall{{}, OpenLease{seconds{600}}})).lease;
  const EditKeys edit{.steps = {PutKey{"a/1", "", 0, lease}, PutKey{"b/1", "", 0, lease}}};
  ASSERT_TRUE(Call(LeaseCall{{}, edit}).has_value());
  Rules rules;
  rules.anonymous.read = {"a/"};
  access_.SetRules(rules);
  EXPECT_EQ(gateway_->PeekKeys(kCaller, {.list = {KeySpan::OfPrefix("a/")}})->count, 1U);
  EXPECT_EQ(gateway_->PeekKeys(kCaller, {.lease = lease})->count, 1U);
  EXPECT_EQ(gateway_->PeekKeys(kCaller, {.list = {{"a/", ""}}}).error().code(),
            ErrorCode::kNotPermitted);
}

TEST_F(GatewayTest, AsksNoServerOfAnotherCluster) {
  StartGateway(paxos::ClusterId{78});
  AwaitService();
  EXPECT_EQ(Call(LeaseCall{{}, OpenLease{}}).error().code(), ErrorCode::kUnavailable);
  EXPECT_EQ(server_.sessions().size(), 0);
}

TEST_F(GatewayTest, NamesTheCallerAsTheTenant) {
  AwaitService();
  LeaseCall call = Open("a", Queueing::kTry);
  call.tenant = {Door::kRedis, "somebody else"};
  ASSERT_TRUE(Call(call).has_value());
  const auto view = std::get<LeaseView>(gateway_->Peek(kCaller, DescribeLease{"a"})->reply);
  EXPECT_EQ(view.lease->tenant, kCaller.tenant());
}

TEST_F(GatewayTest, TakesNoLockForItsOwnSession) {
  AwaitService();
  EXPECT_EQ(Call(Acquire{"a"}).error().code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(Call(Transact{.take = Take{{Claim{"a"}}}}).error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(GatewayTest, AWaitInVainIsToldWhoHolds) {
  AwaitService();
  const Leased held = Hold("a");
  const auto denied = std::get<Denied>(*Call(Open("a", Queueing::kWait), milliseconds{20}));
  EXPECT_EQ(denied.holder->token, held.taken->token);
  EXPECT_EQ(Look("a").waiting, 0);
  EXPECT_EQ(gateway_->counts(Door::kHttp).busy, 1);
}

TEST_F(GatewayTest, RenewsAGrantAfterAWait) {
  AwaitService();
  const Leased held = Hold("a");
  Reply reply;
  const Pending pending = Begin(Open("a", Queueing::kWait), reply);
  Await([this] { return Look("a").waiting == 1; });
  ASSERT_TRUE(Call(LeaseCall{{}, CloseLease{held.lease}}).has_value());
  Await([&] { return reply.has_value(); });
  EXPECT_EQ(std::get<Leased>(**reply).ttl, seconds{600});
  const StaleResult read = *gateway_->Peek(kCaller, DescribeLease{"a"});
  EXPECT_GT(*std::get<LeaseView>(read.reply).lease->deadline - read.log_time, seconds{300});
}

TEST_F(GatewayTest, AClientThatGoesLeavesTheQueue) {
  AwaitService();
  Hold("a");
  Reply reply;
  Pending pending = Begin(Open("a", Queueing::kWait), reply);
  Await([this] { return Look("a").waiting == 1; });
  pending = {};
  Await([this] { return Look("a").waiting == 0; });
  EXPECT_FALSE(reply.has_value());
  EXPECT_EQ(server_.locks().lease_count(), 1);
}

TEST_F(GatewayTest, GivesBackAGrantThatCrossedTheEndOfItsWait) {
  AwaitService();
  ASSERT_TRUE(Call(Open("first", Queueing::kWait)).has_value());  // the lane has its session
  Reply reply;
  Pending pending = Begin(Open("a", Queueing::kWait), reply);
  Await([this] { return Look("a").holder.has_value(); });
  ASSERT_FALSE(reply.has_value());
  pending = {};
  Await([this] { return !Look("a").holder.has_value(); });
}

TEST_F(GatewayTest, ALeaseEndsWhenNobodyRenewsIt) {
  AwaitService();
  ASSERT_TRUE(Call(LeaseCall{{}, OpenLease{milliseconds{30}}}).has_value());
  Await([this] { return server_.locks().lease_count() == 0; });
}

TEST_F(GatewayTest, ANewTtlShortensALease) {
  AwaitService();
  Hold("a");
  ASSERT_TRUE(Call(LeaseCall{{}, KeepHeld{{"a"}, {}, milliseconds{1}}}).has_value());
  Await([this] { return server_.locks().lease_count() == 0; });
}

TEST_F(GatewayTest, AShortWaitGetsAFreeLockBeforeItsLaneHasASession) {
  AwaitService();
  EXPECT_TRUE(
      std::holds_alternative<Leased>(*Call(Open("a", Queueing::kWait), paxos::Duration{1})));
}

TEST_F(GatewayTest, WaitsDoNotCrowdOutRenewals) {
  AwaitService();
  const Leased held = Hold("a");
  LeaseCall large = Open("a", Queueing::kWait);
  std::get<OpenLease>(large.action).take->note.assign(kNoteBytesMax, 'x');
  Reply refused;
  std::vector<Pending> waits(600);
  for (std::size_t i = 0; i < waits.size(); ++i)
    waits[i] = Begin(i < 510 ? large : Open("a", Queueing::kWait), refused);
  EXPECT_TRUE(Call(LeaseCall{{}, RenewLease{held.lease}}).has_value());
  EXPECT_EQ(refused.value().error().code(), ErrorCode::kOverloaded);
}

TEST_F(GatewayTest, BoundsWhatIsPending) {
  AwaitService();
  LeaseCall large = Open("a", Queueing::kTry);
  std::get<OpenLease>(large.action).take->note.assign(kNoteBytesMax, 'x');
  Reply reply;
  for (int i = 0; i < 512; ++i) static_cast<void>(Begin(large, reply));
  EXPECT_EQ(Call(large).error().code(), ErrorCode::kOverloaded);
}

class OlderLogTest : public GatewayTest {
 protected:
  OlderLogTest() : GatewayTest(kLockTableFloor - 1) {}
};

TEST_F(OlderLogTest, U1_NothingIsDoneBelowTheFloor) {
  Await([this] { return server_.node().replica().learner().position().levels.machine > 1; });
  Await([this] { return gateway_->leader_changes() > 0; });
  EXPECT_EQ(gateway_->CheckReady().code(), ErrorCode::kUnavailable);
  EXPECT_EQ(Call(Open("a", Queueing::kTry)).error(), gateway_->CheckReady());
  EXPECT_FALSE(Look("a").holder);
}

}  // namespace lockservice::doors::cluster_gateway_test
