// A peer whose links end as soon as they begin is dialed again, at a growing pace, and costs the
// other peers nothing.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "net/listener.h"
#include "net/tcp_transport.h"
#include "tests/net/loopback.h"

namespace paxos::net::peers_redial_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr ClusterId kCluster{77};

// Answers hellos as node `self` would, and keeps the link or ends it at once.
class Peer : public ListenerEvents {
 public:
  Peer(Runtime& runtime, NodeId self) {
    const Greeting greeting{
        .ours =
            [self] {
              return Hello{
                  .role = Role::kPeer, .cluster = kCluster, .node = self, .start_nonce = 7};
            },
        .check =
            [this](const Hello&) {
              dialed.push_back(Now());
              return Status::Ok();
            },
        .limits = FrameLimits()};
    auto opened = Listener::Open(runtime, {.address = {"127.0.0.1", 0}}, greeting, *this);
    EXPECT_TRUE(opened.has_value());
    listener_ = std::move(*opened);
  }

  void OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) override {
    link = std::move(connection);
    link->SetHandler(recorder);
    if (!keeps_links) link->CloseAfterFlush(Status::Ok());
  }
  void OnGreetingFailed(const std::string& /*remote*/, const Status& /*why*/) override {}
  const Address& address() const { return listener_->address(); }

  bool keeps_links = false;
  std::vector<Instant> dialed;
  Recorder recorder;
  std::unique_ptr<Connection> link;

 private:
  std::unique_ptr<Listener> listener_;
};

class Dialer : public PeerEvents {
 public:
  void OnEnvelope(const Envelope& /*envelope*/) override {}
  void OnLinkUp(NodeId peer) override { ++ups[peer]; }
  void OnLinkDown(NodeId peer) override { ++downs[peer]; }
  GenesisDigest Genesis() const override { return {}; }
  PersistSeq Durable() const override { return {}; }
  PersistSeq Remembered(NodeId /*peer*/) const override { return {}; }
  void OnHelloRefused(NodeId /*peer*/, const Status& /*why*/) override {}
  void OnCastOut(const Status& why) override { ADD_FAILURE() << why.ToString(); }

  std::map<NodeId, int> ups;
  std::map<NodeId, int> downs;
};

class RedialTest : public testing::Test {
 protected:
  static constexpr NodeId kBrief{2};
  static constexpr NodeId kSteady{3};

  RedialTest() { steady_.keeps_links = true; }

  void Start() {
    TcpTransportOptions options;
    options.self = NodeId(1);
    options.cluster = kCluster;
    options.listen = {"127.0.0.1", 0};
    options.peers = {{kBrief, brief_.address()}, {kSteady, steady_.address()}};
    options.seed = 1;
    options.redial_first = first_;
    options.redial_last = last_;
    transport_ = std::make_unique<TcpTransport>(runtime_, options);
    ASSERT_TRUE(transport_->Start(dialer_).ok());
  }
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  static void ExpectGrowingPauses(const std::vector<Instant>& dialed) {
    Duration pause = kFirst;
    for (std::size_t i = 1; i < dialed.size(); ++i) {
      EXPECT_GE(dialed[i] - dialed[i - 1], pause / 2) << i;
      pause = std::min(2 * pause, kLast);
    }
  }

  static constexpr Duration kFirst = milliseconds{8};
  static constexpr Duration kLast = milliseconds{128};

  Duration first_ = kFirst;
  Duration last_ = kLast;
  Runtime runtime_;
  Peer brief_{runtime_, kBrief};
  Peer steady_{runtime_, kSteady};
  Dialer dialer_;
  std::unique_ptr<TcpTransport> transport_;
};

TEST_F(RedialTest, APeerThatEndsEachLinkIsDialedAtAGrowingPace) {
  Start();
  ASSERT_TRUE(Run([&] { return brief_.dialed.size() == 9; }));
  ExpectGrowingPauses(brief_.dialed);
}

TEST_F(RedialTest, TheOtherPeersLinkIsNotTouched) {
  Start();
  std::uint64_t told = 0;
  steady_.recorder.when_frame = [&](Connection&, const Frame&) {
    transport_->Send({NodeId(1), kSteady, PersistSeq(1), Prepare{Ballot{++told, NodeId(1)}}});
  };
  EXPECT_TRUE(Run([&] { return brief_.dialed.size() >= 6 && told >= 100; }));
  EXPECT_EQ(steady_.dialed.size(), 1U);
  EXPECT_EQ(dialer_.downs[kSteady], 0);
}

// A peer that was restarted is worth no pause: it was there for long before. After a brief link
// there would be one of a second or more.
TEST_F(RedialTest, ALinkThatLastedIsDialedAnewAtOnce) {
  first_ = last_ = seconds{2};
  Start();
  ASSERT_TRUE(Run([&] { return brief_.dialed.size() == 1; }));
  brief_.keeps_links = true;
  ASSERT_TRUE(Run([&] { return brief_.dialed.size() == 2; }));
  ASSERT_TRUE(Run([&] { return dialer_.ups[kBrief] > dialer_.downs[kBrief]; }));
  EXPECT_FALSE(runtime_.RunUntil([&] { return !brief_.link->is_open(); }, milliseconds{1100}));
  const std::uint64_t dials = transport_->stats().dials;
  const int downs = dialer_.downs[kBrief];
  brief_.link.reset();
  ASSERT_TRUE(Run([&] { return dialer_.downs[kBrief] > downs; }));
  // The dial and this limit are timers of one loop, which fire in their order however late.
  EXPECT_TRUE(runtime_.RunUntil([&] { return transport_->stats().dials > dials; }, last_ / 4));
  EXPECT_TRUE(Run([&] { return brief_.dialed.size() == 3; }));
}

// Nobody answers the hello: the port is somebody else's, or a proxy whose server is gone.
TEST_F(RedialTest, SoIsOneThatClosesWithoutAWord) {
  const auto [listener, port] = ListenOnFreePort();
  std::vector<Instant> dialed;
  Start();
  transport_->SetPeerAddress(kBrief, {"127.0.0.1", port});
  Timer accept(runtime_);
  const std::function<void()> close_at_once = [&, fd = listener] {
    const int accepted = ::accept4(fd, nullptr, nullptr, SOCK_NONBLOCK);
    if (accepted >= 0) dialed.push_back(Now());
    ::close(accepted);
    accept.SetAfter(milliseconds{1}, close_at_once);
  };
  ASSERT_EQ(::fcntl(listener, F_SETFL, O_NONBLOCK), 0);
  close_at_once();
  ASSERT_TRUE(Run([&] { return dialed.size() == 8; }));
  ExpectGrowingPauses(dialed);
  EXPECT_EQ(dialer_.downs[kSteady], 0);
  ::close(listener);
}

}  // namespace
}  // namespace paxos::net::peers_redial_test
