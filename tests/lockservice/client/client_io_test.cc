// The client's loop on real sockets.
#include "lockservice/client/client_io.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "lockservice/client/session_io.h"
#include "tests/lockservice/server/own_server.h"
#include "tests/rig/free_ports.h"

namespace lockservice::client_client_io_test {
namespace {

using paxos::Duration;
using paxos::Instant;
using paxos::net::Now;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Far beyond what anything here takes.
constexpr Duration kLong = seconds{30};

ClientOptions OptionsFor(const std::string& endpoint) {
  ClientOptions options;
  options.endpoints = {endpoint};
  options.seed = 5;
  options.backoff_min = milliseconds{10};
  options.backoff_max = milliseconds{80};
  return options;
}

class Caller : public ClientEvents {
 public:
  explicit Caller(const std::string& endpoint) : loop(runtime, OptionsFor(endpoint), *this) {}

  void OnCompletion(const Completion& completion) override {
    completed[completion.call] = completion.result;
  }
  void OnTurnEnd() override {
    if (at_turn_end) std::exchange(at_turn_end, nullptr)();
  }
  bool Await(CallId call) {
    return runtime.RunUntil([&] { return completed.contains(call); }, kLong);
  }

  std::map<CallId, CallResult> completed;
  std::function<void()> at_turn_end;
  paxos::net::Runtime runtime;
  ClientLoop loop;
};

// Nothing else happens then that would wake the loop.
TEST(ClientLoopTest, ACallMadeAtTheEndOfATurnLeavesWithTheTurn) {
  OwnServer server;
  Caller caller(server.endpoint());
  ASSERT_TRUE(caller.Await(caller.loop.client().Status(Now())));
  std::optional<CallId> late;
  caller.at_turn_end = [&] { late = caller.loop.client().Status(Now()); };
  ASSERT_TRUE(caller.runtime.RunUntil([&] { return late.has_value(); }, kLong));
  EXPECT_TRUE(caller.Await(*late));
}

// A TCP option of this process's connection to `endpoint`, or -1 if there is no such connection.
int TcpOptionTowards(const std::string& endpoint, int option) {
  for (int fd = 0; fd < FD_SETSIZE; ++fd) {
    sockaddr_in peer{};
    socklen_t size = sizeof peer;
    if (::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0) continue;
    if (!endpoint.ends_with(':' + std::to_string(ntohs(peer.sin_port)))) continue;
    int value = 0;
    size = sizeof value;
    if (::getsockopt(fd, IPPROTO_TCP, option, &value, &size) == 0) return value;
  }
  return -1;
}

TEST(ClientLoopTest, TheKernelProbesASilentServerAfterASecondAndGivesUpAfterTwo) {
  OwnServer server;
  Caller caller(server.endpoint());
  ASSERT_TRUE(caller.Await(caller.loop.client().Status(Now())));
  EXPECT_EQ(TcpOptionTowards(server.endpoint(), TCP_KEEPIDLE), 1);
  EXPECT_EQ(TcpOptionTowards(server.endpoint(), TCP_KEEPINTVL), 1);
  EXPECT_EQ(TcpOptionTowards(server.endpoint(), TCP_USER_TIMEOUT), 2000);
}

// A server may name an address as the leader's that makes no sense.
TEST(ClientLoopTest, SaysWhomItCouldNotReach) {
  const std::string nobody = "127.0.0.1:" + std::to_string(rig::FreePorts(1)[0]);
  for (const std::string& endpoint : {nobody, std::string("nowhere")}) {
    Caller caller(endpoint);
    caller.loop.client().Status(Now());
    ASSERT_TRUE(
        caller.runtime.RunUntil([&] { return !caller.loop.last_trouble().empty(); }, kLong));
    const CallId call = caller.loop.client().Status(Now(), milliseconds{50});
    ASSERT_TRUE(caller.Await(call));
    EXPECT_EQ(std::get<CallError>(caller.completed[call]).why, CallFailure::kUnreachable);
    EXPECT_EQ(caller.loop.last_trouble().rfind(endpoint, 0), 0U) << caller.loop.last_trouble();
  }
}

// An operator may close a program's session, long before its validity ends.
TEST(ClientLoopTest, ASessionThatAnotherProcessClosedIsNotBelievedIn) {
  OwnServer server;
  SessionOptions options;
  options.client = OptionsFor(server.endpoint());
  options.ttl = seconds{600};
  const auto session = Session::Open(options);
  ASSERT_TRUE(session.has_value());
  const auto lock = (*session)->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  Caller caller(server.endpoint());
  caller.loop.client().Adopt(Now(), (*session)->id(), options.ttl, std::nullopt);
  ASSERT_TRUE(caller.Await(caller.loop.client().Close(Now())));
  EXPECT_TRUE(lock->valid()) << "nobody has told it yet";
  EXPECT_EQ((*session)->Acquire("window").error().code(), paxos::ErrorCode::kUnavailable);
  EXPECT_FALSE(lock->valid());
  EXPECT_TRUE(lock->stop_token().stop_requested());
}

// A port where each connection ends as soon as it begins, as behind a proxy whose servers are gone.
class BriefPort {
 public:
  explicit BriefPort(paxos::net::Runtime& runtime)
      : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)), timer_(runtime) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(fd_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(fd_, 1), 0);
    EXPECT_EQ(::getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    endpoint = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    CloseAll();
  }
  ~BriefPort() { ::close(fd_); }
  BriefPort(const BriefPort&) = delete;
  BriefPort& operator=(const BriefPort&) = delete;

  std::string endpoint;
  std::vector<Instant> dialed;

 private:
  void CloseAll() {
    for (int fd = ::accept(fd_, nullptr, nullptr); fd >= 0; fd = ::accept(fd_, nullptr, nullptr)) {
      dialed.push_back(Now());
      ::close(fd);
    }
    timer_.SetAfter(milliseconds{1}, [this] { CloseAll(); });
  }

  int fd_;
  paxos::net::Timer timer_;
};

TEST(ClientLoopTest, AServerThatEndsEachConnectionIsAskedAtAGrowingPace) {
  paxos::net::Runtime runtime;
  BriefPort port(runtime);
  class Nobody : public ClientEvents {
    void OnCompletion(const Completion& /*completion*/) override {}
  } nobody;
  const ClientOptions options = OptionsFor(port.endpoint);
  ClientLoop loop(runtime, options, nobody);
  loop.client().Status(Now());
  ASSERT_TRUE(runtime.RunUntil([&] { return port.dialed.size() == 9; }, kLong));
  Duration pause = options.backoff_min;
  for (std::size_t i = 2; i < port.dialed.size(); ++i) {  // the second try comes at once
    EXPECT_GE(port.dialed[i] - port.dialed[i - 1], pause / 2) << i;
    pause = std::min(pause + pause / 2, options.backoff_max);
  }
}

}  // namespace
}  // namespace lockservice::client_client_io_test
