#include "sim/real/os/descriptors.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sim/real/os/kernel.h"

namespace paxos::sim::os {

long Description::Read(std::span<char> /*into*/) { return -EINVAL; }
long Description::Write(std::string_view /*bytes*/) { return -EINVAL; }

void Description::AddWaiter() {
  Thread* const self = &kernel().scheduler.running();
  if (std::ranges::count(waiters_, self) == 0) waiters_.push_back(self);
}

void Description::Notify(std::uint32_t events) {
  for (const auto& [epoll, fd] : watchers_) epoll->OnEvents(fd, events);
  for (Thread* waiter : waiters_) kernel().scheduler.Wake(*waiter);
  waiters_.clear();
}

// ---- the table ----------------------------------------------------------------------------------

void DescriptorTable::Set(int fd, std::shared_ptr<Description> description) {
  Close(fd);
  const auto place = static_cast<std::size_t>(fd);
  if (place >= open_.size()) open_.resize(place + 1);
  ++description->descriptors_;
  open_[place] = std::move(description);
}

void DescriptorTable::Close(int fd) {
  if (Find(fd) == nullptr) return;
  const std::shared_ptr<Description> closed = std::move(open_[static_cast<std::size_t>(fd)]);
  if (--closed->descriptors_ > 0) return;
  while (!closed->watchers_.empty())
    closed->watchers_.back().first->Forget(closed->watchers_.back().second);
  closed->OnClose();
}

void DescriptorTable::CloseRange(unsigned first, unsigned last) {
  for (unsigned fd = first; fd <= last && fd < open_.size(); ++fd) Close(static_cast<int>(fd));
}

void DescriptorTable::CopyFrom(const DescriptorTable& parent) {
  for (std::size_t fd = 0; fd < parent.open_.size(); ++fd)
    if (parent.open_[fd] != nullptr) Set(static_cast<int>(fd), parent.open_[fd]);
}

// ---- epoll --------------------------------------------------------------------------------------

int Epoll::Control(int operation, int fd, Description& target, const epoll_event* event) {
  const bool is_known = interests_.contains(fd);
  if (is_known == (operation == EPOLL_CTL_ADD)) return is_known ? -EEXIST : -ENOENT;
  if (operation == EPOLL_CTL_DEL) {
    Forget(fd);
    return 0;
  }
  if (!is_known) target.watchers_.emplace_back(this, fd);
  Interest& interest = interests_[fd];
  interest.target = &target;
  interest.event = *event;
  interest.event.events |= EPOLLERR | EPOLLHUP;
  OnEvents(fd, target.Events());
  return 0;
}

void Epoll::OnEvents(int fd, std::uint32_t events) {
  Interest& interest = interests_.at(fd);
  if ((interest.event.events & events) == 0 || std::exchange(interest.is_due, true)) return;
  due_.push_back(fd);
  Notify(EPOLLIN);
}

int Epoll::Collect(std::span<epoll_event> into) {
  std::size_t count = 0;
  for (std::size_t left = due_.size(); left > 0 && count < into.size(); --left) {
    const int fd = due_.front();
    due_.pop_front();
    Interest& interest = interests_.at(fd);
    const std::uint32_t wanted = interest.event.events;
    const std::uint32_t ready = interest.target->Events() & wanted;
    interest.is_due = ready != 0 && (wanted & (EPOLLET | EPOLLONESHOT)) == 0;
    if (interest.is_due) due_.push_back(fd);
    if (ready == 0) continue;
    into[count++] = {.events = ready, .data = interest.event.data};
    if ((wanted & EPOLLONESHOT) != 0) interest.event.events = 0;
  }
  return static_cast<int>(count);
}

void Epoll::Forget(int fd) {
  std::erase(interests_.at(fd).target->watchers_, std::pair(this, fd));
  std::erase(due_, fd);
  interests_.erase(fd);
}

void Epoll::OnClose() {
  while (!interests_.empty()) Forget(interests_.begin()->first);
}

// ---- counters and timers ------------------------------------------------------------------------

std::uint32_t Counter::Events() const { return count_ > 0 ? EPOLLIN | EPOLLOUT : EPOLLOUT + 0; }

long Counter::Read(std::span<char> into) {
  if (into.size() < sizeof count_) return -EINVAL;
  if (count_ == 0) return -EAGAIN;
  std::memcpy(into.data(), &count_, sizeof count_);
  count_ = 0;
  return sizeof count_;
}

long Counter::Write(std::string_view bytes) {
  std::uint64_t more = 0;
  if (bytes.size() < sizeof more) return -EINVAL;
  std::memcpy(&more, bytes.data(), sizeof more);
  count_ += more;
  Notify(EPOLLIN);
  return sizeof more;
}

void Timer::Set(Time when, Duration interval) {
  count_ = 0;
  when_ = when;
  interval_ = interval;
  Arm();
}

// A timer that is set to a later time needs no further event: the earlier event looks again.
void Timer::Arm() {
  if (when_ >= armed_for_) return;
  armed_for_ = when_;
  kernel().scheduler.At(when_, [this, kept = shared_from_this(), armed_for = when_] {
    if (armed_for != armed_for_) return;
    armed_for_ = kEndOfTime;
    if (when_ <= kernel().scheduler.now()) {
      when_ = interval_ > Duration{} ? when_ + interval_ : kEndOfTime;
      ++count_;
      Notify(EPOLLIN);
    }
    Arm();
  });
}

// ---- pipes --------------------------------------------------------------------------------------

namespace {

constexpr std::size_t kPipeBytes = std::size_t{64} << 10;

class PipeEnd final : public Description {
 public:
  enum class Kind : std::uint8_t { kReads, kWrites };

