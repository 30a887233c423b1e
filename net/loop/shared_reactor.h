// One thread that steps many runtimes, its *tenants*: groups, their own clients, and a Host's
// trunks. Work that passes from one tenant to another wakes no thread. Other threads are woken once
// in a *pass*, whatever the number of tenants that have work for them.
//
//   pass:  sockets and timers | turns of trunks | other turns | errands | wake other threads
//
// What a turn or an errand asks of its own reactor comes next, for a few steps. So a slot is
// chosen, applied and answered, and its client's next call is proposed, while the group is in the
// cache.
//
// Turns and errands run the program's code, which may take any time. So each runs under the eyes of
// the standby. While one holds the thread up, the standby makes the passes, and hands all turns and
// errands to pools, so a second slow tenant cannot stop it too. A tenant that has been slow stays
// in the pools until it has been quick for a while.
//
// A *pinned* tenant has code that must stay on the reactor's own thread. Its turns go to the pool
// only while that thread is held up, and its pinned errands wait for the thread.
//
// A Runtime becomes a tenant by being made on io().
//
// Even a post within a reactor takes a mutex, since the standby can take over in the middle of any
// callback, and must then find all that the callback has posted. The mutexes take about 2 % of a
// busy host's time.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "paxos/base/threads.h"
#include "paxos/time.h"

namespace boost::asio {
class io_context;
}

namespace paxos::net::detail {

// Runs a function on another thread. Any thread may call it.
using Pool = std::function<void(std::function<void()>)>;

// Whether work that comes again and again is slow. It counts the time beyond `quick` that each
// piece takes, and quicker pieces pay that back. So a thread that is preempted once condemns nobody
// for long. Any thread may call it.
class Slowness {
 public:
  Slowness();
  explicit Slowness(Duration quick) : quick_(quick) {}

  void OnWork(Duration took);
  [[nodiscard]] bool is_slow() const;

 private:
  const Duration quick_;
  std::atomic<Duration> debt_{};
};

// A runtime, as its reactor sees it.
class Tenant {
 public:
  virtual ~Tenant() = default;
  virtual void RunTurn() = 0;
  // Whether the calling thread is within one of its turns.
  [[nodiscard]] virtual bool IsInTurnHere() const = 0;

  // ---- before its first turn
  // Its turns never wait, and others depend on them. They come first, and never go to a pool.
  void Prefer() { is_preferred_ = true; }
  void Pin() { is_pinned_ = true; }
  // Where its errands run if not on the reactor. It needs one to have errands.
  void SetErrandPool(Pool pool) { errand_pool_ = std::move(pool); }

  [[nodiscard]] bool is_pinned() const { return is_pinned_; }
  // After its last turn. Calls `then` once no errand of it waits or runs, on any thread.
  void AfterErrands(std::function<void()> then);

 private:
  friend class SharedReactor;
  void OnErrandAdded();
  void OnErrandOver();

  bool is_preferred_ = false;
  bool is_pinned_ = false;
  Pool errand_pool_;
  Slowness turns_;
  Slowness errands_;
  paxos::detail::Mutex mutex_;
  int open_errands_ PAXOS_GUARDED_BY(mutex_) = 0;
  std::function<void()> after_errands_ PAXOS_GUARDED_BY(mutex_);
};

// Any thread may call it.
class SharedReactor {
 public:
  // Starts its two threads, or throws std::system_error. `patience` is that of the standby.
  SharedReactor(Pool turn_pool, Duration patience);
  // After its tenants' runtimes.
  ~SharedReactor();
  SharedReactor(const SharedReactor&) = delete;
  SharedReactor& operator=(const SharedReactor&) = delete;

  [[nodiscard]] boost::asio::io_context& io();
  // Null: `io` is not that of a shared reactor.
  static SharedReactor* Of(boost::asio::io_context& io);

  // A tenant may get its next turn before the last one has returned, on another thread.
  void AddTurn(std::shared_ptr<Tenant> tenant);
  // `work` must not throw.
  void AddErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work);
  void AddPinnedErrand(std::shared_ptr<Tenant> tenant, std::function<void()> work);
  // Like a pinned errand, for what is done before a tenant's first turn or after its last.
  void RunOnOwnThread(std::function<void()> work);

  // How long the latest turns have waited behind others. 0 beside a pinned tenant.
  [[nodiscard]] Duration usual_wait() const;

 private:
  class Passes;
  std::unique_ptr<Passes> passes_;
};

}  // namespace paxos::net::detail
