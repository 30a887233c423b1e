// The server's loop on real sockets: what is left of clients that have gone, and early answers.
#include "lockservice/server/server_io.h"

#include <gtest/gtest.h>

#include "lockservice/client/client_io.h"
#include "tests/lockservice/access/users.h"
#include "tests/lockservice/server/own_server.h"

namespace lockservice::server_server_io_test {
namespace {

using paxos::net::Now;
using std::chrono::seconds;

// A program with a client, which ends without closing its session.
class Caller : public ClientEvents {
 public:
  explicit Caller(const std::string& endpoint, const std::string& token = "")
      : loop_(runtime_, OptionsFor(endpoint, token), *this, {.token = token}) {
    Call(loop_.client().Open(Now(), seconds{600}));
  }

  void OnCompletion(const Completion& completion) override { completed_.push_back(completion); }
  CallResult Call(CallId call) {
    const bool is_done = runtime_.RunUntil(
        [&] { return !completed_.empty() && completed_.back().call == call; }, seconds{30});
    EXPECT_TRUE(is_done);
    return is_done ? completed_.back().result : CallResult{};
  }
  CallId Acquire(std::uint64_t owner) {
    return loop_.client().Acquire(Now(), {.name = "door", .owner = OwnerId(owner)});
  }
  // They have left when this returns the last of them.
  CallId SendBreaks(int count) {
    CallId last;
    for (int i = 0; i < count; ++i) last = loop_.client().Call(Now(), Break{"a/x", "why"});
    runtime_.RunUntil([] { return true; }, seconds{30});
    return last;
  }
  void AwaitConnections(std::uint64_t count) {
    while (std::get<StatusResult>(Call(loop_.client().Status(Now()))).connections != count) {
    }
  }
  void AwaitWaiter() {
    const auto waiting = [&] {
      const CallResult result = Call(loop_.client().Read(Now(), GetLock{"door"}));
      return std::get<LockView>(std::get<ReadResult>(result).reply).waiting;
    };
    while (waiting() == 0) {
    }
  }

 private:
  static ClientOptions OptionsFor(const std::string& endpoint, const std::string& token) {
    ClientOptions options;
    options.endpoints = {endpoint};
    options.seed = 5 + token.size();
    return options;
  }

  std::vector<Completion> completed_;
  paxos::net::Runtime runtime_;
  ClientLoop loop_;
};

TEST(ServerLoopTest, CountsTheConnectionsThereAre) {
  OwnServer server;
  Caller stays(server.endpoint());
  {
    const Caller goes(server.endpoint());
    stays.AwaitConnections(2);
  }
  stays.AwaitConnections(1);
}

TEST(ServerLoopTest, OwesNothingToAClientThatHasGone) {
  OwnServer server;
  const auto owed = [&] { return server.Ask([](const Server& s) { return s.pending(); }); };
  Caller stays(server.endpoint());
  {
    Caller goes(server.endpoint());
    goes.Call(goes.Acquire(1));
    goes.Acquire(2);
    goes.AwaitWaiter();
    EXPECT_EQ(owed(), 1U);
  }
  stays.AwaitConnections(1);
  EXPECT_EQ(owed(), 0U);
}

// Both connections' calls share a slot, so the answers for the first leave while it is applied.
TEST(ServerLoopTest, AnswersThatLeaveEarlyAreAuditedAsTheOthersAre) {
  TestUsers users;
  OwnServer server(&users.access);
  Caller ann(server.endpoint(), "admin");
  Caller bob(server.endpoint(), "breaker");
  const auto lines = [&] { return server.Ask([&](const Server&) { return users.lines.size(); }); };
  const std::size_t before = lines();
  const auto last_calls = server.Ask([&](const Server& /*is_held_up*/) {
    return std::pair(ann.SendBreaks(3), bob.SendBreaks(3));
  });
  ann.Call(last_calls.first);
  bob.Call(last_calls.second);
  EXPECT_EQ(lines(), before + 6);
}

}  // namespace
}  // namespace lockservice::server_server_io_test
