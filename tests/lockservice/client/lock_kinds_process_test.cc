// Every kind of lock through the blocking client.
#include <unistd.h>

#include <filesystem>
#include <shared_mutex>

#include "lockservice/client/client_io.h"
#include "lockservice/client/mutex_io.h"
#include "lockservice/client/recipes/semaphore_io.h"
#include "tests/lockservice/client/sessions_fixture.h"

namespace lockservice::client_lock_kinds_test {
namespace {

using paxos::ErrorCode;
using LockKindsTest = SessionsFixture;

TEST_F(LockKindsTest, AHoldShowsTheProcessOfItsClient) {
  const auto origin_with = [this](const std::string& program) {
    SessionOptions options = Options();
    options.identity.program = program;
    const std::unique_ptr<Session> session = *Session::Open(options);
    const Lock lock = *session->Acquire("a");
    return Describe("a").holds.at(0).origin;
  };
  // A new cluster keeps origins once it has raised its level.
  ASSERT_TRUE(process::Eventually([&] { return origin_with("backup").program == "backup"; }));
  const Origin origin = origin_with("");
  EXPECT_EQ(origin.program, std::filesystem::read_symlink("/proc/self/exe").filename().string());
  EXPECT_EQ(origin.pid, static_cast<std::uint32_t>(getpid()));
  EXPECT_FALSE(origin.host.empty());
}

TEST_F(LockKindsTest, S11_TheFirstUpgraderGetsANewTokenAndTheSecondAConflict) {
  Lock first = *ann->Acquire("a", {.mode = Mode::kShared});
  Lock second = *bob->Acquire("a", {.mode = Mode::kShared});
  EXPECT_TRUE(first.Upgrade({kNoWait}).IsDenied(Denial::kBusy));
  EXPECT_EQ(first.Upgrade({kBriefly}).error().code(), ErrorCode::kTimeout);
  std::jthread upgrader = Queued("a", [&] { EXPECT_TRUE(first.Upgrade()); });
  EXPECT_TRUE(second.Upgrade().IsDenied(Denial::kUpgradeConflict));
  EXPECT_TRUE(second.Release().ok());
  upgrader.join();
  EXPECT_GT(first.token(), second.token());
  EXPECT_FALSE(IsFree("a", Mode::kShared));
  EXPECT_TRUE(first.Release().ok());
  EXPECT_TRUE(IsFree("a"));
}

TEST_F(LockKindsTest, S11_ADowngradeLetsReadersInButNoWriter) {
  Lock lock = *ann->Acquire("a");
  const Token token = lock.token();
  std::jthread reader = Queued("a", [&] { EXPECT_TRUE(bob->Take("a", {.mode = Mode::kShared})); });
  const std::jthread writer = Queued("a", [&] { EXPECT_TRUE(bob->Take("a")); });
  EXPECT_TRUE(lock.Downgrade().ok());
  reader.join();
  EXPECT_EQ(lock.token(), token);
  EXPECT_EQ(Describe("a").waiting, 1U);
  EXPECT_EQ(lock.Downgrade().code(), ErrorCode::kInvalidArgument);
  EXPECT_TRUE(lock.Release().ok());
}

TEST_F(LockKindsTest, S11_ADowngradeWithoutAnAnswerGivesTheLockBack) {
  const auto hasty = *Session::Open(HastyOptions());
  Lock lock = *hasty->Acquire("a", {.mode = Mode::kShared});
  const std::stop_token stop = lock.stop_token();
  EXPECT_TRUE(lock.Upgrade() && lock.Downgrade().ok() && lock.Upgrade() && !stop.stop_requested());
  KillNode(0);
  EXPECT_EQ(lock.Downgrade().code(), ErrorCode::kNotFound);
  EXPECT_FALSE(lock.valid());
  EXPECT_TRUE(stop.stop_requested());
  StartNode(0);
  EXPECT_TRUE(bob->Acquire("a", {.timeout = process::kLong}));
  EXPECT_FALSE(hasty->Acquire("b")->stop_token().stop_requested());
}

TEST_F(LockKindsTest, ALockIsGivenBackHoweverManyCallsArePending) {
  SessionOptions options = Options();
  options.client.calls_max = 1;
  const auto busy = *Session::Open(options);
  Lock released = *busy->Acquire("a");
  std::optional<Lock> destroyed = *busy->Acquire("b");
  Lock in_the_way = *ann->Acquire("c");
  const std::jthread waits = Queued("c", [&] { EXPECT_TRUE(busy->Acquire("c")); });
  EXPECT_EQ(busy->Acquire("d").error().code(), ErrorCode::kOverloaded);
  EXPECT_TRUE(released.Release().ok());
  destroyed.reset();
  EXPECT_TRUE(bob->Acquire("b", {.timeout = process::kLong / 2}));
  EXPECT_TRUE(in_the_way.Release().ok());
}

TEST_F(LockKindsTest, S11_ASharedMutexHoldsUntilItsLastReaderUnlocks) {
  DistributedSharedMutex mine(*ann, "a");
  DistributedSharedMutex theirs(*bob, "a");
  std::shared_lock first(mine);
  std::shared_lock second(mine, std::try_to_lock);
  const Token token = mine.token();
  EXPECT_TRUE(std::shared_lock(theirs, process::kLong).owns_lock());
  first.unlock();
  EXPECT_FALSE(theirs.try_lock());
  EXPECT_EQ(Describe("a").holds.at(0).holder.token, token);
  second.unlock();
  const std::scoped_lock writer(theirs);
  EXPECT_FALSE(mine.try_lock_shared_until(process::Clock::now() + kBriefly));
}

TEST_F(LockKindsTest, S06_ASemaphoreNamesItsPlacesAndKeepsItsLimit) {
  Semaphore gpus(*ann, "gpus", 3);
  const Lock two = *gpus.Acquire(2);
  EXPECT_EQ(two.places(), (std::vector{0U, 1U}));
  EXPECT_TRUE(gpus.Acquire(2, {kNoWait}).IsDenied(Denial::kBusy));
  EXPECT_EQ(gpus.Acquire()->places(), std::vector{2U});
  EXPECT_EQ(gpus.Acquire(4).error().code(), ErrorCode::kInvalidArgument);
  EXPECT_TRUE(Semaphore(*bob, "gpus", 5).Acquire().IsDenied(Denial::kLimitDiffers));
}

TEST_F(LockKindsTest, S22_SeveralNamesComeAndGoTogether) {
  Lock both = *ann->Acquire("b", {.note = "move", .also = {{"c"}}});
  EXPECT_EQ(bob->Take("a", {.timeout = kNoWait, .also = {{"c"}}}).denied()->name, "c");
  EXPECT_EQ(bob->Take("b", {.timeout = kNoWait}).denied()->holder->note, "move");
  EXPECT_TRUE(both.Release().ok());
  EXPECT_TRUE(IsFree("a") && IsFree("b") && IsFree("c"));
}

TEST_F(LockKindsTest, S18_ADurableLockOutlastsItsHandleAndItsSessionUntilItIsReleased) {
  const LockOptions durable{.timeout = kNoWait, .terms = {.durable_owner = "migration"}};
  EXPECT_FALSE(ann->Acquire("a", durable)->taken_over());
  const Lock second = *ann->Acquire("a", durable);
  EXPECT_TRUE(second.taken_over());
  ann = Open();
  EXPECT_FALSE(second.valid() || IsFree("a"));
  Lock third = *ann->Acquire("a", durable);
  EXPECT_GT(third.token(), second.token());
  EXPECT_EQ(third.Downgrade().code(), ErrorCode::kInvalidArgument);
  EXPECT_TRUE(third.Release().ok());
  EXPECT_TRUE(IsFree("a"));
}

void CloseFromOutside(paxos::SessionId session, const SessionOptions& options) {
  struct Closing : ClientEvents {
    void OnCompletion(const Completion& /*completion*/) override { is_over = true; }
    bool is_over = false;
  } closing;
  paxos::net::Runtime runtime;
  ClientLoop loop(runtime, options.client, closing);
  loop.client().Adopt(paxos::net::Now(), session, options.ttl, std::nullopt);
  loop.client().Close(paxos::net::Now());
  EXPECT_TRUE(runtime.RunUntil([&] { return closing.is_over; }, process::kLong));
}

TEST_F(LockKindsTest, S19_AHolderThatOnlyRenewsStopsBelievingBeforeItsBrokenLockPassesOn) {
  SessionOptions options = Options();
  options.ttl = SessionOptions{}.ttl;
  const auto holder = *Session::Open(options);
  const Lock lock = *holder->Acquire("a");
  EXPECT_EQ(*bob->Break({"a", "it hangs"}), 1U);
  EXPECT_TRUE(bob->Acquire("a"));
  EXPECT_FALSE(lock.valid());
}

TEST_F(LockKindsTest, S19_ABrokenLockPassesOnOnlyAfterItsHolderStoppedBelieving) {
  SessionOptions options = Options();
  options.ttl = std::chrono::hours{1};
  const auto holder = *Session::Open(options);
  const Lock lock = *holder->Acquire("a");
  EXPECT_EQ(*bob->Break({"a", "it hangs"}), 1U);
  EXPECT_FALSE(IsFree("a"));
  EXPECT_TRUE(lock.valid()) << "nobody has told it yet";
  holder->Call(Touch{});
  EXPECT_FALSE(lock.valid());
  EXPECT_FALSE(IsFree("a")) << "its work may not have stopped yet";
  CloseFromOutside(holder->id(), options);
  EXPECT_TRUE(bob->Acquire("a", {.timeout = process::kLong}));
  EXPECT_EQ(bob->Break({"free", "it hangs"}).error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(LockKindsTest, S19_ALockWithoutATtlIsBrokenOnlyAtOnce) {
  const Take take{.claims = {{"a"}}, .queueing = Queueing::kTry};
  ASSERT_TRUE(ReplyAs<Leased>(ann->Call(LeaseCall{.action = OpenLease{.take = take}})));
  const auto refused = bob->Break({"a", "it hangs"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kConflict);
  EXPECT_NE(refused.error().message().find("at_once"), std::string::npos);
  EXPECT_FALSE(IsFree("a"));
  EXPECT_EQ(*bob->Break({.name = "a", .reason = "it hangs", .at_once = true}), 0U);
  EXPECT_TRUE(IsFree("a"));
}

TEST_F(LockKindsTest, S19_AMutexThatIsBrokenAtOnceLetsNoSecondThreadIn) {
  DistributedMutex mutex(*ann, "a");
  const std::scoped_lock held(mutex);
  const std::jthread second = Queued("a", [&] { EXPECT_THROW(mutex.lock(), MutexError); });
  EXPECT_EQ(*bob->Break({.name = "a", .reason = "it hangs", .at_once = true}), 0U);
}

TEST_F(LockKindsTest, S10_CallsOfOneOwnerReenter) {
  const Take take{{{"a"}}, ann->NewOwner()};
  EXPECT_EQ(ReplyAs<Taken>(ann->Call(take))->count, 1U);
  EXPECT_EQ(ReplyAs<Taken>(ann->Call(take))->count, 2U);
  EXPECT_TRUE(ReplyAs<Taken>(bob->Call(take, {kNoWait})).IsDenied(Denial::kBusy));
}

// The third server has never run.
class MissingServerTest : public SessionsFixture {
 protected:
  std::size_t NodeCount() const override { return 3; }
  std::unique_ptr<process::Process> StartServer(std::size_t node,
                                                std::vector<std::string> arguments) override {
    if (node == 2 && ann == nullptr) return Start("/bin/echo", {"ready node="});
    return Start(LOCKD_PATH, std::move(arguments));
  }
};

TEST_F(MissingServerTest, U1_AMajorityOfANewClusterGrantsAllKindsOfLocks) {
  EXPECT_TRUE(IsFree("a"));
  EXPECT_TRUE(ann->Take("b", {.mode = Mode::kShared}));
  StartNode(2);
}

}  // namespace
}  // namespace lockservice::client_lock_kinds_test
