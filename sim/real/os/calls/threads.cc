// Threads, and all that they wait for each other with. A lock is the real one, which is only ever
// tried: a thread that finds it taken blocks in the scheduler.
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdarg>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {
namespace {

// `try_to_lock` gives 0, EBUSY or another error.
template <class Try>
int Lock(const void* lock, Time until, Try try_to_lock) {
  Scheduler& scheduler = kernel().scheduler;
  scheduler.MayYield();
  for (Process& process = CallingProcess();;) {
    const int result = try_to_lock();
    if (result != EBUSY) return result;
    ++process.mutex_waiters;
    const bool is_woken = scheduler.Block(until, lock);
    --process.mutex_waiters;
    if (!is_woken) return ETIMEDOUT;
  }
}

void OnUnlocked(const void* lock) {
  const Process& process = CallingProcess();
  if (process.mutex_waiters > 0) kernel().scheduler.Wake(process, lock, INT_MAX);
}

int LockMutex(pthread_mutex_t* mutex, Time until) {
  return Lock(mutex, until, [mutex] { return pthread_mutex_trylock(mutex); });
}

int WaitForCondition(pthread_cond_t* condition, pthread_mutex_t* mutex, Time until) {
  pthread_mutex_unlock(mutex);
  OnUnlocked(mutex);
  const bool is_woken = kernel().scheduler.Block(until, condition);
  LockMutex(mutex, kEndOfTime);
  return is_woken ? 0 : ETIMEDOUT;
}

int WaitForSemaphore(sem_t* semaphore, Time until) {
  return WithErrno(
      -Lock(semaphore, until, [=] { return sem_trywait(semaphore) == 0 ? 0 : EBUSY; }));
}

long Futex(const int* word, int operation, int value, const timespec* time) {
  Scheduler& scheduler = kernel().scheduler;
  const int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET)
    return scheduler.Wake(CallingProcess(), word, value);
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return -ENOSYS;
  if (*word != value) return -EAGAIN;
  Time until = kEndOfTime;
  if (time != nullptr) until = command == FUTEX_WAIT ? After(DurationOf(*time)) : WhenShows(*time);
  return scheduler.Block(until, word) ? 0 : -ETIMEDOUT;
}

// The C library's values for a pthread_once_t.
constexpr int kOnceRuns = 1;
constexpr int kOnceHasRun = 2;

void EndOnce(pthread_once_t* once, int state) {
  const InKernel in_kernel;
  *once = state;
  OnUnlocked(once);
}

}  // namespace

void LinkThreadCalls() {}

extern "C" {

int pthread_create(pthread_t* id, const pthread_attr_t* attributes, void* (*run)(void*),
                   void* argument) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_create, id, attributes, run, argument);
  const Thread* const thread = kernel().processes.StartThread(CallingProcess(), run, argument);
  if (thread == nullptr) return EAGAIN;
  *id = thread->id;
  return 0;
}

int pthread_join(pthread_t id, void** result) {
  PAXOS_UNLESS_SIMULATED(pthread_join, id, result);
  Process& process = CallingProcess();
  if (id == pthread_self()) return EDEADLK;
  for (auto at = process.threads.end();
       (at = std::ranges::find(process.threads, id, &Thread::id)) != process.threads.end();)
    kernel().scheduler.Block(kEndOfTime, *at);
  const auto ended = std::ranges::find(process.unjoined, id, &Thread::id);
  if (ended == process.unjoined.end()) return ESRCH;
  if (result != nullptr) *result = (*ended)->result;
  process.unjoined.erase(ended);
  return 0;
}

int pthread_once(pthread_once_t* once, void (*run)()) {
  if (!IsSimulated()) return PAXOS_REAL(pthread_once)(once, run);
  if (*once == kOnceHasRun) return 0;
  {
    const InKernel in_kernel;
    Lock(once, kEndOfTime, [once] { return *once == kOnceRuns ? EBUSY : 0; });
  }
  if (*once == kOnceHasRun) return 0;
  *once = kOnceRuns;
  try {
    run();
  } catch (...) {
    EndOnce(once, PTHREAD_ONCE_INIT);
    throw;
  }
  EndOnce(once, kOnceHasRun);
  return 0;
}

