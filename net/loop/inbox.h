// What other threads ask of the loop, and how they wake it.
//
// A busy loop is not woken: it looks here once per turn. Only one that is about to sleep says so,
// and the first to post then writes to an eventfd, outside of any lock. (Waking the loop while
// holding the lock that it needs next would cost two needless switches of threads. Asio's `post`
// does so.)
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace paxos::net {

class Inbox {
 public:
  // For a loop that sleeps in `io.run_one()`. That returns after any handler, so a handler's post
  // needs no system call. Throws if the process is out of file descriptors.
  explicit Inbox(boost::asio::io_context& io);
  // For a loop that is woken in another way. `wake` is called from any thread, once for each sleep.
  explicit Inbox(std::function<void()> wake);
  ~Inbox();
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  // ---- from any thread
  void Post(std::function<void()> function);
  // The loop looks whether there is anything to do.
  void Wake();

  // ---- on the loop
  // From here until Awake, posts wake the loop. To be called before it looks whether it may sleep.
  void GoToSleep() { is_asleep_ = true; }
  void Awake() { is_asleep_ = false; }
  [[nodiscard]] bool IsEmpty();
  // Runs what was posted before the call, in order, at most `max` of it.
  void Run(std::size_t max);
  // Drops what was posted and has not run.
  void Clear();

 private:
  const std::function<void()> wake_;
  std::atomic<bool> is_asleep_ = false;
  std::mutex mutex_;
  std::vector<std::function<void()>> posted_;   // guarded by mutex_
  std::vector<std::function<void()>> running_;  // the loop's, from `next_` on
  std::size_t next_ = 0;
};

}  // namespace paxos::net
