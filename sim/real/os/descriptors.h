// What file descriptors stand for: sockets, pipes, timers, epoll sets and open files.
//
// Each simulated descriptor occupies the real descriptor of its number, so it cannot be confused
// with a real file. Calls return a count, or minus an errno, as those of Linux do.
#pragma once

#include <sys/epoll.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/world/true_time.h"

namespace paxos::sim::os {

class Epoll;
struct Thread;

class Description : public std::enable_shared_from_this<Description> {
 public:
  virtual ~Description() = default;

  // What is ready, as EPOLLIN and the like.
  [[nodiscard]] virtual std::uint32_t Events() const { return EPOLLIN | EPOLLOUT; }
  // These two do not wait: they give -EAGAIN.
  virtual long Read(std::span<char> into);
  virtual long Write(std::string_view bytes);

  // The running thread is woken at the next Notify.
  void AddWaiter();

  bool is_blocking = true;

 protected:
  // These events may have become ready.
  void Notify(std::uint32_t events);
  // Its last descriptor was closed.
  virtual void OnClose() {}

 private:
  friend class DescriptorTable;
  friend class Epoll;

  int descriptors_ = 0;
  std::vector<Thread*> waiters_;
  std::vector<std::pair<Epoll*, int>> watchers_;  // with the descriptor that each knows it by
};

class DescriptorTable {
 public:
  // Null if `fd` is real, or not open.
  [[nodiscard]] Description* Find(int fd) const {
    return static_cast<std::size_t>(fd) < open_.size() ? open_[static_cast<std::size_t>(fd)].get()
                                                       : nullptr;
  }
  void Set(int fd, std::shared_ptr<Description> description);
  void Close(int fd);
  void CloseRange(unsigned first, unsigned last);
  void CopyFrom(const DescriptorTable& parent);

 private:
  std::vector<std::shared_ptr<Description>> open_;
};

class Epoll final : public Description {
 public:
  [[nodiscard]] std::uint32_t Events() const override { return due_.empty() ? 0 : EPOLLIN + 0; }
  int Control(int operation, int fd, Description& target, const epoll_event* event);
  // Does not wait.
  int Collect(std::span<epoll_event> into);

 private:
  friend class Description;
  friend class DescriptorTable;

  struct Interest {
    Description* target = nullptr;
    epoll_event event{};
    bool is_due = false;
  };

  void OnEvents(int fd, std::uint32_t events);
  void Forget(int fd);
  void OnClose() override;

  std::map<int, Interest> interests_;
  std::deque<int> due_;
};

// An eventfd. A timerfd is one that time writes to.
class Counter : public Description {
 public:
  explicit Counter(std::uint64_t count) : count_(count) {}
  [[nodiscard]] std::uint32_t Events() const override;
  long Read(std::span<char> into) override;
  long Write(std::string_view bytes) override;

 protected:
  std::uint64_t count_;
};

class Timer final : public Counter {
 public:
  Timer() : Counter(0) {}
  [[nodiscard]] std::uint32_t Events() const override { return count_ > 0 ? EPOLLIN + 0 : 0; }
  // kEndOfTime: never. With an `interval` above 0, it fires again and again.
  void Set(Time when, Duration interval);

 private:
  void Arm();
  void OnClose() override { when_ = kEndOfTime; }

  Time when_ = kEndOfTime;
  Duration interval_{};
  Time armed_for_ = kEndOfTime;
};

// The end to read from, and the end to write to.
std::pair<std::shared_ptr<Description>, std::shared_ptr<Description>> MakePipe();

}  // namespace paxos::sim::os
