#include "net/loop/wake_timer.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <mutex>
#include <set>
#include <system_error>
#include <utility>

#include "net/loop/clock.h"
#include "paxos/check.h"

namespace paxos::net::detail {

namespace {

int OpenBootTimer() {
  const int fd = ::timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
  if (fd < 0) throw std::system_error(errno, std::system_category(), "timerfd_create");
  return fd;
}

timespec ToTimespec(Duration span) {
  // All zero would switch the timer off instead of firing at once.
  const auto count = std::max<std::int64_t>(span.count(), 1);
  constexpr std::int64_t kPerSecond = 1'000'000'000;
  return {.tv_sec = count / kPerSecond, .tv_nsec = count % kPerSecond};
}

}  // namespace

// It ends with its last timer, so that the io_context can run out of work.
class WakeTimer::Shared : public std::enable_shared_from_this<Shared> {
 public:
  static std::shared_ptr<Shared> Of(boost::asio::io_context& io) {
    auto& service = boost::asio::use_service<Service>(io);
    const std::lock_guard lock(service.mutex);
    std::shared_ptr<Shared> shared = service.shared.lock();
    if (shared == nullptr) service.shared = shared = std::make_shared<Shared>(io);
    return shared;
  }

  explicit Shared(boost::asio::io_context& io) : waiter_(io) {
    const int fd = OpenBootTimer();
    boost::system::error_code refused;
    waiter_.assign(fd, refused);
    if (!refused) return;
    ::close(fd);
    throw std::system_error(refused.value(), std::system_category(), "watch");
  }
  ~Shared() { ::close(waiter_.release()); }  // as Descriptors::Forget explains

  void Move(WakeTimer& timer, Instant when) {
    const std::lock_guard lock(mutex_);
    timers_.erase({timer.listed_at_, &timer});
    timer.when_ = when;
    timer.has_fired_ = false;
    List(timer, when);
    Arm(when);
  }

 private:
  struct Service final : boost::asio::io_context::service {
    explicit Service(boost::asio::io_context& io) : service(io) {}
    static inline boost::asio::io_context::id id;
    std::mutex mutex;
    std::weak_ptr<Shared> shared;
  };

  void List(WakeTimer& timer, Instant when) {
    timer.listed_at_ = when;
    if (when != kNever) timers_.emplace(when, &timer);
  }

  // Later is no reason for a system call: the timerfd fires early once and is set again then. So it
  // does on a long wait, since the kernel's clock is not this one (TimerSpan). Setting it clears
  // it, so it is never read.
  void Arm(Instant when) {
    if (when >= armed_for_) return;
    const Duration left = std::max(when - Now(), Duration{});
    const itimerspec span{.it_interval = {}, .it_value = ToTimespec(TimerSpan(left))};
    const int failed = ::timerfd_settime(waiter_.native_handle(), 0, &span, nullptr);
    PAXOS_CHECK("RUNTIME", failed == 0, errno);
    if (std::exchange(armed_for_, when) != kNever) return;  // Asio waits already
    waiter_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                       [weak = weak_from_this()](const boost::system::error_code& /*error*/) {
                         if (const auto self = weak.lock()) self->Fire();
                       });
  }

  void Fire() {
    const std::lock_guard lock(mutex_);
    armed_for_ = kNever;
    for (const Instant now = Now(); !timers_.empty() && timers_.begin()->first <= now;) {
      WakeTimer& due = *timers_.extract(timers_.begin()).value().second;
      if (const Instant postponed = due.when_; postponed > now) {
        List(due, postponed);
        continue;
      }
      due.has_fired_ = true;
      due.wake_();
    }
    if (!timers_.empty()) Arm(timers_.begin()->first);
  }

  std::mutex mutex_;  // for all below
  boost::asio::posix::stream_descriptor waiter_;
  std::set<std::pair<Instant, WakeTimer*>> timers_;
  Instant armed_for_ = kNever;
};

WakeTimer::WakeTimer(boost::asio::io_context& io, std::function<void()> wake)
    : shared_(Shared::Of(io)), wake_(std::move(wake)) {}

WakeTimer::~WakeTimer() { shared_->Move(*this, kNever); }

// Most turns postpone it, which is noticed when its old time comes. If it fires just now, the loop
// gets a needless turn, and sets it again.
void WakeTimer::Set(Instant when) {
  if (when < when_.exchange(when) || has_fired_) shared_->Move(*this, when);
}

}  // namespace paxos::net::detail
