// What a Lock does when it is assigned, outlives its session, or is asked while that closes.
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <future>
#include <optional>
#include <stop_token>
#include <thread>

#include "lockservice/client/session_io.h"
#include "net/service/future.h"
#include "tests/lockservice/server/own_server.h"

namespace lockservice::client_session_lock_test {
namespace {

using paxos::ErrorCode;
using paxos::Status;
using std::chrono::milliseconds;
using std::chrono::seconds;

class SessionLockTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(server_.is_open()); }

  // Nothing is renewed or asked twice while a test runs, so that commands can be counted.
  std::unique_ptr<Session> Open() {
    SessionOptions options;
    options.client.endpoints = {server_.endpoint()};
    options.client.answer_timeout = seconds{60};
    options.ttl = seconds{600};
    auto session = Session::Open(options);
    EXPECT_TRUE(session.has_value()) << session.error().ToString();
    return std::move(*session);
  }
  static Lock Take(Session& session, const std::string& name) {
    auto lock = session.Acquire(name);
    EXPECT_TRUE(lock.has_value()) << lock.error().ToString();
    return std::move(*lock);
  }
  static bool IsFree(Session& session, const std::string& name) {
    return session.Acquire(name, {.timeout = milliseconds{0}}).has_value();
  }
  std::uint64_t Commands() {
    return server_.Ask([](const Server& server) { return server.applied().value(); });
  }

  OwnServer server_;
};

TEST_F(SessionLockTest, ACallbackMayWaitForTheFutureOfAService) {
  std::optional<bool> may_wait;
  SessionOptions options{.client = {.endpoints = {server_.endpoint()}}};
  options.when_state_changes = [&](const StateChange& /*change*/) {
    may_wait = !paxos::service::IsLoopThread();
  };
  EXPECT_TRUE(Session::Open(options).has_value());
  EXPECT_EQ(may_wait, true);
}

TEST_F(SessionLockTest, ALockThatIsAssignedOverIsReleasedOnce) {
  const auto session = Open();
  const auto other = Open();
  Lock lock = Take(*session, "first");
  Lock second = Take(*session, "second");
  const Token token = second.token();
  const std::uint64_t before = Commands();
  lock = std::move(second);
  const Lock next = Take(*other, "first");  // waits for the release
  EXPECT_FALSE(IsFree(*other, "second"));
  EXPECT_EQ(Commands() - before, 3U) << "one release, one acquire, one try";
  EXPECT_TRUE(lock.valid());
  EXPECT_EQ(lock.name(), "second");
  EXPECT_EQ(lock.token(), token);
}

TEST_F(SessionLockTest, ALockThatIsAssignedToItselfIsStillHeld) {
  const auto session = Open();
  const auto other = Open();
  Lock lock = Take(*session, "door");
  Lock& same = lock;
  lock = std::move(same);
  EXPECT_TRUE(lock.valid());
  EXPECT_FALSE(IsFree(*other, "door"));
  EXPECT_TRUE(lock.Release().ok());
}

TEST_F(SessionLockTest, ALockThatWasMovedFromHoldsNothing) {
  const auto session = Open();
  Lock lock = Take(*session, "door");
  const std::uint64_t before = Commands();
  {
    const Lock taken = std::move(lock);
    EXPECT_FALSE(lock.valid());  // NOLINT(bugprone-use-after-move): that is the question
    EXPECT_EQ(lock.Release().code(), ErrorCode::kInvalidArgument);
    EXPECT_TRUE(taken.valid());
  }
  const Lock again = Take(*session, "door");
  EXPECT_EQ(Commands() - before, 2U) << "one release, one acquire";
}

TEST_F(SessionLockTest, ALockMayOutliveItsSession) {
  auto session = Open();
  std::optional<Lock> lock = Take(*session, "door");
  std::optional<Lock> assigned = Take(*session, "window");
  session.reset();
  EXPECT_FALSE(lock->valid());
  EXPECT_TRUE(lock->stop_token().stop_requested());
  EXPECT_EQ(lock->Release().code(), ErrorCode::kUnavailable);
  lock.reset();
  const auto next = Open();
  assigned = Take(*next, "door");
  EXPECT_TRUE(assigned->valid());
}

// Whoever gets the lock next must find that the one before does not believe in it any more.
TEST_F(SessionLockTest, IsAskedByAnotherThreadWhileItsSessionCloses) {
  const auto other = Open();
  for (int round = 0; round < 50; ++round) {
    auto session = Open();
    const Lock lock = Take(*session, "door");
    std::atomic<bool> is_taken = false;
    std::jthread asks([&](const std::stop_token& enough) {
      while (!enough.stop_requested()) {
        const bool was_taken = is_taken;
        EXPECT_FALSE(lock.valid() && was_taken);
        EXPECT_TRUE(!was_taken || lock.stop_token().stop_requested());
        EXPECT_GT(lock.token(), Token{});
      }
    });
    std::jthread takes([&] {
      const Lock next = Take(*other, "door");
      is_taken = true;
      EXPECT_GT(next.token(), lock.token());
    });
    session.reset();
  }
}

