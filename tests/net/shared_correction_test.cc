#include "net/loop/shared_correction.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace paxos::net::shared_correction_test {
namespace {

using std::chrono::milliseconds;

// A daemon that runs its clocks 5 % fast: they are followed by exactly a thousandth.
KernelClocks AfterSteps(std::int64_t steps) {
  const Duration raw = steps * milliseconds{1};
  return {raw, raw + raw / 20, raw + raw / 20};
}

// Each reading changes the state. A state of which one half was old would be wrong for good.
TEST(SharedCorrectionTest, ThreadsThatReadAtOnceFollowAsOneWould) {
  constexpr std::int64_t kThreads = 4;
  constexpr std::int64_t kSteps = 200'000;
  SharedCorrection correction(SlowCorrection::Begin(AfterSteps(0)));
  std::atomic<std::int64_t> steps = 0;
  std::atomic<int> wrong = 0;
  std::vector<std::jthread> threads;
  for (std::int64_t i = 0; i < kThreads; ++i) {
    threads.emplace_back([&] {
      for (std::int64_t step = ++steps; step < kSteps; step = ++steps) {
        const Duration followed = correction.Follow(AfterSteps(step)).correction;
        const bool is_early = followed < AfterSteps(step).raw / 1000;
        const bool is_late = followed > AfterSteps(steps).raw / 1000;
        if (is_early || is_late) ++wrong;
      }
    });
  }
  threads.clear();
  EXPECT_EQ(wrong, 0);
  const KernelClocks end = AfterSteps(kSteps + kThreads);
  EXPECT_EQ(correction.Follow(end).correction, end.raw / 1000);
}

}  // namespace
}  // namespace paxos::net::shared_correction_test
