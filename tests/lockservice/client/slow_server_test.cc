// A client and a leader whose disk takes longer for each sync than the client waits for an answer.
// It leads all the same, and nobody else would be quicker.
#include <chrono>
#include <map>
#include <utility>

#include "lockservice/client/client.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::client_slow_server_test {
namespace {

using paxos::Duration;
using paxos::Instant;

ClientOptions OptionsOfClient() {
  ClientOptions options;
  options.endpoints = {"host1:7201"};
  options.seed = 5;
  return options;
}

class SlowServerTest : public ServerFixture {
 protected:
  void Run(Duration time) {
    for (const Instant until = now + time; now < until;) Step();
  }

  void Step() {
    now += milliseconds{5};
    if (now >= sync_ends && !posted.empty()) {
      for (const auto& done : std::exchange(posted, {})) done();
      sync_ends = now + sync;
    }
    server->OnTime(now);
    server->Drain(now);
    for (const AddressedResponse& response : server->TakeResponses()) {
      if (response.to == connection) client.OnResponse(now, link, response.response);
    }
    client.OnTime(now);
    CarryOut(client.TakeOutput());
  }

  void CarryOut(const ClientOutput& output) {
    if (output.disconnect) server->OnDisconnect(connection);
    for (const Completion& completion : output.done) {
      longest = std::max(longest, now - asked[completion.call]);
      asked.erase(completion.call);
    }
    for (const Request& request : output.send) server->OnRequest(now, connection, request);
    if (!output.connect) return;
    ++connection;
    link = output.connect->link;
    client.OnConnected(now, link);
    CarryOut(client.TakeOutput());
  }

  Client client{OptionsOfClient()};
  ConnectionId connection{};
  LinkId link{};
  Duration sync{};
  Instant sync_ends{};
  std::map<CallId, Instant> asked;  // and not completed
  Duration longest{};
};

TEST_F(SlowServerTest, AnswersEveryCallAllTheSame) {
  Lead();
  asked[client.Open(now, seconds{60})] = now;
  Run(seconds{1});
  ASSERT_EQ(client.state(now), SessionState::kSafe);
  const paxos::CommandIndex before = server->applied();
  sync = OptionsOfClient().answer_timeout * 12 / 10;
  constexpr std::uint64_t kCalls = 600;
  for (std::uint64_t i = 0; i < kCalls; ++i) {
    asked[client.Touch(now)] = now;
    Run(milliseconds{50});
  }
  EXPECT_LT(asked.size(), 100U) << "it keeps up";
  Run(seconds{10});
  EXPECT_EQ(asked.size(), 0U);
  EXPECT_LT(longest, seconds{8});
  EXPECT_EQ(client.state(now), SessionState::kSafe);
  EXPECT_LT(server->applied() - before, kCalls * 3 / 2) << "few calls are proposed twice";
}

}  // namespace
}  // namespace lockservice::client_slow_server_test
