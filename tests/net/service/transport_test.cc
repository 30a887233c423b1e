// The contract of quorate/transport.h, from both sides.
#include <fcntl.h>

#include <atomic>

#include "examples/transport/unix_transport.h"
#include "net/loop/socket.h"
#include "net/streams/starting.h"
#include "quorate/admin.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::transport_test {
namespace {

using OnSocket = net::PeerTransport::OnSocket;

// The example, with whatever a test puts in place of its Connect.
class Tampered final : public net::PeerTransport {
 public:
  using Connector = std::function<void(PeerTransport&, const std::string&, OnSocket)>;
  Tampered(const std::string& folder, Connector connect)
      : inner_(folder), connect_(std::move(connect)) {}

  Status Listen(const std::string& address, OnSocket on_socket) override {
    Status listens = inner_.Listen(address, on_socket);
    if (listens.ok()) ++listening;
    ++listens_so_far;
    last_listener = std::move(on_socket);
    return listens;
  }
  void StopListening(const std::string& address) override {
    inner_.StopListening(address);
    --listening;
  }
  void Connect(const std::string& address, OnSocket on_socket) override {
    if (connect_) return connect_(inner_, address, std::move(on_socket));
    inner_.Connect(address, std::move(on_socket));
  }

  std::atomic<int> listening = 0;
  std::atomic<int> listens_so_far = 0;
  OnSocket last_listener;

 private:
  UnixTransport inner_;
  Connector connect_;
};

class OwnTransportTest : public ServiceCluster {
 protected:
  ~OwnTransportTest() override { services_.clear(); }

  ServiceOptions WithTransport(char name) {
    ServiceOptions options = OptionsOf(name);
    options.transport = transports_[name] = std::make_shared<Tampered>(folder_ / "", connect_);
    return options;
  }
  void StartOver(char name) {
    services_[name] = *Service::Start(WithTransport(name), std::make_unique<Tally>());
  }
  void FoundOver(const std::string& names) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    for (const char name : names) StartOver(name);
  }
  std::string Add(char name) { return services_.at(name)->Call("add").get().value_or("failed"); }
  std::string PeerAddress(char name) const {
    return Server(name).substr(2, Server(name).find(',') - 2);
  }

  Tampered::Connector connect_;
  std::atomic<int> dials_ = 0;
  std::map<char, std::shared_ptr<Tampered>> transports_;
};

TEST_F(OwnTransportTest, AClusterLosesEachServerInTurnAndGrowsWithoutATcpPortForPeers) {
  std::vector<int> taken;
  for (const char name : std::string("abcd"))
    taken.push_back(*net::Listen(*net::ParseAddress(PeerAddress(name)), 1));
  FoundOver("abc");
  EXPECT_EQ(Add('a'), "1");
  AwaitAllHaveWritten();
  int sum = 1;
  for (const char name : std::string("abc")) {
    services_.erase(name);
    EXPECT_EQ(transports_[name]->listening, 0);
    EXPECT_EQ(Add(name == 'a' ? 'b' : 'a'), std::to_string(++sum));
    StartOver(name);
  }
  AwaitMembersLevel();
  auto joined = Service::Join(WithTransport('d'), {Server('d'), ClientAddress('a')},
                              std::make_unique<Tally>());
  ASSERT_TRUE(joined) << MessageOf(joined);
  EXPECT_EQ((*joined)->Call("add").get().value_or(""), "5");
  for (const int socket : taken) {
    EXPECT_FALSE(net::detail::IsReadable(socket)) << "somebody has dialed by TCP";
    ::close(socket);
  }
}

TEST_F(OwnTransportTest, DialsMayBeForgottenRefusedMisledAndAnsweredTwice) {
  connect_ = [this](net::PeerTransport& real, const std::string& address, const OnSocket& tell) {
    const int dial = dials_++;
    if (dial < 3) return;
    if (dial < 6) return tell(Status(ErrorCode::kUnavailable, "no route"));
    if (dial < 9) return tell(::open("/dev/null", O_RDWR | O_CLOEXEC));
    if (dial < 12) return real.Connect(PeerAddress(address == PeerAddress('c') ? 'b' : 'c'), tell);
    std::thread([&] { real.Connect(address, tell); }).join();
    real.Connect(address, tell);
  };
  FoundOver("abc");
  EXPECT_EQ(Add('c'), "1");
  EXPECT_GT(dials_, 12);
}

TEST_F(OwnTransportTest, N2_AServerTakesItsPeersStreamsWhileItReadsItsDisk) {
  const auto transport = std::make_shared<Tampered>(folder_ / "", nullptr);
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  {
    const net::detail::StartingPort starting(*net::ParseAddress(PeerAddress('a')), transport);
    transport->last_listener(ends[0]);
    EXPECT_FALSE(net::detail::IsReadable(ends[1]));
  }
  EXPECT_TRUE(net::detail::HasEnded(ends[1]));
  EXPECT_EQ(transport->listening, 0);
  ::close(ends[1]);
  FoundOver("a");
  EXPECT_EQ(transports_['a']->listens_so_far, 2);
}

TEST_F(OwnTransportTest, StreamsMayBeCutAndCarryTls) {
  std::mutex mutex;
  std::vector<int> streams;
  connect_ = [&](net::PeerTransport& real, const std::string& address, const OnSocket& tell) {
    real.Connect(address, [&](const Result<int>& socket) {
      const std::lock_guard lock(mutex);
      if (socket) streams.push_back(::dup(*socket));
      tell(socket);
    });
  };
  has_tls_ = true;
  for (const char name : std::string("abc")) {
    ASSERT_EQ(IssueCertificate({folder_ / "ca", "tally", Holder::kFounder, std::string(1, name),
                                OptionsOf(name).tls}),
              Status::Ok());
  }
  FoundOver("abc");
  for (int sum = 1; sum <= 3; ++sum) {
    EXPECT_EQ(Add('a'), std::to_string(sum));
    const std::lock_guard lock(mutex);
    for (const int stream : streams) ::shutdown(stream, SHUT_RDWR);
  }
  services_.clear();
  for (const int stream : streams) ::close(stream);
}

TEST_F(OwnTransportTest, TheLogHasTheTransportsReason) {
  connect_ = [](net::PeerTransport&, const std::string&, const OnSocket& tell) {
    tell(Status(ErrorCode::kUnavailable, "the tunnel is down"));
  };
  FoundOver("ab");
  EXPECT_TRUE(lines_.Await("the tunnel is down"));
}

TEST_F(OwnTransportTest, ASocketThatComesAfterTheEndIsClosed) {
  FoundOver("a");
  services_.clear();
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  transports_['a']->last_listener(ends[0]);
  EXPECT_TRUE(net::detail::HasEnded(ends[1]));
  ::close(ends[1]);
}

TEST_F(OwnTransportTest, AnErrorOfListenFailsTheStart) {
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  ServiceOptions options = OptionsOf('a');
  const auto nowhere = std::make_shared<Tampered>(folder_ / "missing", nullptr);
  options.transport = nowhere;
  EXPECT_TRUE(Says(MessageOf(Service::Start(options, std::make_unique<Tally>())), "missing"));
  EXPECT_EQ(nowhere->listening, 0);
}

}  // namespace
}  // namespace paxos::service::transport_test
