// DistributedMutex with the locks of the standard library.
#include <gtest/gtest.h>

#include <future>
#include <thread>
#include <vector>

#include "lockservice/client/mutex_io.h"
#include "tests/lockservice/server/own_server.h"

namespace lockservice::client_mutex_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

class MutexTest : public ::testing::Test {
 protected:
  std::unique_ptr<Session> Open() {
    return std::move(
        *Session::Open({.client = {.endpoints = {server_.endpoint()}}, .ttl = hours{1}}));
  }
  LockView View() { return std::get<LockView>(*one_->Read(GetLock{"a"})); }

  // Whether `wait` joins the queue, and ends with the mutex once its holder lets go.
  template <class Wait>
  bool WaitsItsTurn(Wait wait) {
    mine_.lock();
    std::future<bool> got = std::async(std::launch::async, wait);
    while (View().waiting == 0 && got.wait_for(hours{0}) != std::future_status::ready) {
    }
    mine_.unlock();
    const bool is_held = got.get();
    theirs_.unlock();
    return is_held;
  }

  OwnServer server_;
  std::unique_ptr<Session> one_ = Open();
  std::unique_ptr<Session> other_ = Open();
  DistributedMutex mine_{*one_, "a", "my reason"};
  DistributedMutex theirs_{*other_, "a"};
};

TEST_F(MutexTest, ExcludesOthersUntilTheEndOfTheScope) {
  {
    const std::scoped_lock held(mine_);
    EXPECT_FALSE(theirs_.try_lock());
    EXPECT_FALSE(mine_.try_lock());
    EXPECT_TRUE(mine_.valid());
    EXPECT_FALSE(mine_.stop_token().stop_requested());
    EXPECT_EQ(View().holder->token, mine_.token());
    EXPECT_EQ(View().holder->note, "my reason");
  }
  EXPECT_FALSE(mine_.valid());
  EXPECT_TRUE(mine_.stop_token().stop_requested());
  EXPECT_EQ(mine_.token(), Token{});
  EXPECT_TRUE(theirs_.try_lock());
}

TEST_F(MutexTest, ThreadsThatShareItTakeTurnsWithGrowingTokens) {
  std::vector<Token> tokens;
  const auto work = [&] {
    for (int i = 0; i < 25; ++i) {
      const std::scoped_lock held(mine_);
      tokens.push_back(mine_.token());
    }
  };
  std::vector<std::jthread> threads(4);
  for (std::jthread& thread : threads) thread = std::jthread(work);
  threads.clear();
  EXPECT_EQ(tokens.size(), 100U);
  EXPECT_EQ(std::adjacent_find(tokens.begin(), tokens.end(), std::greater_equal{}), tokens.end());
}

TEST_F(MutexTest, ScopedLocksInOppositeOrdersDoNotDeadlock) {
  DistributedMutex my_second(*one_, "b");
  DistributedMutex their_second(*other_, "b");
  const auto work = [](DistributedMutex* first, DistributedMutex* second) {
    for (int i = 0; i < 20; ++i) {
      const std::scoped_lock both(*first, *second);
      EXPECT_TRUE(first->valid() && second->valid());
    }
  };
  const std::jthread they(work, &their_second, &theirs_);
  work(&mine_, &my_second);
}

TEST_F(MutexTest, ATimedTryGivesUpAndLeavesTheQueue) {
  const std::scoped_lock held(mine_);
  EXPECT_FALSE(std::unique_lock(theirs_, milliseconds{20}).owns_lock());
  EXPECT_FALSE(std::unique_lock(theirs_, steady_clock::now() + milliseconds{20}).owns_lock());
  EXPECT_EQ(View().waiting, 0U);
}

TEST_F(MutexTest, ATimeThatIsOverStillTriesOnce) {
  EXPECT_TRUE(std::unique_lock(mine_, hours::min()).owns_lock());
  EXPECT_TRUE(std::unique_lock(mine_, steady_clock::time_point::min()).owns_lock());
}

TEST_F(MutexTest, TheLongestTimesWait) {
  EXPECT_TRUE(WaitsItsTurn([&] { return theirs_.try_lock_for(hours::max()); }));
  EXPECT_TRUE(
      WaitsItsTurn([&] { return theirs_.try_lock_until(steady_clock::time_point::max()); }));
}

TEST_F(MutexTest, ARefusalThrows) {
  DistributedMutex nameless(*one_, "");
  EXPECT_THROW(nameless.lock(), MutexError);
  EXPECT_THROW(static_cast<void>(nameless.try_lock()), MutexError);
}

TEST(MutexLossTest, ItsHolderIsToldAndMayStillUnlock) {
  std::optional<OwnServer> server(std::in_place);
  const auto session = Session::Open({.client = {.endpoints = {server->endpoint()}},
                                      .ttl = milliseconds{2000},
                                      .patience = milliseconds{3000}});
  ASSERT_TRUE(session.has_value());
  DistributedMutex mutex(**session, "a");
  const std::scoped_lock held(mutex);
  std::promise<void> told;
  const std::stop_callback tell(mutex.stop_token(), [&] { told.set_value(); });
  server.reset();
  told.get_future().wait();
  EXPECT_FALSE(mutex.valid());
}

}  // namespace
}  // namespace lockservice::client_mutex_test
