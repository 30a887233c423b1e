// Whom a transport with TLS links to, and whom a client accepts as its server.
#include <gtest/gtest.h>

#include "net/tcp_transport.h"
#include "tests/net/loopback.h"
#include "tests/net/tls/says.h"
#include "tests/net/tls/secrets.h"

namespace paxos::net::tls_peers_test {
namespace {

constexpr ErrorCode kRefused = ErrorCode::kNotPermitted;
constexpr ClusterId kOtherCluster{78};

Hello HelloOf(std::uint64_t node, ClusterId cluster = kCertifiedCluster) {
  return {.role = Role::kPeer, .cluster = cluster, .node = NodeId(node), .start_nonce = 5};
}

Greeting Saying(const Hello& hello, const Status& answer = Status::Ok()) {
  return {.ours = [hello] { return hello; },
          .check = [answer](const Hello&) { return answer; },
          .remembered = [](NodeId) { return PersistSeq(1'000); }};
}

// A node of the cluster {1, 2}. Node 1 dials `port`. One foreign peer is enough to cast it out.
struct Member : PeerEvents {
  Member(Runtime& runtime, std::uint64_t id, TcpTransportOptions options, std::uint16_t port = 0) {
    options.self = NodeId(id);
    options.cluster = kCertifiedCluster;
    options.listen = {"127.0.0.1", 0};
    options.peers[NodeId(3 - id)] = {"127.0.0.1", port};
    transport = std::make_unique<TcpTransport>(runtime, options);
    started = transport->Start(*this);
  }
  std::uint16_t port() const { return transport->address().port; }

  void OnEnvelope(const Envelope& /*envelope*/) override { ++envelopes; }
  void OnLinkUp(NodeId /*peer*/) override { is_up = true; }
  void OnLinkDown(NodeId /*peer*/) override { is_up = false; }
  GenesisDigest Genesis() const override { return {}; }
  PersistSeq Durable() const override { return PersistSeq(10); }
  PersistSeq Remembered(NodeId /*peer*/) const override { return {}; }
  void OnHelloRefused(NodeId /*peer*/, const Status& why) override { refusal = why; }
  void OnUnreachable(NodeId /*peer*/, const Status& why) override { trouble = why; }
  void OnStranger(const std::string& /*remote*/, const Status& why) override { stranger = why; }
  void OnCastOut(const Status& why) override { cast_out = why; }

  std::unique_ptr<TcpTransport> transport{};
  Status started{}, refusal{}, trouble{}, stranger{}, cast_out{};
  bool is_up = false;
  int envelopes = 0;
};

// One dial, or one port, that says what it is told to.
struct Visitor : DialEvents, ListenerEvents {
  void OnConnected(std::unique_ptr<Connection> taken, const Hello& /*theirs*/) override {
    connection = std::move(taken);
    connection->SetHandler(recorder);
  }
  void OnConnection(std::unique_ptr<Connection> taken, const Hello& theirs) override {
    OnConnected(std::move(taken), theirs);
  }
  void OnDialFailed(DialFailure /*how*/, const Status& why) override { failure = why; }
  void OnGreetingFailed(const std::string& /*remote*/, const Status& why) override {
    failure = why;
  }
  std::uint16_t Listen(Runtime& runtime, ListenerOptions options, const Greeting& greeting) {
    options.address = {"127.0.0.1", 0};
    listener = *Listener::Open(runtime, options, greeting, *this);
    return listener->address().port;
  }

  Recorder recorder{};
  std::unique_ptr<Listener> listener{};
  std::unique_ptr<Connection> connection{};
  Status failure{};
};

class TlsPeersTest : public testing::Test {
 protected:
  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }
  std::shared_ptr<Tls> Node(std::uint64_t id) { return secrets_.For(CertifiedNode(id)); }

  Status Visit(std::uint16_t port, const std::shared_ptr<Tls>& tls, const Hello& hello) {
    Visitor visitor;
    const Dial dial(runtime_, {"127.0.0.1", port}, {.tls = tls}, Saying(hello), visitor);
    EXPECT_TRUE(Run([&] { return visitor.connection != nullptr || !visitor.failure.ok(); }));
    return visitor.failure;
  }

  // Why node 2 turns such a dialer away. It must have no other effect.
  Status RefusalOfDialer(const std::shared_ptr<Tls>& tls, const Hello& hello) {
    Member two(runtime_, 2, {.tls = Node(2)});
    EXPECT_EQ(Visit(two.port(), tls, hello).code(), kRefused);
    EXPECT_TRUE(Run([&] { return !two.stranger.ok(); }));
    EXPECT_EQ(two.refusal, Status::Ok());
    EXPECT_EQ(two.cast_out, Status::Ok());
    EXPECT_EQ(two.transport->stats().links_up, 0U);
    return two.stranger;
  }

  // The same for node 1, and a listener that says that the disk of node 1 was rolled back.
  Status RefusalOfListener(const Certified& who, const Hello& hello) {
    Visitor impostor;
    const std::uint16_t port = impostor.Listen(runtime_, {.tls = secrets_.For(who)},
                                               Saying(hello, {ErrorCode::kDamaged, "rolled back"}));
    Member one(runtime_, 1, {.tls = Node(1)}, port);
    EXPECT_TRUE(Run([&] { return !one.refusal.ok(); }));
    return one.cast_out.ok() ? one.refusal : one.cast_out.Annotate("cast out");
  }

  // How many of the links between two such nodes are encrypted, once a message has crossed.
  std::uint64_t EncryptedLinks(const TcpTransportOptions& first,
                               const TcpTransportOptions& second) {
    Member two(runtime_, 2, second);
    Member one(runtime_, 1, first, two.port());
    EXPECT_TRUE(Run([&] { return one.is_up && two.is_up; }));
    one.transport->Send({NodeId(1), NodeId(2), PersistSeq(10), Prepare{Ballot{1, NodeId(1)}}});
    EXPECT_TRUE(Run([&] { return two.envelopes == 1; }));
    return one.transport->stats().links_encrypted;
  }

  Secrets secrets_;
  Runtime runtime_;
};

TEST_F(TlsPeersTest, EachStepFromPlainToTlsKeepsTheLink) {
  const auto both = [&](std::uint64_t id) {
    return TcpTransportOptions{.tls = Node(id), .admits_plain = true};
  };
  EXPECT_EQ(EncryptedLinks(both(1), {}), 0U);
  EXPECT_EQ(EncryptedLinks({}, both(2)), 0U);
  EXPECT_EQ(EncryptedLinks(both(1), both(2)), 1U);
  EXPECT_EQ(EncryptedLinks({.tls = Node(1)}, both(2)), 1U);
  EXPECT_EQ(EncryptedLinks(both(1), {.tls = Node(2)}), 1U);
  EXPECT_EQ(EncryptedLinks({.tls = Node(1)}, {.tls = Node(2)}), 1U);
}

TEST_F(TlsPeersTest, ANodeDoesNotStartWithTheCertificateOfAnother) {
  const Member two(runtime_, 2, {.tls = Node(1)});
  EXPECT_TRUE(StatusSays(two.started, ErrorCode::kInvalidArgument, "the certificate of node 1"));
}

TEST_F(TlsPeersTest, RefusesAPlainDialerOnLoopback) {
  EXPECT_TRUE(StatusSays(RefusalOfDialer(nullptr, HelloOf(1)), kRefused, "requires TLS"));
}

TEST_F(TlsPeersTest, RefusesADialerWithoutAServersCertificate) {
  EXPECT_TRUE(StatusSays(RefusalOfDialer(secrets_.ForNobody(), HelloOf(1)), kRefused, "none was"));
  const auto user = secrets_.For(CertifiedUser("billing"));
  EXPECT_TRUE(StatusSays(RefusalOfDialer(user, HelloOf(1)), kRefused, "user billing"));
  const Hello as_client{.role = Role::kClient, .cluster = kOtherCluster, .node = NodeId(1)};
  EXPECT_TRUE(StatusSays(RefusalOfDialer(user, as_client), kRefused, "user billing"));
}

TEST_F(TlsPeersTest, RefusesADialerOfAnotherClusterUnderTheSameAuthority) {
  const auto other = secrets_.For(CertifiedNode(1, kOtherCluster));
  EXPECT_TRUE(StatusSays(RefusalOfDialer(other, HelloOf(1)), kRefused, "came with the hello of"));
  EXPECT_TRUE(StatusSays(RefusalOfDialer(other, HelloOf(1, kOtherCluster)), kRefused, "no peer"));
}

TEST_F(TlsPeersTest, RefusesADialerWithTheCertificateOfAnotherNode) {
  EXPECT_TRUE(StatusSays(RefusalOfDialer(Node(9), HelloOf(1)), kRefused, "came with the hello"));
  EXPECT_TRUE(StatusSays(RefusalOfDialer(Node(9), HelloOf(9)), kRefused, "no peer"));
}

TEST_F(TlsPeersTest, OnlyTheMemberThatWasDialedCanCastANodeOut) {
  const Certified foreign = CertifiedNode(2, kOtherCluster);
  EXPECT_TRUE(StatusSays(RefusalOfListener(foreign, HelloOf(2)), kRefused, "came with the hello"));
  EXPECT_TRUE(
      StatusSays(RefusalOfListener(foreign, HelloOf(2, kOtherCluster)), kRefused, "no peer"));
  EXPECT_TRUE(StatusSays(RefusalOfListener(CertifiedNode(9), HelloOf(2)), kRefused, "came with"));
  EXPECT_TRUE(StatusSays(RefusalOfListener(CertifiedNode(9), HelloOf(9)), kRefused, "no peer"));
  EXPECT_TRUE(
      StatusSays(RefusalOfListener(CertifiedNode(2), HelloOf(2)), ErrorCode::kDamaged, "cast out"));
}

TEST_F(TlsPeersTest, RefusesAnotherMemberThanWasDialed) {
  Visitor three;
  const std::uint16_t port = three.Listen(runtime_, {.tls = Node(3)}, Saying(HelloOf(3)));
  Member one(runtime_, 1, {.peers = {{NodeId(3), {"127.0.0.1", port}}}, .tls = Node(1)}, port);
  ASSERT_TRUE(Run([&] { return !one.refusal.ok(); }));
  EXPECT_TRUE(StatusSays(one.refusal, kRefused, "where node 2 was dialed"));
}

TEST_F(TlsPeersTest, BothSidesLearnThatTheListenerIsPlain) {
  Member two(runtime_, 2, {});
  Member one(runtime_, 1, {.tls = Node(1)}, two.port());
  ASSERT_TRUE(Run([&] { return !one.trouble.ok() && !two.stranger.ok(); }));
  EXPECT_TRUE(StatusSays(one.trouble, ErrorCode::kUnavailable, "does not answer in TLS"));
  EXPECT_TRUE(StatusSays(two.stranger, ErrorCode::kDamaged, "the other side speaks TLS"));
}

TEST_F(TlsPeersTest, AnUnknownAuthorityIsNoReasonToFallBack) {
  Member two(runtime_, 2, {.tls = Secrets().For(CertifiedNode(2)), .admits_plain = true});
  Member one(runtime_, 1, {.tls = Node(1), .admits_plain = true}, two.port());
  ASSERT_TRUE(Run([&] { return one.transport->stats().dials_failed == 2; }));
  EXPECT_TRUE(StatusSays(one.trouble, kRefused, "unknown authority"));
}

TEST_F(TlsPeersTest, AClientPortSeesWhoComes) {
  Visitor server;
  const std::uint16_t port = server.Listen(runtime_, {.tls = Node(1)}, Saying(HelloOf(1)));
  EXPECT_EQ(Visit(port, secrets_.For(CertifiedUser("billing")), {}), Status::Ok());
  EXPECT_EQ(server.connection->certified(), CertifiedUser("billing"));
  EXPECT_EQ(Visit(port, secrets_.ForNobody(), {}), Status::Ok());
  EXPECT_TRUE(server.connection->is_encrypted());
  EXPECT_EQ(Visit(port, nullptr, {}), Status::Ok());
  EXPECT_FALSE(server.connection->is_encrypted());
}

TEST_F(TlsPeersTest, APlainClientIsToldThatTlsIsRequired) {
  Visitor server;
  const std::uint16_t port = server.Listen(
      runtime_, {.tls = Node(1), .admits_plain_from_loopback = false}, Saying(HelloOf(1)));
  EXPECT_TRUE(StatusSays(Visit(port, nullptr, {}), kRefused, "this port requires TLS"));
}

TEST_F(TlsPeersTest, AClientRefusesAServerWhoseHelloIsNotItsCertificates) {
  for (const Hello& hello : {HelloOf(2), HelloOf(1, kOtherCluster), Hello{}}) {
    Visitor server;
    const std::uint16_t port = server.Listen(runtime_, {.tls = Node(1)}, Saying(hello));
    EXPECT_TRUE(StatusSays(Visit(port, secrets_.ForNobody(), {}), kRefused, "came with the hello"));
  }
}

}  // namespace
}  // namespace paxos::net::tls_peers_test
