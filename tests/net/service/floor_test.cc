// [U1] Peers, clients and servers of releases before 0.6 are refused with a sentence.
#include <future>

#include "net/listener.h"
#include "service/common/names.h"
#include "service/common/protocol.h"
#include "service/files/setup.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::floor_test {
namespace {

constexpr const char* kTooOld = "older than 0.6";

// It dials, and sends and reads frames, as release 0.5 does.
class OldDialer final : private net::detail::ServerConnectionEvents {
 public:
  OldDialer(const std::string& address, const net::Hello& hello) {
    net::Greeting greeting = GreetingOf({});
    greeting.ours = [hello] { return hello; };
    connection_.Open(address, {greeting});
    runtime_.RunUntil([&] { return connection_.is_connected() || !end_.ok(); }, kPatience);
  }
  [[nodiscard]] const Status& end() const { return end_; }

  SessionAnswer Ask(const SessionRequestBody& body) {
    connection_.Send(FrameType::kClientRequest, 0, SessionRequest{RequestId{1}, body});
    for (;;) {
      const SessionResponse response = *Decode<SessionResponse>(TakeResponse());
      if (response.id == RequestId{1}) return response.answer;
    }
  }
  detail::HostResponse AskHost() {
    connection_.Send(FrameType::kClientRequest, 0, detail::HostRequest{});
    return *Decode<detail::HostResponse>(TakeResponse());
  }

 private:
  std::string TakeResponse() {
    if (!runtime_.RunUntil([&] { return !responses_.empty(); }, kPatience)) return "";
    std::string first = responses_.front();
    responses_.erase(responses_.begin());
    return first;
  }
  Status OnConnected(net::Connection& /*connection*/, const net::Hello& /*theirs*/) override {
    return Status::Ok();
  }
  Status OnFrame(const Frame& frame) override {
    responses_.emplace_back(frame.payload);
    return Status::Ok();
  }
  void OnNotConnected(const Status& why) override { end_ = why; }
  void OnClosed(const Status& why) override { end_ = why; }

  net::Runtime runtime_;
  net::detail::ServerConnection connection_{runtime_, *this};
  std::vector<std::string> responses_;
  Status end_;
};

// It greets clients as release 0.5 does, and answers each request as a host of that release.
class OldServer final : net::ListenerEvents, net::ConnectionHandler {
 public:
  explicit OldServer(ClusterId cluster) {
    const net::Hello hello{
        .role = net::Role::kPeer, .cluster = cluster, .node = NodeId{1}, .levels = {.machine = 2}};
    listener_ =
        *net::Listener::Open(runtime_, {.address = {"127.0.0.1", 0}}, GreetingOf(hello), *this);
  }

  // Serves until `call`, which gets the address and runs on another thread, has returned.
  std::string ErrorOf(const std::function<std::string(const std::string&)>& call) {
    auto said = std::async(std::launch::async, call, ShortText(listener_->address()));
    while (said.wait_for(Duration{}) != std::future_status::ready)
      runtime_.RunUntil([] { return false; }, milliseconds{10});
    return said.get();
  }

 private:
  void OnConnection(std::unique_ptr<net::Connection> connection,
                    const net::Hello& /*theirs*/) override {
    connections_.emplace_back(std::move(connection))->SetHandler(*this);
  }
  void OnGreetingFailed(const std::string& /*remote*/, const Status& /*why*/) override {}
  Status OnFrame(net::Connection& connection, const Frame& /*frame*/) override {
    connection.Send(FrameType::kClientResponse, 0, detail::HostResponse{});
    return Status::Ok();
  }
  void OnClosed(net::Connection& /*connection*/, const Status& /*why*/) override {}

  net::Runtime runtime_;
  std::unique_ptr<net::Listener> listener_;
  std::vector<std::unique_ptr<net::Connection>> connections_;
};

using ServiceFloorTest = ServiceCluster;

TEST_F(ServiceFloorTest, U1_AnOldPeerIsToldWhyAndIsInTheVerdictUntilItIsUpgraded) {
  Found("abc");
  AwaitMembersLevel();
  services_.erase('c');
  const std::string address = ReadSetup(OptionsOf('a').directory)->self.peer_address;
  const auto of_c = ReadSetup(OptionsOf('c').directory);
  const net::Hello hello{.role = net::Role::kPeer,
                         .cluster = of_c->cluster,
                         .node = of_c->self.node,
                         .levels = {.core = kCoreFloor - 1}};
  const auto warns = [&] {
    return services_.at('a')->status().verdict.Has(VerdictCause::kUpgrade);
  };
  EXPECT_TRUE(Eventually(
      [&] { return Says(OldDialer(address, hello).end().message(), kTooOld) && warns(); }));
  EXPECT_TRUE(lines_.Await(kTooOld));
  Start('c');
  EXPECT_TRUE(Eventually([&] { return !warns(); }));
}

TEST_F(ServiceFloorTest, X1_AnOldClientLosesItsSessionAndIsToldWhyItGetsNoOther) {
  Found("a");
  OldDialer client(ClientAddress('a'), {});
  EXPECT_EQ(std::get<CommandResult>(client.Ask(KeepAlive{SessionId{1}})).result,
            SessionResult(SessionError::kExpired));
  const SessionAnswer opened = client.Ask(OpenSession{{1, 2}, std::chrono::seconds{10}});
  EXPECT_TRUE(Says(std::get<Refused>(opened).why, kTooOld));
  EXPECT_TRUE(lines_.Await(kTooOld));
}

using HostFloorTest = FleetTest;

TEST_F(HostFloorTest, U1_AnOldToolIsToldWhyItIsRefused) {
  HostOf('a');
  const detail::HostResponse response =
      OldDialer(ClientAddress('a'), {.cluster = net::detail::kHostCluster}).AskHost();
  EXPECT_EQ(response.code, ErrorCode::kNotPermitted);
  EXPECT_TRUE(Says(response.message, kTooOld));
}

TEST(ClientFloorTest, U1_AClientSaysThatTheServerIsTooOld) {
  const auto call = [](const std::string& address) {
    const auto client = *Client::Make({.servers = address, .timeout = std::chrono::seconds{1}});
    return MessageOf(client->Ask("sum").get());
  };
  OldServer server(ClusterId{7});
  EXPECT_TRUE(Eventually([&] { return Says(server.ErrorOf(call), kTooOld); }));
}

TEST(ClientFloorTest, U1_AnAdministratorIsToldThatTheHostIsTooOld) {
  const auto survey = [](const std::string& address) {
    const auto admin = *AdminClient::Make({.servers = address, .timeout = kPatience});
    return MessageOf(admin->TakeSurvey());
  };
  EXPECT_TRUE(Says(OldServer(net::detail::kHostCluster).ErrorOf(survey), kTooOld));
}

}  // namespace
}  // namespace paxos::service::floor_test
