#include "net/loop/shared_reactor.h"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <deque>
#include <future>
#include <thread>

#include "net/runtime.h"

namespace paxos::net::detail::shared_reactor_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using ThreadId = std::thread::id;

// With long patience, a busy test machine cannot bring in the standby.
class SharedReactorTest : public testing::Test {
 protected:
  ~SharedReactorTest() override {
    Release();
    for (Runtime& each : tenants_) each.Finish();
    tenants_.clear();
    reactors_.clear();
    pool_.join();
  }

  Pool CountingPool() {
    return [this](std::function<void()> work) {
      ++handed_over_;
      boost::asio::post(pool_, std::move(work));
    };
  }
  SharedReactor& AddReactor(Duration patience) {
    return reactors_.emplace_back(CountingPool(), patience);
  }
  Runtime& AddTenant(SharedReactor& reactor) {
    Runtime& runtime = tenants_.emplace_back(reactor.io());
    runtime.tenant()->SetErrandPool(CountingPool());
    runtime.Start();
    return runtime;
  }

  static ThreadId ThreadOfTurn(Runtime& runtime) {
    std::promise<ThreadId> thread;
    runtime.Post([&thread] { thread.set_value(std::this_thread::get_id()); });
    return thread.get_future().get();
  }
  static ThreadId ThreadOfErrand(Runtime& runtime) {
    ThreadId thread;
    std::promise<void> over;
    runtime.Post([&] {
      runtime.RunErrandThen([&thread] { thread = std::this_thread::get_id(); },
                            [&over] { over.set_value(); });
    });
    over.get_future().get();
    return thread;
  }

  // Blocks until Release.
  std::function<void()> Hang(std::promise<void>& begun) {
    return [&begun, released = released_] {
      begun.set_value();
      released.wait();
    };
  }
  void Release() {
    if (!std::exchange(is_released_, true)) release_.set_value();
  }

  std::atomic<int> handed_over_ = 0;

 private:
  std::promise<void> release_;
  std::shared_future<void> released_ = release_.get_future().share();
  bool is_released_ = false;
  boost::asio::thread_pool pool_{4};
  std::deque<SharedReactor> reactors_;
  std::deque<Runtime> tenants_;
};

TEST_F(SharedReactorTest, QuickTenantsHaveTheirTurnsAndErrandsOnOneThread) {
  SharedReactor& reactor = AddReactor(hours{1});
  Runtime& one = AddTenant(reactor);
  Runtime& other = AddTenant(reactor);
  const ThreadId thread = ThreadOfErrand(one);
  EXPECT_EQ(ThreadOfErrand(other), thread);
  EXPECT_NE(ThreadOfErrand(AddTenant(AddReactor(hours{1}))), thread);
}

TEST_F(SharedReactorTest, WhatATurnAsksForGoesAheadOfOthersButNotForEver) {
  SharedReactor& reactor = AddReactor(hours{1});
  Runtime& gate = AddTenant(reactor);
  Runtime& eager = AddTenant(reactor);
  Runtime& other = AddTenant(reactor);
  ThreadOfTurn(eager);
  ThreadOfTurn(other);
  std::promise<void> begun;
  gate.Post(Hang(begun));
  begun.get_future().wait();

  int errands = 0;
  bool has_other_run = false;
  std::promise<void> over;
  const std::function<void()> again = [&] {
    has_other_run ? over.set_value() : eager.RunErrandThen([&errands] { ++errands; }, again);
  };
  int errands_before_other = 0;
  eager.Post(again);
  other.Post([&] {
    errands_before_other = errands;
    has_other_run = true;
  });
  Release();
  over.get_future().wait();
  eager.Finish();
  EXPECT_GE(errands_before_other, 2);
  EXPECT_LE(errands_before_other, 8);
}

TEST_F(SharedReactorTest, ARuntimeOnAnotherContextIsNoTenant) {
  Runtime own;
  EXPECT_EQ(own.tenant(), nullptr);
  EXPECT_EQ(Runtime(own.io()).tenant(), nullptr);
}

