// Sockets and timers leave each other time, however much there is to do for one of them.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "net/peers/link.h"
#include "tests/net/loopback.h"

namespace paxos::net::busy_peer_test {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kReadBytesMax = 16 * 1024;

// The other end of a connection that has bytes ready whenever it is read, and what a turn takes of
// them.
class BusyPeerTest : public testing::Test, public TurnHandler {
 protected:
  BusyPeerTest()
      : runtime_({.read_bytes_max = kReadBytesMax}),
        sockets_(ConnectedTcpSockets()),
        connection_(runtime_, sockets_.first, {}) {
    ::fcntl(sockets_.second, F_SETFL, O_NONBLOCK);
    AppendFrame(FrameType::kClientRequest, 0, Bytes(std::string(1000, 'x')), &frame_);
    recorder_.when_frame = [this](Connection&, const Frame&) {
      in_turn_ += frame_.size();
      recorder_.frames.clear();
      SendAll();
    };
    connection_.SetHandler(recorder_);
    connection_.Admit(FrameLimits());
    runtime_.AddTurnHandler(*this);
    SendAll();
  }
  ~BusyPeerTest() override {
    runtime_.RemoveTurnHandler(*this);
    ::close(sockets_.second);
  }

  // As much as the kernel takes, cut anywhere.
  void SendAll() {
    for (ssize_t sent = 1; sent > 0;) {
      sent = ::send(sockets_.second, frame_.data() + sent_, frame_.size() - sent_, MSG_NOSIGNAL);
      if (sent > 0) sent_ = (sent_ + static_cast<std::size_t>(sent)) % frame_.size();
    }
  }

  Instant OnTurn(Instant /*now*/) override {
    busy_turns_ += in_turn_ > 0 ? 1 : 0;
    in_turn_ = 0;
    return kNever;
  }

  Runtime runtime_;
  Recorder recorder_;
  std::pair<int, int> sockets_;
  Connection connection_;
  std::string frame_;
  std::size_t sent_ = 0;  // of the frame under way
  std::size_t in_turn_ = 0;
  int busy_turns_ = 0;
};

TEST_F(BusyPeerTest, EndsNoTurnLater) {
  EXPECT_TRUE(runtime_.RunUntil([&] { return busy_turns_ == 100; }, kLong));
}

TEST_F(BusyPeerTest, DoesNotHoldUpTimers) {
  Timer timer(runtime_);
  bool has_fired = false;
  timer.SetAfter(milliseconds(5), [&] { has_fired = true; });
  EXPECT_TRUE(runtime_.RunUntil([&] { return has_fired; }, kLong));
  const int before = busy_turns_;
  EXPECT_TRUE(runtime_.RunUntil([&] { return busy_turns_ > before; }, kLong));
}

TEST_F(BusyPeerTest, DoesNotHoldUpOtherConnections) {
  Ends ends(runtime_, ConnectedTcpSockets());
  for (std::size_t i = 1; i <= 10; ++i) {
    ends.a->Send(FrameType::kClientRequest, 0, Bytes("hello"));
    const int before = busy_turns_;
    EXPECT_TRUE(runtime_.RunUntil([&] { return ends.at_b.frames.size() == i; }, kLong));
    EXPECT_LE(busy_turns_ - before, 5);
  }
}

TEST_F(BusyPeerTest, IsReadWhileATimerIsAlwaysDue) {
  Timer timer(runtime_);
  std::function<void()> again = [&] { timer.SetAfter(Duration{0}, again); };
  again();
  EXPECT_TRUE(runtime_.RunUntil([&] { return busy_turns_ == 100; }, kLong));
}

struct LinkRecorder final : PeerLinkEvents {
  void OnEnvelope(const Envelope& /*envelope*/) override { has_heard = true; }
  void OnConfirmed(NodeId /*peer*/, const Hello& /*theirs*/) override {}
  void OnLinkLost(NodeId /*peer*/, const Status& /*why*/) override {}
  [[nodiscard]] PersistSeq Durable() const override { return {}; }
  void OnRefusedBy(NodeId /*peer*/, const Status& /*why*/) override {}
  bool has_heard = false;
};

TEST(CrowdTest, APeerIsHeardBeforeTheClientsThatSpokeEarlier) {
  Runtime runtime({.turn_events_max = 4});
  std::deque<Ends> clients;
  for (int i = 0; i < 40; ++i) {
    Ends& client = clients.emplace_back(runtime, ConnectedUnixSockets());
    client.a->Send(FrameType::kClientRequest, 0, Bytes("hello"));
  }
  Ends peers(runtime, ConnectedUnixSockets());
  LinkRecorder events;
  const PeerLink link(std::move(peers.b), NodeId{1}, NodeId{2}, GroupId{}, events);
  peers.a->Send(FrameType::kPeerMessage, 0, Envelope{NodeId{1}, NodeId{2}, {}, AskReadIndex{}});
  ASSERT_TRUE(runtime.RunUntil([&] { return events.has_heard; }, kLong));
  EXPECT_TRUE(clients[4].at_b.frames.empty());
}

}  // namespace
}  // namespace paxos::net::busy_peer_test