  PipeEnd(Kind kind, std::shared_ptr<std::string> bytes) : kind_(kind), bytes_(std::move(bytes)) {}
  void Join(PipeEnd& other) {
    other_ = &other;
    other.other_ = this;
  }

  [[nodiscard]] std::uint32_t Events() const override {
    const std::uint32_t end = other_ == nullptr ? EPOLLHUP + 0 : 0;
    if (kind_ == Kind::kReads) return bytes_->empty() ? end : end | EPOLLIN;
    return bytes_->size() < kPipeBytes ? end | EPOLLOUT : end;
  }
  long Read(std::span<char> into) override {
    if (kind_ != Kind::kReads) return -EBADF;
    if (bytes_->empty()) return other_ == nullptr ? 0 : -EAGAIN;
    const std::size_t count = bytes_->copy(into.data(), into.size());
    bytes_->erase(0, count);
    if (other_ != nullptr) other_->Notify(EPOLLOUT);
    return static_cast<long>(count);
  }
  long Write(std::string_view bytes) override {
    if (kind_ != Kind::kWrites) return -EBADF;
    if (other_ == nullptr) return -EPIPE;
    bytes = bytes.substr(0, kPipeBytes - bytes_->size());
    if (bytes.empty()) return -EAGAIN;
    bytes_->append(bytes);
    other_->Notify(EPOLLIN);
    return static_cast<long>(bytes.size());
  }

 private:
  void OnClose() override {
    if (other_ == nullptr) return;
    other_->other_ = nullptr;
    other_->Notify(EPOLLHUP);
  }

  const Kind kind_;
  const std::shared_ptr<std::string> bytes_;
  PipeEnd* other_ = nullptr;  // null once that is closed
};

}  // namespace

std::pair<std::shared_ptr<Description>, std::shared_ptr<Description>> MakePipe() {
  const auto bytes = std::make_shared<std::string>();
  const auto reads = std::make_shared<PipeEnd>(PipeEnd::Kind::kReads, bytes);
  const auto writes = std::make_shared<PipeEnd>(PipeEnd::Kind::kWrites, bytes);
  reads->Join(*writes);
  return {reads, writes};
}

}  // namespace paxos::sim::os
