// The blocking face against a real cluster.
#include <atomic>
#include <mutex>
#include <thread>

#include "lockservice/client/members_io.h"
#include "lockservice/client/mutex_io.h"
#include "lockservice/client/session_io.h"
#include "net/runtime.h"
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

using lockservice::Lock;
using lockservice::LockOptions;
using lockservice::QueryReply;
using lockservice::Session;
using lockservice::SessionOptions;
using lockservice::SessionState;
using lockservice::StateChange;
using paxos::ErrorCode;

class SessionTest : public ClusterTest {
 protected:
  SessionOptions Options(milliseconds ttl = std::chrono::hours{1}) {
    SessionOptions options;
    for (std::size_t i = 0; i < NodeCount(); ++i) options.client.endpoints.push_back(endpoint(i));
    options.ttl = ttl;
    return options;
  }
  std::unique_ptr<Session> Open(SessionOptions options) {
    auto session = Session::Open(std::move(options));
    EXPECT_TRUE(session.has_value()) << session.error().ToString();
    return std::move(*session);
  }
};

TEST_F(SessionTest, ALockIsHeldUntilItIsReleased) {
  const auto session = Open(Options());
  auto lock = session->Acquire("door", {.note = "me"});
  ASSERT_TRUE(lock.has_value()) << lock.error().ToString();
  EXPECT_TRUE(lock->valid());
  EXPECT_EQ(HolderToken("door"), lock->token().value());
  EXPECT_TRUE(lock->Release().ok());
  EXPECT_FALSE(lock->valid());
  EXPECT_EQ(HolderToken("door"), std::nullopt);
  EXPECT_EQ(lock->Release().code(), ErrorCode::kInvalidArgument) << "it is released once";
}

TEST_F(SessionTest, ALockEndsWithItsHandle) {
  const auto session = Open(Options());
  { const auto lock = session->Acquire("door"); }
  EXPECT_TRUE(Eventually([&] { return !HolderToken("door"); }));
}

// Whether `work` returns without a failed expectation in a forked child.
template <class Work>
bool PassesInAChild(Work work) {
  const pid_t child = fork();
  if (child == 0) {
    alarm(60);
    work();
    _exit(::testing::Test::HasFailure() ? 1 : 0);
  }
  int status = -1;
  return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

TEST_F(SessionTest, AForkedChildDoesNotHoldItsParentsLock) {
  const auto session = Open(Options());
  auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  EXPECT_TRUE(PassesInAChild([&] {
    EXPECT_FALSE(lock->valid());
    EXPECT_TRUE(lock->stop_token().stop_requested());
    EXPECT_EQ(session->remaining(), paxos::Duration{});
    EXPECT_EQ(session->Acquire("other").error().code(), ErrorCode::kUnavailable);
    EXPECT_EQ(lock->Release().code(), ErrorCode::kUnavailable);
    EXPECT_TRUE(lock->stop_token().stop_requested());
  }));
  EXPECT_TRUE(lock->Release().ok());
}

TEST_F(SessionTest, AForkedChildUnlocksAMutexThatAnotherThreadWasAsking) {
  const auto session = Open(Options());
  lockservice::DistributedMutex mutex(*session, "door");
  const std::scoped_lock held(mutex);
  const std::jthread asks([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) static_cast<void>(mutex.valid());
  });
  const auto unlock = [&] {
    EXPECT_FALSE(mutex.valid());
    mutex.unlock();
  };
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(PassesInAChild(unlock));
  EXPECT_EQ(HolderToken("door"), mutex.token().value());
}

TEST_F(SessionTest, AForkedChildDestroysWhatItInheritedAndOpensItsOwnSession) {
  auto session = Open(Options());
  std::optional lock = session->Acquire("door");
  ASSERT_TRUE(lock->has_value());
  EXPECT_TRUE(PassesInAChild([&] {
    lock.reset();
    session = Open(Options());
    EXPECT_EQ(session->Acquire("door", {.timeout = seconds{0}}).error().code(),
              ErrorCode::kConflict);
    EXPECT_TRUE(session->Acquire("other")->valid());
  }));
  EXPECT_TRUE((*lock)->Release().ok());
}

