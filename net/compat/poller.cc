#include "net/compat/poller.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "net/clock.h"
#include "net/descriptors.h"
#include "net/inbox.h"
#include "net/runtime.h"
#include "net/signals.h"

namespace paxos::net {
namespace {

constexpr Duration kLookingMax = std::chrono::milliseconds{1};

int OpenEpoll() {
  const int fd = ::epoll_create1(EPOLL_CLOEXEC);
  if (fd < 0) throw std::system_error(errno, std::system_category(), "epoll_create1");
  return fd;
}

Readiness ReadinessOf(std::uint32_t events) {
  const bool has_failed = (events & (EPOLLERR | EPOLLHUP)) != 0;
  const bool has_ended = has_failed || (events & EPOLLRDHUP) != 0;
  return {.can_read = has_ended || (events & EPOLLIN) != 0,
          .can_write = has_failed || (events & EPOLLOUT) != 0,
          .has_ended = has_ended};
}

// Each write wakes the poller, so the counter need not be read.
std::function<void()> WakerOf(Poller& poller) {
  const int fd = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  if (fd < 0) throw std::system_error(errno, std::system_category(), "eventfd");
  const std::shared_ptr<Poller> until_dropped(&poller, [fd](Poller* watching) {
    watching->Forget(fd);
    ::close(fd);
  });
  poller.WatchOrThrow(fd, [](const Readiness& /*ready*/) {});
  return [fd, until_dropped] { ::eventfd_write(fd, 1); };
}

// A poller as one descriptor of a loop.
struct NestedPoller {
  NestedPoller(Runtime& runtime, Poller& nested) : poller(nested), soon(runtime) {}
  ~NestedPoller() { poller.Clear(); }

  void Serve() {
    descriptor.Await(detail::Ready::kToRead);
    ServeSoon();  // in case a function throws
    poller.Collect(Poller::Wait::kNot);
    poller.Dispatch();
    if (!poller.HasMore()) soon.Cancel();
  }
  void ServeSoon() {
    soon.SetAfter(Duration{1}, [this] { Serve(); });
  }

  Poller& poller;
  detail::Descriptor descriptor;
  Timer soon;
};

}  // namespace

Inbox::Inbox(Poller& poller) : Inbox(WakerOf(poller)) {}

Signals::Signals(Poller& poller, std::function<void(int)> handler) : Signals(std::move(handler)) {
  poller.WatchOrThrow(read_end_, [this](const Readiness& /*ready*/) { Read(); });
  stop_watching_ = [this, &poller] { poller.Forget(read_end_); };
}

Poller& Runtime::poller() {
  if (poller_ != nullptr) return *poller_;
  auto made = std::make_shared<Poller>(options().turn_events_max);
  const auto nested = std::make_shared<NestedPoller>(*this, *made);
  nested->descriptor.WatchOrThrow(descriptors(), made->fd(),
                                  [nested](detail::Ready /*ready*/) { nested->Serve(); });
  nested->descriptor.Await(detail::Ready::kToRead);
  nested->descriptor.Prefer();
  made->when_asked_ = [weak = std::weak_ptr(nested)] {
    if (const auto alive = weak.lock()) alive->ServeSoon();
  };
  poller_ = std::move(made);
  return *poller_;
}

Poller::Poller(std::size_t calls_max)
    : epoll_(OpenEpoll()), events_(std::max<std::size_t>(calls_max, 1)) {}

Poller::~Poller() {
  Clear();
  ::close(epoll_);
}

bool Poller::Watch(int fd, Interest interest, Function function) {
  auto watched = std::make_shared<Watched>();
  watched->function = std::move(function);
  epoll_event event{};
  event.events = EPOLLIN | EPOLLRDHUP | EPOLLET;
  if (interest == Interest::kReadingAndWriting) event.events |= EPOLLOUT;
  event.data.ptr = watched.get();
  if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) return false;
  watched_[fd] = std::move(watched);
  return true;
}

void Poller::WatchOrThrow(int fd, Function function) {
  if (!Watch(fd, Interest::kReading, std::move(function)))
    throw std::system_error(errno, std::system_category(), "epoll_ctl");
}

// Closing is not enough to end the kernel's interest: another descriptor may name the same socket.
void Poller::Forget(int fd) {
  const auto found = watched_.extract(fd);
  if (found.empty()) return;
  ::epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, nullptr);
  found.mapped()->is_forgotten = true;
  std::erase(preferred_, found.mapped());
}

void Poller::CallAgain() { Enlist(*called_, called_for_); }

void Poller::CallToRead(int fd) {
  if (const auto found = watched_.find(fd); found != watched_.end())
    Enlist(*found->second, EPOLLIN);
  if (when_asked_) when_asked_();
}

void Poller::Prefer(int fd) {
  if (const auto found = watched_.find(fd); found != watched_.end())
    preferred_.push_back(found->second);
}

void Poller::Enlist(Watched& watched, std::uint32_t events) {
  if (watched.events == 0) ready_.push_back(watched.shared_from_this());
  watched.events |= events;
}

void Poller::Collect(Wait wait) {
  const int timeout_ms = wait == Wait::kUntilReady && ready_.empty() ? -1 : 0;
  const int found =
      ::epoll_wait(epoll_, events_.data(), static_cast<int>(events_.size()), timeout_ms);
  for (int i = 0; i < found; ++i) {  // found < 0: a signal came
    const epoll_event& event = events_[static_cast<std::size_t>(i)];
    Enlist(*static_cast<Watched*>(event.data.ptr), event.events);
  }
}

void Poller::Dispatch() {
  const Instant begin = Now();
  for (std::size_t left = events_.size(); left > 0 && !ready_.empty();) {
    const std::size_t calls = std::min(ready_.size(), left);
    for (std::size_t i = 0; i < calls; ++i) CallNext();
    if (calls == left) CallPreferred();
    left -= calls;
    const bool is_calm = calls == 1;  // a second look would hardly ever find more
    if (is_calm || HasMore() || Now() - begin > kLookingMax) break;
    Collect(Wait::kNot);
  }
  called_.reset();
}

void Poller::CallNext() {
  called_ = std::move(ready_.front());
  ready_.pop_front();
  called_for_ = std::exchange(called_->events, 0);
  if (!called_->is_forgotten) called_->function(ReadinessOf(called_for_));
}

// A copy, since a function may forget any of them.
void Poller::CallPreferred() {
  for (const std::shared_ptr<Watched>& watched : std::vector(preferred_)) {
    called_ = watched;
    called_for_ = EPOLLIN | EPOLLOUT;
    if (!watched->is_forgotten) watched->function(ReadinessOf(called_for_));
  }
}

void Poller::Clear() {
  while (!watched_.empty()) Forget(watched_.begin()->first);
  called_.reset();
  const auto dropped = std::exchange(ready_, {});
}

}  // namespace paxos::net
