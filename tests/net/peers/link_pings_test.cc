#include "net/peers/link_pings.h"

#include "tests/net/peers/scripted_peer.h"
#include "tests/net/relay.h"

namespace paxos::net::peers_link_pings_test {
namespace {

class LinkPingsTest : public ScriptedPeerTest {
 protected:
  LinkPingsTest() {
    parts_.silence_max = std::chrono::milliseconds{500};
    Start();
  }

  // A real peer dials through the relay. Both transports report to this object.
  void LinkThroughRelay() {
    relay_.emplace(runtime_, transport_->address().port);
    TcpTransportOptions options = options_;
    options.self = kScripted;
    options.peers = {{options_.self, relay_->address()}};
    dialer_ = std::make_unique<TcpTransport>(runtime_, options, parts_);
    ASSERT_EQ(dialer_->Start(*this), Status::Ok());
    ASSERT_TRUE(Run([&] { return ups_ == 2; }));
  }
  bool KeepsItsLink() {
    return !runtime_.RunUntil([&] { return downs_ > 0; }, 3 * parts_.silence_max);
  }

  std::optional<Relay> relay_;
  std::unique_ptr<TcpTransport> dialer_;
};

TEST_F(LinkPingsTest, ALinkThatIsSilentTowardsTheListenerIsReplaced) {
  LinkThroughRelay();
  relay_->connections[0].inward.is_silent = true;
  EXPECT_TRUE(Run([&] { return ups_ == 4; }));
}

TEST_F(LinkPingsTest, ALinkThatIsSilentTowardsTheDialerIsReplaced) {
  LinkThroughRelay();
  relay_->connections[0].outward.is_silent = true;
  EXPECT_TRUE(Run([&] { return ups_ == 4; }));
}

TEST_F(LinkPingsTest, AnIdleLinkStays) {
  LinkThroughRelay();
  EXPECT_TRUE(KeepsItsLink());
}

TEST_F(LinkPingsTest, APeerThatNeverPingsLosesItsLink) {
  const auto mute = Greet(5);
  ASSERT_TRUE(Confirm(*mute));
  EXPECT_TRUE(Run([&] { return downs_ > 0; }));
}

TEST_F(LinkPingsTest, AFrameThatTakesLongToArriveIsNoSilence) {
  const auto slow = Greet(5);
  ASSERT_TRUE(Confirm(*slow));
  std::string frame;
  AppendFrame(FrameType::kPeerMessage, 0, Bytes(std::string(10'000, 'x')), &frame);
  Timer pace(runtime_);
  std::function<void()> drip = [&, sent = std::size_t{0}]() mutable {
    if (std::string* queue = slow->connection.socket().BeginSend()) *queue += frame[sent++];
    pace.SetAfter(std::chrono::milliseconds{10}, [&] { drip(); });
  };
  drip();
  EXPECT_TRUE(KeepsItsLink());
}

}  // namespace
}  // namespace paxos::net::peers_link_pings_test
