// Where Asio meets the turns of a Runtime: waiting until a socket can be read or written.
//
//   Await --(after the turn)--> async_wait --> queue of the ready --(in a turn)--> function
//
// Asio's handlers only put a descriptor into the queue, so any thread may run them. A wait begins
// after the turn that asked for it. So a sender that always has more is read once in a turn.
//
// Asio only waits. These of its parts are not used:
//  - async_read_some needs a buffer for each connection, where ours all share one.
//  - Its sockets stay open across exec, and stay in epoll while a forked process has them.
//  - Its TLS stream takes 68 KiB for each connection.
//  - wake_timer.h, inbox.h and signals.h say why they replace its timers, post and signal_set.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "quorate/result.h"

namespace boost::asio {
class io_context;
}

namespace paxos::net::detail {

// An error, and the end of a connection, count as both.
enum class Ready : std::uint8_t { kToRead, kToWrite };

// All descriptors of one loop.
class Descriptors {
 public:
  // `want_turn` is called from any thread, when there is work for BeginWaits or CallNext.
  Descriptors(boost::asio::io_context& io, std::function<void()> want_turn);
  ~Descriptors();
  Descriptors(const Descriptors&) = delete;
  Descriptors& operator=(const Descriptors&) = delete;

  // Between turns.
  void BeginWaits();
  [[nodiscard]] bool HasReady() const;
  // Calls the function of the descriptor that has been ready for longest, if there is any.
  void CallNext();
  // For a turn that had no room for all.
  void CallPreferred();
  // Drops all functions, and so whatever they own.
  void Clear();

 private:
  friend class Descriptor;
  struct Entry;
  class ReadyQueue;

  void Forget(const std::shared_ptr<Entry>& entry);

  boost::asio::io_context& io_;
  const std::shared_ptr<ReadyQueue> ready_;  // Asio's handlers may outlive the loop
  std::set<std::shared_ptr<Entry>> watched_;
  std::vector<std::shared_ptr<Entry>> changed_;  // since BeginWaits
  std::vector<std::shared_ptr<Entry>> preferred_;
};

// One file descriptor, which its owner opens and closes. Before Watch and after Forget, the other
// calls do nothing.
class Descriptor {
 public:
  // It may be called although the descriptor is not ready.
  using Function = std::function<void(Ready)>;

  Descriptor() = default;
  ~Descriptor() { Forget(); }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;

  // The loop keeps `function` until Forget, so it may own this object. kIo: the kernel refuses.
  Status Watch(Descriptors& loop, int fd, Function function);
  // For what a loop cannot do without: throws std::system_error instead.
  void WatchOrThrow(Descriptors& loop, int fd, Function function);
  // To be called before the file descriptor is closed, be it from the function.
  void Forget();

  // Calls the function once, in a later turn, when the descriptor is ready for that.
  void Await(Ready ready);
  // The same without asking the kernel, for a caller who expects more to read.
  void ReadAgain();
  // What it awaits is also tried in each turn that had no room for all. Without this, a leader
  // would hear its followers only after thousands of clients.
  void Prefer();

 private:
  [[nodiscard]] bool is_watched() const;

  std::shared_ptr<Descriptors::Entry> entry_;
};

}  // namespace paxos::net::detail
