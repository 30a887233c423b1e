#include "lockservice/client/denial.h"

#include <gtest/gtest.h>

namespace lockservice::client_denial_test {
namespace {

using paxos::SessionId;

TEST(DenialTest, NamesTheHolderTheLimitAndTheVersion) {
  const Busy busy{Holder{.session = SessionId(4), .token = Token(7), .note = "backup"}, 2};
  EXPECT_EQ(Explain({busy.holder, busy.waiting, Denial::kBusy, "a"}),
            "a: held by session 4 with token 7 (backup); 2 waiting");
  EXPECT_EQ(Explain({busy.holder, busy.waiting, Denial::kLimitDiffers, "a", 5}),
            "a: its holders and waiters use a limit of 5; ask with the same limit");
  EXPECT_EQ(Explain({{}, 0, Denial::kVersionDiffers, "a", 0, Version(9)}),
            "a: the value has version 9; read it again");
  EXPECT_EQ(Explain({{}, 0, Denial::kVersionDiffers, "a"}), "a: there is no such value");
}

TEST(DenialTest, S21_NamesTheWholeCycle) {
  Denied denied{{}, 0, Denial::kDeadlock, "a"};
  denied.cycle = {{SessionId(4), OwnerId(2), "a"}, {SessionId(5), OwnerId(3), "b"}};
  EXPECT_EQ(Explain(denied),
            "a: deadlock: session 4 (owner 2) waits for a behind session 5 (owner 3), which waits "
            "for b behind the first; release your locks, and try again");
}

TEST(DenialTest, ARefusalAtABoundGivesItInFigures) {
  EXPECT_NE(FailureOf(LockError::kTooManyLocks).message().find("10000 for a session"),
            std::string::npos);
  EXPECT_NE(FailureOf(LockError::kTooManyWaiters).message().find("100000 for a lock"),
            std::string::npos);
  EXPECT_EQ(FailureOf(LockError::kTooManyReentries).message(),
            "too many re-entries (at most 65535)");
  EXPECT_NE(Explain({{}, 0, Denial::kFull}).find("1000000 values with 256 MiB"), std::string::npos);
}

TEST(DenialTest, TheCodeSaysWhetherToTryAgain) {
  EXPECT_EQ(FailureOf(Denied{{}, 0, Denial::kDeadlock}).code(), paxos::ErrorCode::kConflict);
  EXPECT_EQ(FailureOf(Denied{{}, 0, Denial::kFull}).code(), paxos::ErrorCode::kOverloaded);
  EXPECT_EQ(FailureOf(Denied{{}, 0, Denial::kNotANumber}).code(),
            paxos::ErrorCode::kInvalidArgument);
}

TEST(DenialTest, X1_OnlyACallThatTheLogHasSettledIsWithoutEffect) {
  for (const CallFailure why :
       {CallFailure::kSessionLost, CallFailure::kNoSession, CallFailure::kUnreachable})
    EXPECT_TRUE(FailureOf(CallError{why}).MayHaveTakenEffect()) << Name(why);
  for (const CallFailure why : {CallFailure::kTimedOut, CallFailure::kCancelled,
                                CallFailure::kOverloaded, CallFailure::kRefused})
    EXPECT_FALSE(FailureOf(CallError{why}).MayHaveTakenEffect()) << Name(why);
  EXPECT_TRUE(FailureOf(Touched{}).MayHaveTakenEffect());
}

TEST(DenialTest, ARetryHelpsOnlyWithWhatCanPass) {
  EXPECT_TRUE(FailureOf(Busy{}).IsSafeToRetry());
  EXPECT_TRUE(FailureOf(LockError::kTooManyWaiters).IsSafeToRetry());
  EXPECT_TRUE(FailureOf(CallError{CallFailure::kUnreachable}).RetryCanHelp());
  EXPECT_FALSE(FailureOf(CallError{CallFailure::kSessionLost}).RetryCanHelp());
  EXPECT_FALSE(FailureOf(CallError{CallFailure::kCancelled}).RetryCanHelp());
  EXPECT_FALSE(FailureOf(Denied{{}, 0, Denial::kVersionDiffers}).RetryCanHelp());
  EXPECT_FALSE(FailureOf(Denied{{}, 0, Denial::kDeadlock}).RetryCanHelp());
}

TEST(DenialTest, AForbiddenSessionLeavesOpenWhatBecameOfItsCalls) {
  const Refused refused = Forbid(CloseRequest{}, "wrong token");
  for (const CallFailure why : {CallFailure::kSessionLost, CallFailure::kRefused}) {
    const paxos::Status failure = FailureOf(CallError{why, refused.why, refused.reason});
    EXPECT_EQ(failure.reason(), paxos::ErrorReason::kSessionForbidden);
    EXPECT_TRUE(failure.MayHaveTakenEffect());
  }
}

}  // namespace
}  // namespace lockservice::client_denial_test
