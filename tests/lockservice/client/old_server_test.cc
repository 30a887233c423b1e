// A server below the floor says so in its hello, and is asked nothing.
#include <gtest/gtest.h>

#include "lockservice/client/client_io.h"
#include "net/listener.h"
#include "net/loop/clock.h"

namespace lockservice::client_old_server_test {

namespace net = paxos::net;

class OldServerTest : public testing::Test, public net::ListenerEvents, public ClientEvents {
 protected:
  static net::Hello OldHello() {
    net::Hello hello{net::Role::kPeer, net::kProtocolVersion, paxos::ClusterId{7},
                     paxos::NodeId{1}};
    hello.levels.machine = kClientFloor - 1;
    return hello;
  }

  // The client closes the connection, so the server keeps it until then.
  void OnConnection(std::unique_ptr<net::Connection> connection,
                    const net::Hello& /*theirs*/) override {
    connection->SetHandler(silence_);
    connections_.push_back(std::move(connection));
  }
  void OnGreetingFailed(const std::string& /*remote*/, const paxos::Status& /*why*/) override {}
  void OnCompletion(const Completion& completion) override { result_ = completion.result; }

  struct Silence final : net::ConnectionHandler {
    paxos::Status OnFrame(net::Connection& /*from*/, const paxos::Frame& frame) override {
      EXPECT_NE(frame.type, paxos::FrameType::kClientRequest);
      return paxos::Status::Ok();
    }
    void OnClosed(net::Connection& /*from*/, const paxos::Status& /*why*/) override {}
  };

  net::Runtime runtime_;
  Silence silence_;
  std::vector<std::unique_ptr<net::Connection>> connections_;
  std::optional<CallResult> result_;
};

TEST_F(OldServerTest, U1_ACallWithoutATimeLimitIsRefusedWithASentence) {
  net::ListenerOptions listen;
  listen.address = {"127.0.0.1", 0};
  const auto admit = [](const net::Hello& /*theirs*/) { return paxos::Status::Ok(); };
  const auto server =
      net::Listener::Open(runtime_, listen, {OldHello, admit, paxos::FrameLimits{}}, *this);
  ASSERT_TRUE(server.has_value());
  ClientLoop loop(runtime_, {.endpoints = {ShortText((*server)->address())}}, *this);
  loop.client().Read(net::Now(), GetTotals{});
  ASSERT_TRUE(runtime_.RunUntil([&] { return result_.has_value(); }, std::chrono::seconds{60}));
  EXPECT_TRUE(std::get<CallError>(*result_).message.contains("older than release 0.6"));
}

}  // namespace lockservice::client_old_server_test
