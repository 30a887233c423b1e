#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_future.hpp>

#include "quorate/asio.h"
#include "quorate/client.h"
#include "tests/net/service/desk.h"

namespace paxos::service::service_tokens_test {

namespace asio = boost::asio;
using asio::use_awaitable;
using asio::use_future;

class TokensTest : public DeskCluster {
 protected:
  TokensTest() { FoundDesks("a"); }

  // Cancels the operation once `before_cancel` has returned.
  template <class T, class Operation, class Step>
  Result<T> Cancelled(Operation operation, Step before_cancel) {
    std::optional<Result<T>> outcome;
    asio::cancellation_signal signal;
    const auto keep = [&](Result<T> result) { outcome = std::move(result); };
    operation(asio::bind_cancellation_slot(signal.slot(), asio::bind_executor(io_, keep)));
    before_cancel();
    signal.emit(asio::cancellation_type::terminal);
    io_.restart();
    io_.run();
    return *outcome;
  }

  asio::io_context io_;
  const Desk::Wait wait_{};
  const Desk::Ring ring_{};
};

TEST_F(TokensTest, ACallTakesAFutureACallbackOrADeferredOperation) {
  EXPECT_EQ(*DeskAt('a').AsyncCall(ring_, use_future).get(), 1);
  std::promise<int> told;
  DeskAt('a').AsyncCall(ring_, [&, only_moves = std::make_unique<int>()](Result<int> rings) {
    told.set_value(*rings);
  });
  EXPECT_EQ(told.get_future().get(), 2);
  auto later = DeskAt('a').AsyncCall(ring_, asio::deferred);
  EXPECT_EQ(*DeskAt('a').Call(ring_).get(), 3);
  EXPECT_EQ(*std::move(later)(use_future).get(), 4);
}

TEST_F(TokensTest, TheOtherOperationsTakeTokensToo) {
  Client& client = *services_['a'];
  const std::string question = EncodeQuestion<Desk>(std::monostate{});
  EXPECT_TRUE(client.AsyncCall(EncodeCall<Desk>(ring_), use_future).get());
  EXPECT_EQ(*client.AsyncAsk(question, use_future).get(),
            client.AsyncAskLocal(question, std::nullopt, use_future).get()->answer);
  EXPECT_EQ(client.AsyncAskForStatus(use_future).get()->role, NodeRole::kLeader);
  EXPECT_EQ(client.AsyncAskForMembers(use_future).get()->members.size(), 1U);
  EXPECT_TRUE(client.AsyncHandOver("a", use_future).get());
  EXPECT_TRUE(Says(MessageOf(client.AsyncRemove("z", use_future).get()), "no server has the name"));
}

TEST_F(TokensTest, AHandlerRunsOnItsExecutorWhichHasWorkUntilThen) {
  const auto strand = asio::make_strand(io_);
  bool ran_there = false;
  DeskAt('a').AsyncCall(ring_, asio::bind_executor(strand, [&](const Result<int>& /*rings*/) {
                          ran_there = strand.running_in_this_thread();
                        }));
  io_.run();
  EXPECT_TRUE(ran_there);
}

asio::awaitable<std::size_t> RaceWithATimer(TypedClient<Desk> desk, Desk::Wait wait) {
  using asio::experimental::awaitable_operators::operator||;
  asio::steady_timer timer(co_await asio::this_coro::executor, milliseconds{50});
  const auto first = co_await (desk.AsyncCall(wait, kNoTimeLimit, use_awaitable) ||
                               timer.async_wait(use_awaitable));
  co_return first.index();
}

TEST_F(TokensTest, ACoroutineThatLosesARaceWithdrawsItsCall) {
  auto winner = asio::co_spawn(io_, RaceWithATimer(DeskAt('a'), wait_), use_future);
  io_.run();
  EXPECT_EQ(winner.get(), 1U);
  AwaitWaiting(0);
}

TEST_F(TokensTest, ACancelledWaitSaysThatItHasNoEffect) {
  const auto call = [&](auto token) { DeskAt('a').AsyncCall(wait_, kNoTimeLimit, token); };
  Status error;
  do {  // on a busy machine, the cluster may not confirm it in time
    AwaitWaiting(0);
    error = Cancelled<int>(call, [&] { AwaitWaiting(1); }).error();
    EXPECT_EQ(error.reason(), ErrorReason::kCancelled);
  } while (error.MayHaveTakenEffect());
  EXPECT_EQ(*DeskAt('a').Ask(std::monostate{}).get(), 0U);
}

TEST_F(TokensTest, X1_TheOutcomeOfACancelledCallIsTrue) {
  int surely = *DeskAt('a').Call(ring_).get();
  int perhaps = 0;
  for (int i = 0; i < 200; ++i) {
    const auto call = [&](auto token) { DeskAt('a').AsyncCall(ring_, token); };
    const Result<int> rings = Cancelled<int>(call, [&] {
      for (int pause = 0; pause < i % 20; ++pause) std::this_thread::yield();
    });
    surely += rings ? 1 : 0;
    perhaps += !rings && rings.error().MayHaveTakenEffect() ? 1 : 0;
  }
  const int rings = *DeskAt('a').Call(Desk::Ring{.times = 0}).get();
  EXPECT_TRUE(surely <= rings && rings <= surely + perhaps) << surely << " " << rings;
}

TEST_F(TokensTest, ACallIsWithdrawnAtItsOwnLimit) {
  ASSERT_TRUE(DeskAt('a').Call(ring_).get());
  Status error;
  do {
    error = DeskAt('a').Call(wait_, milliseconds{50}).get().error();
    EXPECT_TRUE(Says(error.message(), "no answer within 50 ms"));
  } while (!error.IsSafeToRetry());
  AwaitWaiting(0);
}

TEST_F(TokensTest, WithoutAClusterALimitHoldsAndTheOutcomeIsUnknownOnlyIfTheCallHadLeft) {
  const auto client = ClientOf('a');
  ASSERT_TRUE(TypedClient<Desk>(*client).Call(ring_).get());
  const auto waiting = [&](auto token) {
    TypedClient<Desk>(*client).AsyncCall(wait_, kNoTimeLimit, token);
  };
  const Result<int> left = Cancelled<int>(waiting, [&] {
    AwaitWaiting(1);
    services_.clear();
  });
  EXPECT_TRUE(left.error().MayHaveTakenEffect());
  EXPECT_TRUE(ClientOf('a')->Call("x", milliseconds{20}).get().error().IsSafeToRetry());
  EXPECT_TRUE(client->Ask("x", milliseconds{20}).get().error().IsSafeToRetry());
  const auto removal = [&](auto token) { client->AsyncRemove("a", token); };
  EXPECT_TRUE(Says(MessageOf(Cancelled<std::string>(removal, [] {})), "may go on"));
}

TEST_F(TokensTest, CallsThatWaitHoldUpNoOther) {
  constexpr std::size_t kMoreThanAWindow = 3000;
  std::vector<Future<int>> waits;
  for (std::size_t i = 0; i < kMoreThanAWindow; ++i)
    waits.push_back(DeskAt('a').Call(wait_, kNoTimeLimit));
  AwaitWaiting(kMoreThanAWindow);
  EXPECT_EQ(*DeskAt('a').Call(ring_).get(), 1);
  ASSERT_TRUE(DeskAt('a').Call(Desk::Wake{}).get());
  for (const Future<int>& wait : waits) ASSERT_EQ(*wait.get(), 1);
}

TEST_F(TokensTest, ClosingEndsAnOperationAndALateCancelDoesNoHarm) {
  auto client = ClientOf('a');
  const auto call = [&](auto token) {
    TypedClient<Desk>(*client).AsyncCall(wait_, kNoTimeLimit, token);
  };
  EXPECT_EQ(Cancelled<int>(call, [&] { client.reset(); }).error().reason(),
            ErrorReason::kClientClosed);
}

TEST_F(TokensTest, TheContextOfAStrandMayGoOnceItsHandlerHasRun) {
  int answers = 0;
  for (int i = 0; i < 200; ++i) {
    asio::io_context own;
    DeskAt('a').AsyncAsk(std::monostate{},
                         asio::bind_executor(asio::make_strand(own), [&](const auto& answer) {
                           answers += answer ? 1 : 0;
                         }));
    own.run();
  }
  EXPECT_EQ(answers, 200);
}

TEST_F(TokensTest, PollingGivesEachEventOnceAndAMachineNeedsNoQuestions) {
  struct Bell {
    using Call = Desk::Ring;
    static int Apply(const Desk::Ring& /*ring*/) { return 0; }
  };
  Subscription rings(*services_['a'], "", {});
  for (int ring = 1; ring <= 3; ++ring) {
    ASSERT_EQ(*TypedClient<Bell>(*services_['a']).Call(ring_).get(), ring);
    Result<EmittedEvent> event = rings.Next(Duration{}).get();
    while (!event) event = rings.Next(Duration{}).get();
    EXPECT_EQ(*DecodeValue<int>(event->data), ring);
  }
}

}  // namespace paxos::service::service_tokens_test
