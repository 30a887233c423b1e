// A real transport, and connections to it on which a test says each hello when it likes.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "net/tcp_transport.h"
#include "tests/net/loopback.h"

namespace paxos::net {

class ScriptedPeerTest : public testing::Test, public PeerEvents {
 protected:
  static constexpr ClusterId kOurCluster{77};
  static constexpr NodeId kScripted{1};

  struct Call {
    Call(Runtime& runtime, int fd, const Hello& ours) : hello(ours), connection(runtime, fd, {}) {
      connection.SetHandler(heard);
      connection.Admit(FrameLimits());
    }
    void SayHello() {
      connection.Send(FrameType::kHello, ToGroup(hello.levels), Bytes(PayloadOf(hello, {})));
    }
    [[nodiscard]] bool IsRefused() const { return heard.frames[0].type != FrameType::kHello; }

    Hello hello;
    Recorder heard;
    Connection connection;
  };

  void Start() {
    transport_ = std::make_unique<TcpTransport>(runtime_, options_, parts_);
    ASSERT_EQ(transport_->Start(*this), Status::Ok());
  }
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  // The process with this nonce dials, says its first hello, and gets the answer.
  std::unique_ptr<Call> Greet(std::uint64_t nonce, PersistSeq durable = PersistSeq{10}) {
    auto call = std::make_unique<Call>(runtime_, ConnectTo(transport_->address().port),
                                       Hello{.role = Role::kPeer,
                                             .cluster = kOurCluster,
                                             .node = kScripted,
                                             .genesis = Genesis(),
                                             .start_nonce = nonce,
                                             .durable = durable,
                                             .levels = levels_});
    call->SayHello();
    EXPECT_TRUE(Run([&] { return !call->heard.frames.empty(); }));
    return call;
  }
  // Says the second hello. False: the transport closes the connection.
  bool Confirm(Call& call) {
    const int before = ups_;
    call.SayHello();
    EXPECT_TRUE(Run([&] { return ups_ > before || !call.heard.closed.empty(); }));
    return ups_ > before;
  }

  void OnEnvelope(const Envelope& /*envelope*/) override {}
  void OnLinkUp(NodeId /*peer*/) override { ++ups_; }
  void OnLinkDown(NodeId /*peer*/) override { ++downs_; }
  [[nodiscard]] GenesisDigest Genesis() const override { return GenesisDigest{7}; }
  [[nodiscard]] Levels Understood() const override { return levels_; }
  [[nodiscard]] PersistSeq Durable() const override { return PersistSeq{10}; }
  [[nodiscard]] PersistSeq Remembered(NodeId /*peer*/) const override { return PersistSeq{10}; }
  void OnHelloRefused(NodeId /*peer*/, const Status& why) override { warnings_ += why.message(); }
  void OnStranger(const std::string& /*remote*/, const Status& why) override {
    warnings_ += why.message();
  }
  void OnCastOut(const Status& why) override { ADD_FAILURE() << why.ToString(); }

  TcpTransportOptions options_{.self = NodeId{2},
                               .cluster = kOurCluster,
                               .listen = {"127.0.0.1", 0},
                               .peers = {{kScripted, {"127.0.0.1", 1}}},
                               .dial_lower_after = std::chrono::hours{1}};
  detail::TransportParts parts_{};
  Levels levels_{.core = kMembersLevel};
  int ups_ = 0;
  int downs_ = 0;
  std::string warnings_;
  Runtime runtime_;
  std::unique_ptr<TcpTransport> transport_;
};

}  // namespace paxos::net
