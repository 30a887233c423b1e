// For programs of release 0.2. The library itself waits through Asio (net/descriptors.h).
//
// Who has something to read, or room to write: epoll, told once about each file descriptor.
//
// It names a descriptor when bytes come, not for as long as there are some (edge-triggered), so
// that waiting for the next ones costs no system call. In return, whoever is called must read until
// it gets less than it asked for, or ask to be called again: that is how a sender that always has
// more gets no more than its share of a turn.
#pragma once

#include <sys/epoll.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace paxos::net {

struct Readiness {
  bool can_read = false;   // bytes, the end or an error
  bool can_write = false;  // room or an error
  bool has_ended = false;  // what is there is the last; no other call will tell
};

class Poller {
 public:
  using Function = std::function<void(const Readiness&)>;
  enum class Interest : std::uint8_t { kReading, kReadingAndWriting };
  enum class Wait : std::uint8_t { kUntilReady, kNot };

  // Most calls in one turn. Throws std::system_error if the process is out of file descriptors.
  explicit Poller(std::size_t calls_max);
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  // Calls `function` from now on, the first time for what is there already; keeps it until Forget.
  // False: the kernel refuses; errno says why.
  bool Watch(int fd, Interest interest, Function function);
  // For reading from what a loop cannot do without: throws std::system_error instead.
  void WatchOrThrow(int fd, Function function);
  // To be called before `fd` is closed, be it from a function. Nothing happens if it is not
  // watched.
  void Forget(int fd);
  // From a function: calls it again in the next turn, with the same readiness.
  void CallAgain();
  // From anywhere: calls the function of `fd` as if bytes had come. Nothing happens if it is not
  // watched.
  void CallToRead(int fd);
  // Also calls the function of `fd` at the end of each turn that had no room for all, as if it
  // could read and write. The kernel names descriptors in the order in which they got ready, so
  // without this, a leader would hear its followers only after thousands of clients.
  void Prefer(int fd);

  // Finds out who is ready.
  void Collect(Wait wait);
  // Calls each of them once. Then it looks again until nobody is ready, since a few turns with much
  // in each cost less than many: they share disk batches and messages to peers. It looks for a
  // millisecond at most, not after it has found just one, and not while somebody wants to be called
  // in the next turn.
  void Dispatch();

  // Somebody is to be called already: the next turn begins at once.
  [[nodiscard]] bool HasMore() const { return !ready_.empty(); }

  // Forgets everybody. Functions may own what forgets others.
  void Clear();
  // Can be read when somebody is ready who was not yet.
  [[nodiscard]] int fd() const { return epoll_; }

 private:
  friend class Runtime;

  struct Watched : std::enable_shared_from_this<Watched> {
    Function function{};
    std::uint32_t events = 0;  // to be told; 0 = not in `ready_`
    bool is_forgotten = false;
  };

  void Enlist(Watched& watched, std::uint32_t events);
  void CallNext();
  void CallPreferred();

  const int epoll_;
  std::map<int, std::shared_ptr<Watched>> watched_;
  std::vector<epoll_event> events_;             // what the kernel told last
  std::deque<std::shared_ptr<Watched>> ready_;  // each once, in the order of their calls
  std::shared_ptr<Watched> called_;             // lives until its function returns
  std::uint32_t called_for_ = 0;
  std::vector<std::shared_ptr<Watched>> preferred_;
  std::function<void()> when_asked_;  // for a call of which the kernel knows nothing
};

}  // namespace paxos::net
