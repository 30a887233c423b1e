#include "net/loop/socket.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "net/listener.h"
#include "net/streams/stream.h"
#include "tests/net/loopback.h"

namespace paxos::net::socket_test {
namespace {

class Nobody : public ListenerEvents {
  void OnConnection(std::unique_ptr<Connection> /*connection*/, const Hello& /*theirs*/) override {}
  void OnGreetingFailed(const std::string& /*remote*/, const Status& /*why*/) override {}
};

// The sockets among this process' descriptors that a program it starts would inherit.
int InheritedSockets() {
  int inherited = 0;
  for (int fd = 0; fd < 1024; ++fd) {
    const int flags = ::fcntl(fd, F_GETFD);
    int type = 0;
    socklen_t size = sizeof type;
    const bool is_socket = ::getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0;
    inherited += is_socket && (flags & FD_CLOEXEC) == 0 ? 1 : 0;
  }
  return inherited;
}

// A child that outlives this process would keep its connections open, and its port.
TEST(SocketTest, NoSocketIsInheritedByPrograms) {
  const int before = InheritedSockets();
  Runtime runtime;
  Nobody nobody;
  const Ends ends(runtime, ConnectedTcpSockets());
  const auto listener = Listener::Open(runtime, {.address = {"127.0.0.1", 0}},
                                       {.ours = [] { return Hello{}; }}, nobody);
  ASSERT_TRUE(listener.has_value());
  EXPECT_EQ(InheritedSockets(), before);
}

TEST(SocketTest, APortOnAllAddressesTakesIpv4ClientsUnderTheirUsualName) {
  const int port = Listen({"::", 0}, 1).value();
  const int client = BeginToConnect({"127.0.0.1", PortOf(port)}).value();
  pollfd arrival{port, POLLIN, 0};
  ASSERT_EQ(::poll(&arrival, 1, 60'000), 1);
  const int accepted = ::accept(port, nullptr, nullptr);
  EXPECT_EQ(RemoteOf(accepted), (Address{"127.0.0.1", PortOf(client)}));
  for (const int fd : {accepted, client, port}) ::close(fd);
}

int TcpOption(int fd, int name) {
  int value = -1;
  socklen_t size = sizeof value;
  EXPECT_EQ(::getsockopt(fd, IPPROTO_TCP, name, &value, &size), 0);
  return value;
}

// What the kernel does with them, tests with namespaces of their own show (SilentCutTest).
TEST(SocketTest, ASilentMachineIsAskedAndGivenUp) {
  Runtime runtime;
  const auto [mine, theirs] = ConnectedTcpSockets();
  const Connection connection(runtime, mine,
                              {.unacknowledged_max = std::chrono::milliseconds{2500},
                               .probe_after = std::chrono::milliseconds{1500}});
  EXPECT_EQ(TcpOption(mine, TCP_USER_TIMEOUT), 2500);
  EXPECT_EQ(TcpOption(mine, TCP_KEEPIDLE), 2) << "whole seconds";
  int asks = 0;
  socklen_t size = sizeof asks;
  EXPECT_EQ(::getsockopt(mine, SOL_SOCKET, SO_KEEPALIVE, &asks, &size), 0);
  EXPECT_EQ(asks, 1);
  ::close(theirs);
}

// How many probes the kernel sends before the silence reaches the bound.
int ProbesOf(int fd) {
  const int left = TcpOption(fd, TCP_USER_TIMEOUT) / 1000 - TcpOption(fd, TCP_KEEPIDLE);
  return left / TcpOption(fd, TCP_KEEPINTVL);
}

TEST(SocketTest, AQuietConnectionOutlivesLostProbes) {
  const auto [mine, theirs] = ConnectedTcpSockets();
  const auto probes = [fd = mine](Duration unacknowledged_max, Duration probe_after) {
    TuneSocket(fd, unacknowledged_max);
    ProbeSilence(fd, probe_after);
    return ProbesOf(fd);
  };
  EXPECT_EQ(probes(StreamOptions{}.unacknowledged_max, StreamOptions{}.probe_after), 10);
  EXPECT_EQ(probes(ConnectionOptions{}.unacknowledged_max, ConnectionOptions{}.probe_after), 3);
  EXPECT_EQ(probes(std::chrono::seconds{3}, std::chrono::seconds{15}), 2);
  EXPECT_EQ(probes(std::chrono::seconds{20}, std::chrono::seconds{1}), 19);
  ::close(theirs);
  ::close(mine);
}

TEST(SocketTest, TellsWhatTheOtherSideHasNotTaken) {
  const auto [mine, theirs] = ConnectedTcpSockets();
  EXPECT_EQ(UntakenBytes(mine), 0U);
  const std::string bytes(1 << 16, 'x');
  while (::send(mine, bytes.data(), bytes.size(), MSG_DONTWAIT) > 0) {
  }
  EXPECT_GT(UntakenBytes(mine), 0U);
  ::close(theirs);
  ::close(mine);
  EXPECT_EQ(UntakenBytes(mine), 0U) << "a socket that is gone owes nothing";
}

}  // namespace
}  // namespace paxos::net::socket_test
