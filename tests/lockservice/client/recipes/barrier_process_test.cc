// Barriers and latches.
#include <map>
#include <mutex>

#include "lockservice/client/recipes/barrier_io.h"
#include "lockservice/client/recipes/latch_io.h"
#include "lockservice/client/recipes/value_io.h"
#include "lockservice/client/recipes/watch_io.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::client_barrier_test {
namespace {

using paxos::ErrorCode;
using ClientBarrierTest = SessionsFixture;

bool AwaitParties(Session& session, std::size_t count) {
  return process::Eventually([&] { return ReadAllValues(session, "b/")->size() == count; });
}

TEST_F(ClientBarrierTest, S29_EachRoundHasExactlyItsPartiesWhileOthersTimeOut) {
  std::mutex mutex;
  std::map<Version, int> rounds;
  InParallel(7, [&](int i) {
    for (Barrier barrier(i % 2 == 0 ? *ann : *bob, "b", 3);;) {
      const auto round = barrier.Wait({std::chrono::milliseconds{i * i}});
      ASSERT_TRUE(round || round.error().code() == ErrorCode::kTimeout);
      const std::scoped_lock held(mutex);
      if (round) ++rounds[*round];
      if (rounds.size() >= 20) return;
    }
  });
  for (const auto& [round, parties] : rounds) EXPECT_EQ(parties, 3);
  EXPECT_TRUE(AwaitParties(*ann, 0));
}

TEST_F(ClientBarrierTest, S07_APartyThatDiedOrTimedOutDoesNotCount) {
  DieIn([](Session& session) {
    const std::jthread party([&] { static_cast<void>(Barrier(session, "b", 2).Wait()); });
    if (AwaitParties(session, 1)) raise(SIGKILL);
  });
  EXPECT_TRUE(AwaitParties(*ann, 0));
  Barrier barrier(*ann, "b", 2);
  EXPECT_EQ(barrier.Wait({kBriefly}).error().code(), ErrorCode::kTimeout);
  EXPECT_EQ(barrier.Wait({kNoWait}).error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(barrier.Wait({kNoWait}).error().IsSafeToRetry());
  InParallel(2, [&](int) { EXPECT_TRUE(barrier.Wait()); });
}

// With room for one call, no delete gets past the arrival while that has no answer.
TEST_F(ClientBarrierTest, S29_AnArrivalThatLandsAfterItsPartyGaveUpIsRemoved) {
  SessionOptions options = HastyOptions();
  options.client.calls_max = 1;
  const auto hasty = *Session::Open(options);
  // The write also waits until the new cluster takes writes.
  Watch watch(*ann, {"b/", true, EndOf(*Value(*ann, "other").Set("1"))});
  node(0).Signal(SIGSTOP);
  EXPECT_EQ(Barrier(*hasty, "b", 2).Wait().error().code(), ErrorCode::kNotFound);
  node(0).Signal(SIGCONT);
  EXPECT_EQ(watch.Next({process::kLong})->events.at(0).change, Change::kPut);
  EXPECT_TRUE(AwaitParties(*ann, 0));
}

TEST_F(ClientBarrierTest, S29_ALateDeleteOfOneRoundCannotRemoveThePartyOfTheNext) {
  DoubleBarrier alone(*ann, "b", 1);
  EXPECT_TRUE(alone.Enter());
  const std::string first = ReadAllValues(*ann, "b/")->at(0).name;
  EXPECT_TRUE(alone.Leave().ok() && alone.Enter());
  EXPECT_TRUE(Value(*ann, first).Delete());
  EXPECT_EQ(ReadAllValues(*ann, "b/")->size(), 1U);
}

TEST_F(ClientBarrierTest, S25_AWrongNumberOfPartiesIsRefused) {
  const std::jthread waits([&](const std::stop_token& stop) {
    EXPECT_EQ(Barrier(*ann, "b", 3).Wait({.cancel = stop}).error().code(), ErrorCode::kConflict);
  });
  EXPECT_TRUE(AwaitParties(*ann, 1));
  for (const std::uint32_t parties : {0U, 2U, kPartiesMax + 1})
    EXPECT_EQ(Barrier(*bob, "b", parties).Wait().error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(ClientBarrierTest, S13_ADoubleBarrierIsLeftTogetherThoughTheNextRoundHasBegun) {
  DoubleBarrier slow(*ann, "b", 2);
  DoubleBarrier fast(*bob, "b", 2);
  InParallel(2, [&](int i) { EXPECT_TRUE((i == 0 ? slow : fast).Enter()); });
  const paxos::Status early = slow.Leave({kBriefly});
  EXPECT_EQ(early.code(), ErrorCode::kTimeout);
  EXPECT_TRUE(early.MayHaveTakenEffect()) << "it has left";
  EXPECT_TRUE(fast.Leave().ok());
  const std::jthread again([&] { EXPECT_TRUE(fast.Enter() && fast.Leave().ok()); });
  EXPECT_TRUE(AwaitParties(*ann, 1));
  EXPECT_TRUE(slow.Leave().ok());
  EXPECT_TRUE(slow.Enter() && AwaitParties(*ann, 1) && slow.Leave().ok());
}

TEST_F(ClientBarrierTest, S13_ALatchOpensAtZeroAndStaysOpenUntilItIsReset) {
  Latch latch(*ann, "l", 3);
  std::jthread waits([&] { EXPECT_TRUE(latch.Wait().ok()); });
  EXPECT_EQ(*Latch(*Open(), "l", 3).CountDown(), 2U);
  EXPECT_EQ(latch.Wait({kBriefly}).code(), ErrorCode::kTimeout);
  EXPECT_EQ(*latch.Remaining(), 2U);
  EXPECT_EQ(*latch.CountDown(2), 0U);
  waits.join();
  EXPECT_TRUE(latch.Wait({kNoWait}).ok());
  EXPECT_TRUE(latch.Reset().ok());
  EXPECT_EQ(*latch.Remaining(), 3U);
}

}  // namespace
}  // namespace lockservice::client_barrier_test
