#include "net/loop/inbox.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <cstdint>
#include <system_error>
#include <utility>

#include "paxos/base/wakeups.h"

namespace paxos::net {
namespace {

// A wake-up that was put off may ring it when its loop is gone.
class Event {
 public:
  Event() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
    if (fd_ < 0) throw std::system_error(errno, std::system_category(), "eventfd");
  }
  ~Event() { ::close(fd_); }
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  [[nodiscard]] int fd() const { return fd_; }
  // A counter that is full wakes as well, so a failed write is none.
  void Ring() const { ::eventfd_write(fd_, 1); }

 private:
  const int fd_;
};

// An eventfd that Asio reads for ever.
class Doorbell : public std::enable_shared_from_this<Doorbell> {
 public:
  explicit Doorbell(boost::asio::io_context& io) : reader_(io, event_->fd()) {}
  ~Doorbell() { reader_.release(); }
  Doorbell(const Doorbell&) = delete;
  Doorbell& operator=(const Doorbell&) = delete;

  void Listen() {
    reader_.async_read_some(
        boost::asio::buffer(&rings_, sizeof rings_),
        [weak = weak_from_this()](const auto& /*error*/, std::size_t /*bytes*/) {
          if (const auto self = weak.lock()) self->Listen();
        });
  }
  void Ring() const {
    paxos::detail::GatheredWakeups::Wake([event = event_] { event->Ring(); });
  }

 private:
  const std::shared_ptr<Event> event_ = std::make_shared<Event>();
  boost::asio::posix::stream_descriptor reader_;
  std::uint64_t rings_ = 0;  // of no interest
};

std::function<void()> WakerOf(boost::asio::io_context& io) {
  auto bell = std::make_shared<Doorbell>(io);
  bell->Listen();
  return [bell, executor = io.get_executor()] {
    if (!executor.running_in_this_thread()) bell->Ring();
  };
}

}  // namespace

Inbox::Inbox(boost::asio::io_context& io) : Inbox(WakerOf(io)) {}
Inbox::Inbox(std::function<void()> wake) : wake_(std::move(wake)) {}
Inbox::~Inbox() = default;

void Inbox::Post(std::function<void()> function) {
  {
    const std::lock_guard lock(mutex_);
    posted_.push_back(std::move(function));
  }
  Wake();
}

void Inbox::Wake() {
  if (is_asleep_ && is_asleep_.exchange(false)) wake_();
}

bool Inbox::IsEmpty() {
  if (next_ < running_.size()) return false;
  const std::lock_guard lock(mutex_);
  return posted_.empty();
}

void Inbox::Run(std::size_t max) {
  if (next_ == running_.size()) {
    constexpr std::size_t kKeptCapacityMax = 1024;
    running_.clear();
    next_ = 0;
    if (running_.capacity() > kKeptCapacityMax) running_.shrink_to_fit();
    const std::lock_guard lock(mutex_);
    running_.swap(posted_);
  }
  for (; max > 0 && next_ < running_.size(); --max) std::exchange(running_[next_++], nullptr)();
}

// What is dropped may post again.
void Inbox::Clear() {
  while (!IsEmpty()) {
    const auto begun = std::exchange(running_, {});
    next_ = 0;
    std::vector<std::function<void()>> waiting;
    const std::lock_guard lock(mutex_);
    waiting.swap(posted_);
  }
}

}  // namespace paxos::net
