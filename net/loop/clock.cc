#include "net/loop/clock.h"

#include <ctime>

#include "net/loop/shared_correction.h"

namespace paxos::net {
namespace {

Duration TimeOn(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
}

thread_local KernelClocks last_reading;

// In this order: see KernelClocks.
KernelClocks ReadInOrder() {
  KernelClocks clocks;
  clocks.raw = TimeOn(CLOCK_MONOTONIC_RAW);
  clocks.monotonic = TimeOn(CLOCK_MONOTONIC);
  clocks.boottime = TimeOn(CLOCK_BOOTTIME);
  return clocks;
}

// Begins with the first reading of the process.
KernelClocks Correct(const KernelClocks& clocks) {
  static SharedCorrection correction(SlowCorrection::Begin(clocks));
  return correction.Follow(clocks);
}

}  // namespace

// What a thread reads never falls, even if it stands still between two clocks, or if the correction
// falls just then. An older reading is as good as a thread that stands still afterwards.
KernelClocks ReadKernelClocks() {
  const KernelClocks clocks = Correct(ReadWithCare(ReadInOrder, last_reading));
  if (TimeOf(clocks) >= TimeOf(last_reading)) last_reading = clocks;
  return last_reading;
}

Instant detail::LastNow() { return TimeOf(last_reading); }

Instant Now() { return TimeOf(ReadKernelClocks()); }

}  // namespace paxos::net
