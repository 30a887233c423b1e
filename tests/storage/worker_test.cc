#include "storage/worker.h"

#include <gtest/gtest.h>

#include <ctime>
#include <future>
#include <numeric>
#include <string>

namespace paxos::storage::worker_test {
namespace {

void AwaitEarlierWork(Worker& worker) {
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> is_done = done->get_future();
  worker.Do([done] { done->set_value(); });
  is_done.wait();
}

// Holds the worker's thread until the result is set.
std::promise<void> Block(Worker& worker) {
  std::promise<void> release;
  worker.Do([gate = release.get_future().share()] { gate.wait(); });
  return release;
}

TEST(PooledWorkerTest, KeepsItsOrderOnManyThreads) {
  detail::ThreadPool pool(4);
  Worker worker(&pool);
  std::vector<int> wanted(1000);
  std::iota(wanted.begin(), wanted.end(), 0);
  std::vector<int> done;
  for (const int each : wanted) worker.Do([&done, each] { done.push_back(each); });
  AwaitEarlierWork(worker);
  EXPECT_EQ(done, wanted);
}

TEST(PooledWorkerTest, TakesTurnsWithOthersAndDropsWhatWaitsAtItsEnd) {
  detail::ThreadPool pool(1);
  Worker first(&pool);
  Worker second(&pool);
  std::promise<void> release = Block(second);
  std::string done;
  Worker(&pool).Do([&] { done += "dropped"; });
  for (int i = 0; i < 2; ++i) first.Do([&] { done += '1'; });
  for (int i = 0; i < 2; ++i) second.Do([&] { done += '2'; });
  release.set_value();
  AwaitEarlierWork(second);
  EXPECT_EQ(done, "1212");
}

TEST(PooledWorkerTest, ItsLastAlarmRingsWhileAnotherWorkerHangs) {
  std::promise<int> rung;
  detail::ThreadPool pool(2);
  Worker hung(&pool);
  Worker other(&pool);
  other.DoAfter(std::chrono::hours{1}, [&] { rung.set_value(1); });
  const std::promise<void> release = Block(hung);
  other.DoAfter(std::chrono::milliseconds{1}, [&] { rung.set_value(2); });
  EXPECT_EQ(rung.get_future().get(), 2);
}

void ComputeFor(std::chrono::nanoseconds cpu_time) {
  for (timespec used{}; used.tv_sec == 0 && used.tv_nsec < cpu_time.count();)
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
}

TEST(PooledWorkerTest, APoolGrowsForWorkThatBlocksAndOnlyUpToTheCoresForWorkThatComputes) {
  for (const std::size_t cores : {1U, 2U}) {
    std::promise<void> computed;
    std::promise<void> passed;
    detail::ThreadPool pool(1);
    Worker slow(&pool);
    Worker quick(&pool);
    std::promise<void> release;
    slow.Do([&computed, gate = release.get_future().share()] {
      ComputeFor(std::chrono::milliseconds{100});
      computed.set_value();
      gate.wait();
    });
    quick.Do([&] { passed.set_value(); });
    computed.get_future().wait();
    const std::future<void> has_passed = passed.get_future();
    const auto comes = [&] {
      return has_passed.wait_for(std::chrono::milliseconds{100}) == std::future_status::ready;
    };
    pool.MakeUpForLongWork(cores);
    if (cores == 1) {
      EXPECT_FALSE(comes());
      while (!comes()) pool.MakeUpForLongWork(cores);
    }
    has_passed.wait();
  }
}

}  // namespace
}  // namespace paxos::storage::worker_test