TEST_F(SessionLockTest, IsReleasedByAnotherThreadWhileItsSessionCloses) {
  const auto other = Open();
  for (int round = 0; round < 50; ++round) {
    auto session = Open();
    std::jthread releases([lock = Take(*session, "door")]() mutable {
      const Status released = lock.Release();
      EXPECT_TRUE(released.ok() || released.code() == ErrorCode::kUnavailable)
          << released.ToString();
      EXPECT_FALSE(lock.valid());
    });
    session.reset();
    const Lock next = Take(*other, "door");
  }
}

// The session's own thread says so, and would wait for itself.
TEST_F(SessionLockTest, IsGivenBackByWhoeverIsToldToStop) {
  auto session = Open();
  Lock lock = Take(*session, "door");
  std::optional<Status> released;
  const std::stop_callback give_back(lock.stop_token(), [&] {
    EXPECT_FALSE(lock.valid());
    released = lock.Release();
  });
  session.reset();
  ASSERT_TRUE(released.has_value());
  EXPECT_EQ(released->code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(IsFree(*Open(), "door"));
}

TEST_F(SessionLockTest, TheTokenOfAReleasedLockStopsOnlyWithItsSession) {
  auto session = Open();
  Lock lock = Take(*session, "door");
  const std::stop_token released = lock.stop_token();
  const std::stop_token destroyed = Take(*session, "window").stop_token();
  EXPECT_TRUE(lock.Release().ok());
  lock = Take(*session, "door");
  EXPECT_FALSE(released.stop_requested() || destroyed.stop_requested());
  session.reset();
  EXPECT_TRUE(released.stop_requested() && destroyed.stop_requested());
}

TEST_F(SessionLockTest, WhoeverIsToldToStopMayDestroyTheSession) {
  SessionOptions options;
  options.client.endpoints = {server_.endpoint()};
  options.client.epsilon = milliseconds{593'000};  // validity ends a second after each answer
  options.ttl = seconds{600};
  auto session = *Session::Open(options);
  const Lock lock = Take(*session, "door");
  const std::stop_callback close(lock.stop_token(), [&] { session.reset(); });
  EXPECT_TRUE(Open()->Acquire("door", {.timeout = seconds{60}}).has_value());
  EXPECT_FALSE(lock.valid());
}

// Ensure relies on it.
TEST_F(SessionLockTest, S16_ACallReturnsOnlyWhenTheValidityOfItsAnswerShows) {
  const auto session = Open();
  const ClientOptions client;
  const paxos::Duration span = client.drift.Shorten(seconds{600}) - client.epsilon;
  for (int round = 0; round < 2000; ++round) {
    const paxos::Instant asked = paxos::net::Now();
    session->Call(Touch{});
    ASSERT_GE(session->valid_until(), asked + span) << round;
  }
}

TEST_F(SessionLockTest, ATimeoutThatHasPassedStillTriesOnce) {
  const auto session = Open();
  const auto lock = session->Acquire("door", {.timeout = milliseconds{-1}});
  EXPECT_TRUE(lock.has_value());
  EXPECT_EQ(session->Acquire("door", {.timeout = milliseconds::min()}).error().code(),
            paxos::ErrorCode::kTimeout);
}

// Validity ends a second after each answer here, long before the next keep-alive is due.
TEST_F(SessionLockTest, S15_WhatIsGrantedAfterAJeopardyIsNotToldToStop) {
  SessionOptions options;
  options.client.endpoints = {server_.endpoint()};
  options.client.epsilon = milliseconds{18'800};
  options.ttl = seconds{20};
  const auto session = Session::Open(options);
  ASSERT_TRUE(session.has_value());
  const Lock before = Take(**session, "door");
  std::promise<void> told;
  const std::stop_callback tell(before.stop_token(), [&] { told.set_value(); });
  told.get_future().wait();
  EXPECT_FALSE(before.valid());
  const paxos::Instant asked = paxos::net::Now();
  const Lock after = Take(**session, "window");
  const auto may_have_lapsed_again = [&] {
    return paxos::net::Now() >=
           asked + options.client.drift.Shorten(options.ttl) - options.client.epsilon;
  };
  EXPECT_TRUE(!after.stop_token().stop_requested() || may_have_lapsed_again());
  EXPECT_TRUE(before.valid() || may_have_lapsed_again()) << "the same answer confirmed it";
  EXPECT_TRUE(before.stop_token().stop_requested()) << "what was told to stop stays told";
}

// A program that waits for signals in one thread blocks them in the others that it knows of.
TEST_F(SessionLockTest, ASessionLeavesSignalsToTheProgram) {
  const auto session = Open();
  sigset_t waited_for;
  sigset_t before;
  sigemptyset(&waited_for);
  sigaddset(&waited_for, SIGURG);
  ASSERT_EQ(pthread_sigmask(SIG_BLOCK, &waited_for, &before), 0);
  ASSERT_EQ(kill(getpid(), SIGURG), 0);
  constexpr timespec kLong{30, 0};
  EXPECT_EQ(sigtimedwait(&waited_for, nullptr, &kLong), SIGURG);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace
}  // namespace lockservice::client_session_lock_test
