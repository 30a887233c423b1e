// What a transport tells of peers without a link, for its operator's log.
#include <gtest/gtest.h>
#include <unistd.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/loop/socket.h"
#include "net/tcp_transport.h"
#include "net/wire/hello.h"
#include "tests/net/loopback.h"

namespace paxos::net::peers_peer_trouble_test {
namespace {

using std::chrono::milliseconds;

// A port below those that the system hands out, and privileged: connecting fails at once.
constexpr std::uint16_t kNobodyThere = 1;

class Host final : public PeerEvents {
 public:
  Host(Runtime& runtime, TcpTransportOptions options) {
    options.listen = {"127.0.0.1", 0};
    options.redial_last = milliseconds{5};
    options.seed = options.self.value();
    transport = std::make_unique<TcpTransport>(runtime, options);
    EXPECT_TRUE(transport->Start(*this).ok());
  }

  void OnEnvelope(const Envelope& /*envelope*/) override {}
  void OnLinkUp(NodeId /*peer*/) override { is_up = true; }
  void OnLinkDown(NodeId /*peer*/) override { is_up = false; }
  GenesisDigest Genesis() const override { return {}; }
  PersistSeq Durable() const override { return {}; }
  PersistSeq Remembered(NodeId /*peer*/) const override { return {}; }
  void OnHelloRefused(NodeId /*peer*/, const Status& why) override {
    refusals.push_back(why.message());
  }
  void OnCastOut(const Status& /*why*/) override {}
  void OnUnreachable(NodeId /*peer*/, const Status& why) override {
    troubles.push_back(why.message());
  }
  void OnStranger(const std::string& /*remote*/, const Status& why) override {
    strangers.push_back(why.message());
  }

  std::unique_ptr<TcpTransport> transport;
  bool is_up = false;
  std::vector<std::string> troubles;
  std::vector<std::string> strangers;
  std::vector<std::string> refusals;
};

class PeerTroubleTest : public ::testing::Test {
 protected:
  static TcpTransportOptions OptionsOf(std::uint64_t self, std::uint64_t peer,
                                       const Address& address) {
    TcpTransportOptions options;
    options.self = NodeId(self);
    options.cluster = ClusterId(77);
    options.peers = {{NodeId(peer), address}};
    return options;
  }
  bool Run(const std::function<bool()>& done) { return runtime.RunUntil(done, kLong); }
  // Until a host has dialed in vain so often more.
  bool RunDials(const Host& host, std::uint64_t count) {
    const std::uint64_t until = host.transport->stats().dials_failed + count;
    return Run([&] { return host.transport->stats().dials_failed >= until; });
  }

  Runtime runtime;
};

TEST_F(PeerTroubleTest, APeerThatRefusesConnectionsIsToldOnceWithItsAddress) {
  const Host one(runtime, OptionsOf(1, 2, {"127.0.0.1", kNobodyThere}));
  ASSERT_TRUE(RunDials(one, 10));
  EXPECT_EQ(one.troubles, std::vector<std::string>{"127.0.0.1:1: Connection refused"});
}

TEST_F(PeerTroubleTest, TheResetAtTheEndOfAPeersStartIsNotTold) {
  const int starting = *Listen({"127.0.0.1", 0}, 1);
  const Host one(runtime, OptionsOf(1, 2, {"127.0.0.1", PortOf(starting)}));
  ASSERT_TRUE(Run([&] { return detail::IsReadable(starting); }));
  ::close(starting);
  ASSERT_TRUE(RunDials(one, 5));
  ASSERT_EQ(one.troubles.size(), 1U);
  EXPECT_TRUE(one.troubles[0].ends_with("Connection refused")) << one.troubles[0];
}

// No name server is asked about a label of 64 letters.
TEST_F(PeerTroubleTest, ANameThatIsNotKnownIsToldOnce) {
  const std::string name(64, 'a');
  const Host one(runtime, OptionsOf(1, 2, {name, 7101}));
  ASSERT_TRUE(RunDials(one, 3));
  ASSERT_EQ(one.troubles.size(), 1U);
  EXPECT_TRUE(one.troubles[0].starts_with(name + ":7101: ")) << one.troubles[0];
}

TEST_F(PeerTroubleTest, AnotherReasonIsToldAndSoIsTheSameOneAfterALink) {
  Host one(runtime, OptionsOf(1, 2, {"127.0.0.1", kNobodyThere}));
  ASSERT_TRUE(RunDials(one, 3));
  std::optional<Host> two;
  two.emplace(runtime, OptionsOf(2, 1, {"127.0.0.1", kNobodyThere}));
  one.transport->SetPeerAddress(NodeId(2), two->transport->address());
  ASSERT_TRUE(Run([&] { return one.is_up && two->is_up; }));
  one.transport->SetPeerAddress(NodeId(2), {"127.0.0.1", kNobodyThere});
  two.reset();
  ASSERT_TRUE(Run([&] { return !one.is_up; }));
  ASSERT_TRUE(RunDials(one, 3));
  const std::string refused = "127.0.0.1:1: Connection refused";
  ASSERT_EQ(one.troubles.size(), 3U);
  EXPECT_EQ(one.troubles[0], refused);
  EXPECT_TRUE(one.troubles[1].starts_with("the link ended: ")) << one.troubles[1];
  EXPECT_EQ(one.troubles[2], refused);
}

TEST_F(PeerTroubleTest, APeerThatShouldHaveDialedIsMissed) {
  const Host two(runtime, OptionsOf(2, 1, {"127.0.0.1", kNobodyThere}));
  ASSERT_TRUE(Run([&] { return !two.troubles.empty(); }));
  EXPECT_NE(two.troubles[0].find("it has not dialed this node"), std::string::npos);
}

// ---- who comes to the peers' port ---------------------------------------------------------------

TEST_F(PeerTroubleTest, APortCheckIsNoNewsAndAStrangerIsToldOnce) {
  const Host two(runtime, OptionsOf(2, 1, {"127.0.0.1", kNobodyThere}));
  const std::uint16_t port = two.transport->address().port;
  for (int i = 0; i < 5; ++i) ::close(ConnectTo(port));
  ASSERT_TRUE(Run([&] { return two.transport->stats().greetings_failed == 5; }));
  EXPECT_TRUE(two.strangers.empty());
  for (int i = 0; i < 5; ++i) {
    const int fd = ConnectTo(port);
    SendBytes(fd, "GET / HTTP/1.1\r\n\r\n GET / HTTP/1.1\r\n\r\n");
    ::close(fd);
  }
  ASSERT_TRUE(Run([&] { return two.transport->stats().greetings_failed == 10; }));
  EXPECT_EQ(two.strangers.size(), 1U);
}

TEST_F(PeerTroubleTest, AHelloThatIsRefusedIsToldWithWhereItCameFrom) {
  const Host two(runtime, OptionsOf(2, 1, {"127.0.0.1", kNobodyThere}));
  TcpTransportOptions foreign = OptionsOf(1, 2, two.transport->address());
  foreign.cluster = ClusterId(78);
  const Host one(runtime, foreign);
  ASSERT_TRUE(Run([&] { return !two.refusals.empty(); }));
  EXPECT_EQ(two.refusals[0], "its hello from 127.0.0.1: cluster 78, this is cluster 77");
}

}  // namespace
}  // namespace paxos::net::peers_peer_trouble_test
