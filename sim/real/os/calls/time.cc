// Clocks, sleeps and timers.
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <ctime>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {
namespace {

// No run is so long, and no machine has been up for so long.
constexpr Duration kForEver = std::chrono::hours{24 * 365 * 10};
constexpr std::int64_t kNanosPerSecond = 1'000'000'000;

Duration MonotonicTime() {
  return CallingMachine().clock.Read(kernel().scheduler.now()).time_since_epoch();
}

Duration ReadClock(clockid_t clock) {
  kernel().scheduler.Spend();
  if (clock < 0) return {};  // the CPU time of a thread: computing takes none
  const bool is_of_the_day = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return MonotonicTime() + (is_of_the_day ? CallingMachine().epoch : Duration{});
}

}  // namespace

void LinkTimeCalls() {}

Duration DurationOf(const timespec& span) {
  if (span.tv_sec >= Duration::max().count() / kNanosPerSecond) return Duration::max();
  return Duration{span.tv_sec * kNanosPerSecond + span.tv_nsec};
}

Time After(Duration span) {
  if (span >= kForEver) return kEndOfTime;
  const Time now = kernel().scheduler.now();
  if (span <= Duration{}) return now;
  return std::max(now, CallingMachine().clock.WhenShows(Instant{MonotonicTime() + span}));
}

Time AfterMilliseconds(int span) {
  return span < 0 ? kEndOfTime : After(std::chrono::milliseconds{span});
}

Time WhenShows(const timespec& time) {
  const Duration shown = DurationOf(time);
  return After(shown - MonotonicTime() - (shown > kForEver ? CallingMachine().epoch : Duration{}));
}

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  PAXOS_UNLESS_SIMULATED(clock_gettime, clock, time);
  const std::int64_t nanos = ReadClock(clock).count();
  *time = {.tv_sec = nanos / kNanosPerSecond, .tv_nsec = nanos % kNanosPerSecond};
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  PAXOS_UNLESS_SIMULATED(gettimeofday, time, zone);
  const std::int64_t micros = ReadClock(CLOCK_REALTIME).count() / 1000;
  *time = {.tv_sec = micros / 1'000'000, .tv_usec = micros % 1'000'000};
  return 0;
}

time_t time(time_t* also) noexcept {
  PAXOS_UNLESS_SIMULATED(time, also);
  const time_t now = ReadClock(CLOCK_REALTIME).count() / kNanosPerSecond;
  if (also != nullptr) *also = now;
  return now;
}

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  PAXOS_UNLESS_SIMULATED(clock_nanosleep, clock, flags, time, left);
  kernel().scheduler.Spend();
  kernel().scheduler.SleepUntil((flags & TIMER_ABSTIME) != 0 ? WhenShows(*time)
                                                             : After(DurationOf(*time)));
  return 0;
}

int nanosleep(const timespec* span, timespec* left) {
  return WithErrno(-clock_nanosleep(CLOCK_REALTIME, 0, span, left));
}

int usleep(useconds_t micros) {
  const timespec span{.tv_sec = micros / 1'000'000, .tv_nsec = micros % 1'000'000 * 1000L};
  return nanosleep(&span, nullptr);
}

unsigned sleep(unsigned seconds) {
  timespec span{.tv_sec = seconds, .tv_nsec = 0};
  return nanosleep(&span, &span) == 0 ? 0 : static_cast<unsigned>(span.tv_sec);
}

int timerfd_create(int clock, int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(timerfd_create, clock, flags);
  return WithErrno(NewDescriptor(std::make_shared<Timer>(), flags));
}

int timerfd_settime(int fd, int flags, const itimerspec* time, itimerspec* before) noexcept {
  PAXOS_UNLESS_SIMULATED(timerfd_settime, fd, flags, time, before);
  auto* const timer = DescriptionOf<Timer>(fd);
  if (timer == nullptr) return WithErrno(-EBADF);
  const Duration value = DurationOf(time->it_value);
  const Time when = (flags & TFD_TIMER_ABSTIME) != 0 ? WhenShows(time->it_value) : After(value);
  timer->Set(value == Duration{} ? kEndOfTime : when, DurationOf(time->it_interval));
  if (before != nullptr) *before = {};
  return 0;
}

}  // extern "C"
}  // namespace paxos::sim::os