TEST_F(SharedReactorTest, TurnsAndErrandsThatHangStopNoOtherTenant) {
  SharedReactor& reactor = AddReactor(milliseconds{1});
  Runtime& with_errand = AddTenant(reactor);
  std::array<std::promise<void>, 3> begun;
  with_errand.Post([&] { with_errand.RunErrand(Hang(begun[0])); });
  AddTenant(reactor).Post(Hang(begun[1]));
  AddTenant(reactor).Post(Hang(begun[2]));
  for (std::promise<void>& each : begun) each.get_future().get();
  EXPECT_NE(ThreadOfErrand(AddTenant(reactor)), ThreadId());
  EXPECT_NE(ThreadOfTurn(with_errand), ThreadId());
  EXPECT_GT(handed_over_, 0);
}

// Its wake-ups are put off until the end of a pass that does not come.
TEST_F(SharedReactorTest, ATurnThatIsHeldUpStillWakesOtherThreads) {
  SharedReactor& reactor = AddReactor(milliseconds{1});
  Runtime& neighbour = AddTenant(reactor);
  Runtime& stranger = AddTenant(AddReactor(hours{1}));
  std::promise<void> done;
  AddTenant(reactor).Post([&] {
    for (int i = 0; i < 20; ++i)
      for (Runtime* other : {&stranger, &neighbour}) ThreadOfTurn(*other);
    done.set_value();
  });
  EXPECT_EQ(done.get_future().wait_for(std::chrono::minutes{1}), std::future_status::ready);
}

TEST_F(SharedReactorTest, ATenantWithSlowErrandsHasThemInThePoolUntilTheyAreQuickAgain) {
  SharedReactor& reactor = AddReactor(hours{1});
  Runtime& slow = AddTenant(reactor);
  const ThreadId own = ThreadOfErrand(AddTenant(reactor));
  std::promise<void> over;
  slow.Post([&] {
    slow.RunErrand([] { std::this_thread::sleep_for(milliseconds{70}); });
    slow.tenant()->AfterErrands([&over] { over.set_value(); });
  });
  over.get_future().get();
  int in_pool = 0;
  while (ThreadOfErrand(slow) != own) ++in_pool;
  EXPECT_GE(in_pool, 10);
}

TEST_F(SharedReactorTest, ManyTenantsThatAreEachALittleSlowShareThePool) {
  SharedReactor& reactor = AddReactor(hours{1});
  std::array<std::promise<void>, 8> over;
  for (std::promise<void>& each : over) {
    AddTenant(reactor).Post([&each] {
      std::this_thread::sleep_for(milliseconds{20});
      each.set_value();
    });
    each.get_future().get();
  }
  EXPECT_GT(handed_over_, 0);
}

TEST_F(SharedReactorTest, WhatFollowsTheErrandsWaitsForOneThatHangs) {
  Runtime& runtime = AddTenant(AddReactor(milliseconds{1}));
  std::promise<void> begun;
  runtime.Post([&] { runtime.RunErrand(Hang(begun)); });
  begun.get_future().get();
  std::promise<void> told;
  const std::future<void> is_told = told.get_future();
  runtime.tenant()->AfterErrands([&told] { told.set_value(); });
  EXPECT_EQ(is_told.wait_for(Duration{}), std::future_status::timeout);
  Release();
  is_told.wait();
}

TEST(SlownessTest, OneShortDelayIsForgivenAndALongOneIsPaidBackByQuickWork) {
  Slowness slowness;
  slowness.OnWork(milliseconds{40});
  EXPECT_FALSE(slowness.is_slow());
  slowness.OnWork(hours{1});
  int pieces = 0;
  for (; slowness.is_slow(); ++pieces) slowness.OnWork(Duration{});
  EXPECT_EQ(pieces, 950);
}

TEST(SlownessTest, WorkThatAlwaysTakesAFewMillisecondsIsSlow) {
  Slowness slowness;
  for (int i = 0; i < 30; ++i) slowness.OnWork(milliseconds{3});
  EXPECT_TRUE(slowness.is_slow());
}

}  // namespace
}  // namespace paxos::net::detail::shared_reactor_test
