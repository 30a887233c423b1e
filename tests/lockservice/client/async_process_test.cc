// The lock client with Asio's completion tokens.
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_future.hpp>

#include "lockservice/client/async_io.h"
#include "quorate/asio.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::client_async_test {
namespace {

namespace asio = boost::asio;
using asio::use_awaitable;
using asio::use_future;
using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Result;
using paxos::Status;

class AsyncLockTest : public SessionsFixture {
 protected:
  // Cancels the operation once `before_cancel` has returned.
  template <class Outcome, class Start>
  Outcome Cancelled(
      Start start, const std::function<void()>& before_cancel = [] {}) {
    std::optional<Outcome> outcome;
    asio::cancellation_signal signal;
    const auto keep = [&](Outcome result) { outcome.emplace(std::move(result)); };
    start(asio::bind_cancellation_slot(signal.slot(), asio::bind_executor(io_, keep)));
    before_cancel();
    signal.emit(asio::cancellation_type::terminal);
    io_.restart();
    io_.run();
    return std::move(*outcome);
  }
  void AwaitWaiting(const std::string& name, std::uint64_t count) {
    EXPECT_TRUE(process::Eventually([&] { return Describe(name).waiting == count; }));
  }
  bool BecomesFree(const std::string& name) {
    return process::Eventually([&] { return IsFree(name); });
  }

