#include "net/clients/server_connection.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "net/listener.h"
#include "tests/net/loopback.h"

namespace paxos::net::server_connection_test {
namespace {

using Told = std::vector<std::string>;

constexpr ClusterId kServed{77};

// A client, and a server that sends back each request and then closes.
class ServerConnectionTest : public ::testing::Test,
                             public ListenerEvents,
                             public detail::ServerConnectionEvents {
 protected:
  ServerConnectionTest() {
    const Greeting greeting{
        .ours = [] { return Hello{.role = Role::kPeer, .cluster = kServed, .node = NodeId(1)}; },
        .check = [](const Hello& /*theirs*/) { return Status::Ok(); }};
    listener = *Listener::Open(runtime, {.address = {"127.0.0.1", 0}}, greeting, *this);
    server.when_frame = [](Connection& connection, const Frame& frame) {
      connection.Send(FrameType::kClientResponse, 0, Bytes(std::string(frame.payload)));
      connection.CloseAfterFlush(Status::Ok());
    };
  }

  void Open(ClusterId cluster) {
    client.Open(ShortText(listener->address()),
                {detail::GreetingOfClient(cluster, {{FrameType::kClientResponse, 4}})});
  }
  Told RunToEnd() {
    EXPECT_TRUE(runtime.RunUntil([this] { return !end.ok(); }, kLong));
    EXPECT_FALSE(client.Send(FrameType::kClientRequest, 0, Bytes(request)));
    return told;
  }

  void OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) override {
    accepted.emplace_back(std::move(connection))->SetHandler(server);
  }
  void OnGreetingFailed(const std::string& /*remote*/, const Status& /*why*/) override {}

  Status OnConnected(Connection& /*connection*/, const Hello& /*theirs*/) override {
    told.emplace_back("connected");
    client.Send(FrameType::kClientRequest, 0, Bytes(request));
    return verdict;
  }
  Status OnFrame(const Frame& frame) override {
    told.emplace_back(frame.payload);
    return Status::Ok();
  }
  void OnNotConnected(const Status& why) override { End("not connected", why); }
  void OnClosed(const Status& why) override { End("closed", why); }
  void End(const char* how, const Status& why) {
    EXPECT_FALSE(client.is_connected());
    told.emplace_back(how);
    end = why;
  }

  Runtime runtime;
  Recorder server;
  std::unique_ptr<Listener> listener;
  std::vector<std::unique_ptr<Connection>> accepted;
  detail::ServerConnection client{runtime, *this};
  std::string request = "ping";
  Status verdict{};
  Told told;
  Status end{};
};

TEST_F(ServerConnectionTest, HandsOnFramesUntilTheServerCloses) {
  Open(ClusterId{});
  EXPECT_EQ(RunToEnd(), (Told{"connected", "ping", "closed"}));
}

TEST_F(ServerConnectionTest, ClosesAtAFrameBeyondItsCap) {
  request = "ping!";
  Open(kServed);
  EXPECT_EQ(RunToEnd(), (Told{"connected", "closed"}));
}

TEST_F(ServerConnectionTest, RefusesAServerOfAnotherCluster) {
  Open(ClusterId{78});
  EXPECT_EQ(RunToEnd(), Told{"not connected"});
  EXPECT_EQ(end.code(), ErrorCode::kForeign);
}

TEST_F(ServerConnectionTest, ItsOwnerMayRefuseTheServer) {
  verdict = {ErrorCode::kNotPermitted, "no TLS"};
  Open(kServed);
  EXPECT_EQ(RunToEnd(), (Told{"connected", "not connected"}));
  EXPECT_EQ(end, verdict);
}

TEST_F(ServerConnectionTest, AnotherAttemptEndsTheLastWithoutAWord) {
  Open(ClusterId{78});
  Open(kServed);
  EXPECT_EQ(RunToEnd(), (Told{"connected", "ping", "closed"}));
}

TEST_F(ServerConnectionTest, SaysAtOnceThatAnEndpointIsNoAddress) {
  client.Open("no port", {});
  EXPECT_EQ(told, Told{"not connected"});
}

}  // namespace
}  // namespace paxos::net::server_connection_test