int sched_yield() noexcept {
  PAXOS_UNLESS_SIMULATED(sched_yield);
  kernel().scheduler.SleepUntil(After(std::chrono::microseconds{1}));
  return 0;
}

int get_nprocs() noexcept {
  PAXOS_UNLESS_SIMULATED(get_nprocs);
  return 4;
}

// ---- locks --------------------------------------------------------------------------------------

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_mutex_lock, mutex);
  return LockMutex(mutex, kEndOfTime);
}

int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* until) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_mutex_timedlock, mutex, until);
  return LockMutex(mutex, WhenShows(*until));
}

int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock,
                            const timespec* until) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_mutex_clocklock, mutex, clock, until);
  return LockMutex(mutex, WhenShows(*until));
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  if (IsSimulated()) {
    const InKernel in_kernel;
    OnUnlocked(mutex);
  }
  return PAXOS_REAL(pthread_mutex_unlock)(mutex);
}

int pthread_rwlock_rdlock(pthread_rwlock_t* lock) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_rwlock_rdlock, lock);
  return Lock(lock, kEndOfTime, [lock] { return pthread_rwlock_tryrdlock(lock); });
}

int pthread_rwlock_wrlock(pthread_rwlock_t* lock) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_rwlock_wrlock, lock);
  return Lock(lock, kEndOfTime, [lock] { return pthread_rwlock_trywrlock(lock); });
}

int pthread_rwlock_unlock(pthread_rwlock_t* lock) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_rwlock_unlock, lock);
  OnUnlocked(lock);
  return pthread_rwlock_unlock(lock);
}

int pthread_spin_lock(pthread_spinlock_t* lock) noexcept {
  if (!IsSimulated()) return PAXOS_REAL(pthread_spin_lock)(lock);
  while (pthread_spin_trylock(lock) != 0) sched_yield();
  return 0;
}

// ---- conditions and semaphores ------------------------------------------------------------------

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  PAXOS_UNLESS_SIMULATED(pthread_cond_wait, condition, mutex);
  return WaitForCondition(condition, mutex, kEndOfTime);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* until) {
  PAXOS_UNLESS_SIMULATED(pthread_cond_timedwait, condition, mutex, until);
  return WaitForCondition(condition, mutex, WhenShows(*until));
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* until) {
  PAXOS_UNLESS_SIMULATED(pthread_cond_clockwait, condition, mutex, clock, until);
  return WaitForCondition(condition, mutex, WhenShows(*until));
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_cond_signal, condition);
  kernel().scheduler.Wake(CallingProcess(), condition, 1);
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  PAXOS_UNLESS_SIMULATED(pthread_cond_broadcast, condition);
  kernel().scheduler.Wake(CallingProcess(), condition, INT_MAX);
  return 0;
}

int sem_wait(sem_t* semaphore) {
  PAXOS_UNLESS_SIMULATED(sem_wait, semaphore);
  return WaitForSemaphore(semaphore, kEndOfTime);
}

int sem_timedwait(sem_t* semaphore, const timespec* until) {
  PAXOS_UNLESS_SIMULATED(sem_timedwait, semaphore, until);
  return WaitForSemaphore(semaphore, WhenShows(*until));
}

int sem_post(sem_t* semaphore) noexcept {
  PAXOS_UNLESS_SIMULATED(sem_post, semaphore);
  OnUnlocked(semaphore);
  return sem_post(semaphore);
}

// The standard library waits with it for futures, atomics and statics.
long syscall(long number, ...) noexcept {
  std::array<long, 6> a{};
  va_list arguments;
  va_start(arguments, number);
  for (long& each : a) each = va_arg(arguments, long);
  va_end(arguments);
  PAXOS_UNLESS_SIMULATED(syscall, number, a[0], a[1], a[2], a[3], a[4], a[5]);
  if (number == SYS_gettid) return CallingProcess().pid;
  if (number != SYS_futex) return syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
  return WithErrno(Futex(reinterpret_cast<const int*>(a[0]), static_cast<int>(a[1]),
                         static_cast<int>(a[2]), reinterpret_cast<const timespec*>(a[3])));
}

}  // extern "C"
}  // namespace paxos::sim::os