  asio::io_context io_;
  const Transact put_{.writes = {PutValue{"v", "1"}}};
};

asio::awaitable<Status> Publish(Session& session) {
  const LockOptions options{.note = "publisher", .timeout = std::chrono::seconds{30}};
  Result<Lock> lock = co_await session.AsyncAcquire("report", options, use_awaitable);
  if (!lock) co_return lock.error();
  const Transact write{.checks = {HeldWith{"report", lock->token()}},
                       .writes = {PutValue{"report/state", "done"}}};
  const auto written = ReplyAs<Committed>(co_await session.AsyncCall(write, use_awaitable));
  if (!written) co_return written.error();
  co_return co_await lock->AsyncRelease(use_awaitable);
}

TEST_F(AsyncLockTest, ACoroutineAcquiresWritesAndReleases) {
  auto published = asio::co_spawn(io_, Publish(*ann), use_future);
  io_.run();
  EXPECT_TRUE(published.get().ok());
  EXPECT_EQ(BytesOf("report/state"), "done");
  EXPECT_TRUE(IsFree("report"));
}

TEST_F(AsyncLockTest, EachCallTakesAFuture) {
  const auto session = *Session::AsyncOpen(Options(), use_future).get();
  Lock lock = *session->AsyncAcquire("a", {.mode = Mode::kShared}, use_future).get();
  EXPECT_TRUE(lock.AsyncUpgrade({}, use_future).get());
  EXPECT_TRUE(bob->AsyncTake("a", {.timeout = kNoWait, .mode = Mode::kShared}, use_future)
                  .get()
                  .IsDenied(Denial::kBusy));
  EXPECT_TRUE(lock.AsyncDowngrade({}, use_future).get().ok());
  EXPECT_TRUE(IsFree("a", Mode::kShared));
  EXPECT_TRUE(lock.AsyncRelease(use_future).get().ok());
  EXPECT_EQ(lock.AsyncRelease(use_future).get().code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(session->AsyncBreak({"b"}, {}, use_future).get().error().code(),
            ErrorCode::kInvalidArgument);
  EXPECT_TRUE(session->AsyncEnsure(kBriefly, {}, use_future).get().ok());
  EXPECT_TRUE(ReplyAs<Committed>(session->AsyncCall(put_, use_future).get()));
  EXPECT_EQ(session->AsyncReadAs<ValueView>(GetValue{"v"}, use_future).get()->bytes, "1");
  EXPECT_TRUE(session->AsyncReadLocal(GetValue{"v"}, {}, {}, use_future).get());
  EXPECT_TRUE(BecomesFree("a"));
}

TEST_F(AsyncLockTest, AHandlerRunsOnItsExecutorAndMayBlockThere) {
  const auto strand = asio::make_strand(io_);
  bool ran_there = false;
  ann->AsyncAcquire("a", asio::bind_executor(strand, [&](Result<Lock> lock) {
                      ran_there = strand.running_in_this_thread();
                      EXPECT_TRUE(lock->Release().ok());
                    }));
  io_.run();
  EXPECT_TRUE(ran_there);
}

TEST_F(AsyncLockTest, ACallbackWithoutAnExecutorIsRefusedToBlockAndMayDropItsLock) {
  Lock in_the_way = *bob->Acquire("a");
  std::promise<Status> blocked;
  ann->AsyncAcquire("a",
                    [&](Result<Lock> /*lock*/) { blocked.set_value(ann->Acquire("b").error()); });
  EXPECT_TRUE(in_the_way.Release().ok());
  EXPECT_EQ(blocked.get_future().get().message(),
            "b: a callback of the session cannot wait for it");
  EXPECT_TRUE(BecomesFree("a"));
  EXPECT_TRUE(ann->Acquire("b"));
}

TEST_F(AsyncLockTest, ACallbackMayDestroyItsObserver) {
  auto observer = *Observer::Open(Options());
  std::promise<void> destroyed;
  observer->AsyncReadIndexed(GetValue{"v"}, {}, [&](const Result<ReadResult>& /*read*/) {
    observer.reset();
    destroyed.set_value();
  });
  destroyed.get_future().get();
}

TEST_F(AsyncLockTest, AWaitingAcquireHoldsUpNoOtherCall) {
  Lock in_the_way = *bob->Acquire("a");
  auto waits = ann->AsyncAcquire("a", use_future);
  AwaitWaiting("a", 1);
  EXPECT_TRUE(ann->AsyncAcquire("b", use_future).get()->Release().ok());
  EXPECT_TRUE(ReplyAs<Committed>(ann->AsyncCall(put_, use_future).get()));
  EXPECT_EQ(waits.wait_for(kNoWait), std::future_status::timeout);
  EXPECT_TRUE(in_the_way.Release().ok());
  EXPECT_TRUE(waits.get()->valid());
}

TEST_F(AsyncLockTest, S14_AWaitEndsWithoutEffectAtItsLimitOrByItsSlotOrItsStopToken) {
  const Lock in_the_way = *bob->Acquire("a");
  const Status late = ann->AsyncAcquire("a", {.timeout = kBriefly}, use_future).get().error();
  const Status by_slot = Cancelled<Result<Lock>>([&](auto token) { ann->AsyncAcquire("a", token); },
                                                 [&] { AwaitWaiting("a", 1); })
                             .error();
  std::stop_source stop;
  auto stopped = ann->AsyncAcquire("a", {.cancel = stop.get_token()}, use_future);
  stop.request_stop();
  EXPECT_EQ(stopped.get().error().reason(), ErrorReason::kCancelled);
  EXPECT_EQ(late.code(), ErrorCode::kTimeout);
  EXPECT_EQ(by_slot.reason(), ErrorReason::kCancelled);
  EXPECT_FALSE(late.MayHaveTakenEffect() || by_slot.MayHaveTakenEffect());
  EXPECT_EQ(Describe("a").waiting, 0U);
}

TEST_F(AsyncLockTest, S14_ACancellationThatRacesWithTheGrantTellsTheTruth) {
  for (int i = 0; i < 60; ++i) {
    std::optional<Lock> in_the_way = *bob->Acquire("a");
    Result<Lock> lock = Cancelled<Result<Lock>>([&](auto token) { ann->AsyncAcquire("a", token); },
                                                [&] {
                                                  AwaitWaiting("a", 1);
                                                  if (i % 3 == 0)
                                                    static_cast<void>(in_the_way->Release());
                                                  if (i % 3 == 1) in_the_way.reset();
                                                });
    if (in_the_way) static_cast<void>(in_the_way->Release());
    if (lock) {
      EXPECT_FALSE(IsFree("a"));
      EXPECT_TRUE(lock->Release().ok());
    } else {
      EXPECT_FALSE(lock.error().MayHaveTakenEffect());
    }
    ASSERT_TRUE(BecomesFree("a"));
  }
}

asio::awaitable<std::size_t> RaceWithATimer(Session& session) {
  using asio::experimental::awaitable_operators::operator||;
  asio::steady_timer timer(co_await asio::this_coro::executor, kBriefly);
  const std::string name = "a";
  const auto first =
      co_await (session.AsyncAcquire(name, use_awaitable) || timer.async_wait(use_awaitable));
  co_return first.index();
}

TEST_F(AsyncLockTest, ACoroutineThatLosesARaceLeavesTheQueue) {
  const Lock in_the_way = *bob->Acquire("a");
  auto winner = asio::co_spawn(io_, RaceWithATimer(*ann), use_future);
  io_.run();
  EXPECT_EQ(winner.get(), 1U);
  EXPECT_EQ(Describe("a").waiting, 0U);
}

TEST_F(AsyncLockTest, S18_AGrantWhoseHandlerNeverRunsIsReleasedEvenIfItIsDurable) {
  std::optional<asio::io_context> never_run(std::in_place);
  const auto handler = [&] {
    return asio::bind_executor(*never_run, [](const Result<Lock>& /*lock*/) {});
  };
  ann->AsyncAcquire("plain", handler());
  ann->AsyncAcquire("durable", {.terms = {.durable_owner = "job"}}, handler());

  EXPECT_TRUE(process::Eventually([&] { return !Describe("durable").holds.empty(); }));
  // The answers to these calls come after the grants, so both handlers have been posted by then.
  EXPECT_TRUE(ann->Acquire("later", {.terms = {.durable_owner = "job"}})->Release().ok());
  never_run.reset();
  EXPECT_TRUE(BecomesFree("plain"));
  EXPECT_TRUE(BecomesFree("durable"));
}

TEST_F(AsyncLockTest, S15_ALockWhoseDowngradeIsNeverToldDoesNotPassForHeld) {
  ASSERT_TRUE(ann->Acquire("first")->Downgrade().ok());  // a new log takes none at first
  Lock lock = *ann->Acquire("a");
  std::optional<asio::io_context> never_run(std::in_place);
  lock.AsyncDowngrade({}, asio::bind_executor(*never_run, [](const Status& /*outcome*/) {}));
  // Its answer comes later, so the handler has been posted by then.
  EXPECT_TRUE(ann->Acquire("later")->Release().ok());
  never_run.reset();
  EXPECT_FALSE(lock.valid());
  EXPECT_TRUE(BecomesFree("a"));
  EXPECT_TRUE(lock.stop_token().stop_requested());
  EXPECT_FALSE(lock.Downgrade().ok());
  EXPECT_FALSE(lock.valid());
}

TEST_F(AsyncLockTest, WithoutAServerCallsEndAtTheirLimitOrCancellationAndSayWhatGoesOn) {
  Lock first = *ann->Acquire("a");
  Lock second = *ann->Acquire("b");
  EXPECT_TRUE(ReplyAs<Committed>(ann->Call(put_)));
  KillNode(0);
  const Status read = ann->AsyncReadIndexed(GetValue{"v"}, {kBriefly}, use_future).get().error();
  EXPECT_TRUE(read.reason() == ErrorReason::kNoAnswer && !read.MayHaveTakenEffect());
  EXPECT_EQ(first.AsyncRelease({kBriefly}, use_future).get().reason(), ErrorReason::kGoesOn);
  const auto release = Cancelled<Status>([&](auto token) { second.AsyncRelease(token); });
  EXPECT_TRUE(release.reason() == ErrorReason::kCancelled && release.MayHaveTakenEffect());
  const Status write =
      FailureOf(Cancelled<CallResult>([&](auto token) { ann->AsyncCall(put_, token); }));
  EXPECT_TRUE(write.reason() == ErrorReason::kCancelled && write.MayHaveTakenEffect());
  const auto open = Cancelled<Result<std::unique_ptr<Session>>>(
      [&](auto token) { Session::AsyncOpen(Options(), token); });
  EXPECT_TRUE(open.error().reason() == ErrorReason::kCancelled &&
              !open.error().MayHaveTakenEffect());
  StartNode(0);
  EXPECT_TRUE(BecomesFree("a") && BecomesFree("b"));
}

TEST_F(AsyncLockTest, TheEndOfASessionCompletesItsCalls) {
  const Lock in_the_way = *bob->Acquire("a");
  auto waits = ann->AsyncAcquire("a", use_future);
  ann.reset();
  EXPECT_EQ(waits.get().error().code(), ErrorCode::kUnavailable);
  EXPECT_EQ(Session::AsyncOpen({}, use_future).get().error().code(), ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace lockservice::client_async_test