// What lockctl does in a session bars the calls of whoever made some there before.
TEST_F(SessionTest, ReleaseOnTheCommandLineLeavesAProgramsSessionAlone) {
  const auto session = Open(Options());
  const auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  const Ended refused = Ctl({"release", "--session", ShortText(session->id()), "--token",
                             ShortText(lock->token()), "door"});
  EXPECT_EQ(refused.exit_code, 1) << refused.err;
  EXPECT_TRUE(session->Acquire("window").has_value());
}

TEST_F(SessionTest, AnEndpointWithoutAPortIsAMistake) {
  SessionOptions options;
  options.client.endpoints = {"127.0.0.1"};
  EXPECT_EQ(Session::Open(std::move(options)).error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(SessionTest, EveryLockEndsWithTheSession) {
  auto session = Open(Options());
  auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  session.reset();
  EXPECT_FALSE(lock->valid());
  EXPECT_TRUE(lock->stop_token().stop_requested());
  EXPECT_EQ(HolderToken("door"), std::nullopt);
  EXPECT_EQ(lock->Release().code(), ErrorCode::kUnavailable);
}

TEST_F(SessionTest, S10_TwoHandlesOfOneSessionExcludeEachOther) {
  const auto session = Open(Options());
  auto first = session->Acquire("door", {.note = "the first"});
  ASSERT_TRUE(first.has_value());
  const auto second = session->Acquire("door", {.timeout = milliseconds{0}});
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().code(), ErrorCode::kConflict);
  EXPECT_NE(second.error().message().find("the first"), std::string::npos);
}

TEST_F(SessionTest, S14_AWaitEndsAtItsTimeoutOrWhenItIsCancelled) {
  const auto session = Open(Options());
  auto held = session->Acquire("door");
  ASSERT_TRUE(held.has_value());
  const auto timed_out = session->Acquire("door", {.timeout = milliseconds{100}});
  ASSERT_FALSE(timed_out.has_value());
  EXPECT_EQ(timed_out.error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(timed_out.error().IsSafeToRetry());

  std::stop_source stop;
  std::thread canceller([&] {
    EXPECT_TRUE(Eventually([&] { return WaitingFor("door") == 1; }));
    stop.request_stop();
  });
  const auto cancelled = session->Acquire("door", {.cancel = stop.get_token()});
  canceller.join();
  ASSERT_FALSE(cancelled.has_value());
  EXPECT_EQ(cancelled.error().code(), ErrorCode::kConflict);
  EXPECT_EQ(WaitingFor("door"), 0U);
}

TEST_F(SessionTest, ThreadsShareASessionAndExcludeEachOther) {
  const auto session = Open(Options());
  int counter = 0;  // what the lock protects
  std::atomic<std::uint64_t> last_token = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      for (int n = 0; n < 10; ++n) {
        auto lock = session->Acquire("door");
        ASSERT_TRUE(lock.has_value()) << lock.error().ToString();
        EXPECT_GT(lock->token().value(), last_token.exchange(lock->token().value()));
        ++counter;
        EXPECT_TRUE(lock->Release().ok());
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(counter, 40);
}

TEST_F(SessionTest, S15_TheEndOfValidityIsToldAndStaysTold) {
  std::mutex mutex;
  std::vector<SessionState> states;
  SessionOptions options = Options(SessionOptions{}.ttl);
  options.when_state_changes = [&](const StateChange& change) {
    const std::lock_guard lock(mutex);
    states.push_back(change.to);
  };
  const auto saw = [&](SessionState state) {
    const std::lock_guard lock(mutex);
    return std::find(states.begin(), states.end(), state) != states.end();
  };
  const auto session = Open(options);
  auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  const auto valid_until = session->valid_until();
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGSTOP);
  ASSERT_TRUE(Eventually([&] { return lock->stop_token().stop_requested(); }));
  EXPECT_FALSE(lock->valid());
  EXPECT_GE(session->valid_until(), valid_until);
  EXPECT_TRUE(Eventually([&] { return saw(SessionState::kJeopardy); }));
  // Whether the session has ended meanwhile, the servers' log decides: the client learns of either.
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGCONT);
  EXPECT_TRUE(Eventually([&] { return saw(SessionState::kLost) || lock->valid(); }));
  EXPECT_TRUE(lock->stop_token().stop_requested()) << "what was told to stop stays told";
}

TEST_F(SessionTest, S16_EnsureLeavesThatMuchValidity) {
  const auto session = Open(Options(seconds{400}));
  const paxos::Instant asked = paxos::net::Now();
  EXPECT_TRUE(session->Ensure(seconds{350}).ok());
  EXPECT_GE(session->valid_until(), asked + seconds{350});
  const paxos::Duration remaining = session->remaining();
  EXPECT_GE(paxos::net::Now() + remaining, asked + seconds{350});
  EXPECT_EQ(session->Ensure(seconds{1000}).code(), ErrorCode::kInvalidArgument);
}

TEST_F(SessionTest, ReadsAndRefusals) {
  const auto session = Open(Options());
  auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  const auto check = session->Read(lockservice::Check{"door", lock->token()});
  ASSERT_TRUE(check.has_value());
  EXPECT_EQ(*check, QueryReply(lockservice::TokenStanding::kValid));
  EXPECT_EQ(session->Acquire("").error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(SessionTest, S14_ATryEndsAlthoughNobodyAnswers) {
  const auto session = Open(Options());
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);
  // After this the client knows that its connection has ended, so the try is never sent.
  ASSERT_FALSE(session->Read(lockservice::GetLock{"a"}).has_value());
  const auto lock = session->Acquire("a", {.timeout = milliseconds{0}});
  ASSERT_FALSE(lock.has_value());
  EXPECT_NE(lock.error().code(), ErrorCode::kConflict) << lock.error().ToString();
  EXPECT_GT(session->remaining(), paxos::Duration{0}) << "the try ends before validity does";
  for (std::size_t i = 0; i < NodeCount(); ++i) StartNode(i);  // or closing would wait too
}

// Only the log can tell whether it was granted.
TEST_F(SessionTest, S14_ATryThatWasSentEndsWithValidityIfNobodyAnswers) {
  const auto session = Open(Options(seconds{10}));
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGSTOP);
  const auto lock = session->Acquire("a", {.timeout = milliseconds{0}});
  ASSERT_FALSE(lock.has_value());
  EXPECT_NE(lock.error().code(), ErrorCode::kConflict) << lock.error().ToString();
  EXPECT_EQ(session->remaining(), paxos::Duration{0});
  for (std::size_t i = 0; i < NodeCount(); ++i) node(i).Signal(SIGCONT);
}

TEST_F(SessionTest, WithoutAnAnswerOnlyAReadIsSafeToRetry) {
  const auto session = Open(Options());
  auto lock = session->Acquire("door");
  ASSERT_TRUE(lock.has_value());
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);
  std::jthread reads(
      [&] { EXPECT_TRUE(session->Read(lockservice::GetLock{"door"}).error().IsSafeToRetry()); });
  const paxos::Status released = lock->Release();
  EXPECT_TRUE(released.MayHaveTakenEffect());
  EXPECT_EQ(released.reason(), paxos::ErrorReason::kGoesOn);
  reads.join();
  for (std::size_t i = 0; i < NodeCount(); ++i) StartNode(i);  // or closing would wait too
}

TEST(SessionWithoutClusterTest, AChangeOfMembersThatWasNeverSentIsSafeToRetry) {
  const lockservice::MembersCall call{.endpoints = {"127.0.0.1:" + std::to_string(FreePorts(1)[0])},
                                      .patience = {}};
  const auto result = lockservice::ChangeMembers(call, paxos::RemoveMember{paxos::NodeId(1)});
  EXPECT_EQ(result.error().reason(), paxos::ErrorReason::kNoAnswer);
  EXPECT_TRUE(result.error().IsSafeToRetry());
}

TEST(SessionWithoutClusterTest, SaysThatNobodyAnswers) {
  SessionOptions options;
  options.client.endpoints = {"127.0.0.1:" + std::to_string(FreePorts(1)[0])};
  options.patience = milliseconds{300};
  const auto session = Session::Open(options);
  ASSERT_FALSE(session.has_value());
  EXPECT_EQ(session.error().code(), ErrorCode::kNotFound);
  EXPECT_TRUE(session.error().IsSafeToRetry());
  options.client.endpoints.clear();
  EXPECT_EQ(Session::Open(options).error().code(), ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace process
