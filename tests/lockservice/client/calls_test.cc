// For programs that keep calls without a Client.
#include "lockservice/client/calls.h"

#include <gtest/gtest.h>

namespace lockservice::client_calls_test {
namespace {

using paxos::SessionId;

TEST(CallTest, KnowsWhichLockItAsksFor) {
  const Call acquire{CallRequest{SessionId(5), 7, 1, Acquire{"door"}}};
  ASSERT_NE(acquire.acquire(), nullptr);
  EXPECT_EQ(acquire.acquire()->name, "door");
  EXPECT_EQ(acquire.release(), nullptr);
  EXPECT_EQ(acquire.seq(), 7U);

  const Call release{CallRequest{SessionId(5), 8, 1, Release{"gate"}}};
  ASSERT_NE(release.release(), nullptr);
  EXPECT_EQ(release.release()->name, "gate");
  EXPECT_EQ(release.acquire(), nullptr);

  const Call cancel{CancelRequest{SessionId(5), 9}};
  EXPECT_EQ(cancel.seq(), 9U);
  EXPECT_EQ(Call{StatusRequest{}}.seq(), 0U);
}

TEST(CallTest, IsKeptInATableByItsStage) {
  CallTable calls;
  const CallId id = calls.NextId();
  calls.Add(id, Call{ReadRequest{GetTotals{}}});
  EXPECT_EQ(calls.FirstHeld(), id);
  calls.SetStage(id, CallStage::kReady);
  EXPECT_EQ(calls.FirstHeld(), std::nullopt);
  EXPECT_EQ(calls.FirstReady(), id);
}

}  // namespace
}  // namespace lockservice::client_calls_test
