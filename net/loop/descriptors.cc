#include "net/loop/descriptors.h"

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <deque>
#include <mutex>
#include <system_error>
#include <utility>

#ifdef __SANITIZE_THREAD__
extern "C" void AnnotateIgnoreWritesBegin(const char* file, int line);
extern "C" void AnnotateIgnoreWritesEnd(const char* file, int line);
#endif

namespace paxos::net::detail {
namespace {

// Asio hands a new descriptor's state to the thread in epoll_wait through the kernel, which
// ThreadSanitizer takes for a race. Even a suppressed report holds the loop up for a second.
template <class Waiter>
boost::system::error_code AssignTo(Waiter& waiter, int fd) {
  boost::system::error_code refused;
#ifdef __SANITIZE_THREAD__
  AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
#endif
  waiter.assign(fd, refused);
#ifdef __SANITIZE_THREAD__
  AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
#endif
  return refused;
}

}  // namespace

// From any thread.
class Descriptors::ReadyQueue {
 public:
  struct Event {
    std::weak_ptr<Entry> entry{};
    Ready ready{};
  };

  explicit ReadyQueue(std::function<void()> want_turn) : want_turn_(std::move(want_turn)) {}

  void Push(Event event) {
    {
      const std::lock_guard lock(mutex_);
      events_.push_back(std::move(event));
    }
    WantTurn();
  }
  // An event without an entry if there is none.
  Event Pop() {
    const std::lock_guard lock(mutex_);
    if (events_.empty()) return {};
    Event event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  bool IsEmpty() {
    const std::lock_guard lock(mutex_);
    return events_.empty();
  }
  void WantTurn() const { want_turn_(); }

 private:
  const std::function<void()> want_turn_;
  std::mutex mutex_;
  std::deque<Event> events_;
};

struct Descriptors::Entry : std::enable_shared_from_this<Entry> {
  using Waiter =
      boost::asio::posix::basic_stream_descriptor<boost::asio::io_context::executor_type>;
  struct Wait {
    bool is_wanted = false;
    bool has_begun = false;  // Asio has it, or the queue of the ready
  };

  Entry(Descriptors& of, Descriptor::Function to_call)
      : loop(of),
        waiter(of.io_.get_executor()),
        function(std::make_shared<Descriptor::Function>(std::move(to_call))) {}

  Wait& WaitFor(Ready ready) { return waits[static_cast<std::size_t>(ready)]; }

  void NoteChange() {
    if (std::exchange(has_changed, true)) return;
    loop.changed_.push_back(shared_from_this());
    loop.ready_->WantTurn();
  }

  void BeginWaits() {
    has_changed = false;
    if (function == nullptr) return;
    const bool writes = WaitFor(Ready::kToWrite).is_wanted;
    if (std::exchange(has_waited_to_write, writes) && !writes) RegisterAnew();
    Begin(Ready::kToRead);
    Begin(Ready::kToWrite);
  }

  // Asio never takes back its interest in room to write. Each later wait to read would wake the
  // loop at once, for nothing. If the kernel refuses, waits end at once and this is tried again.
  void RegisterAnew() {
    waiter.release();
    has_waited_to_write = AssignTo(waiter, fd).failed();
    for (Wait& wait : waits) wait.has_begun = false;
  }

  void Begin(Ready ready) {
    Wait& wait = WaitFor(ready);
    const bool is_known = ready == Ready::kToRead && std::exchange(has_more, false);
    if (!wait.is_wanted || std::exchange(wait.has_begun, true)) return;
    if (is_known) return loop.ready_->Push({weak_from_this(), ready});
    waiter.async_wait(ready == Ready::kToRead ? Waiter::wait_read : Waiter::wait_write,
                      [queue = loop.ready_, event = ReadyQueue::Event{weak_from_this(), ready}](
                          const boost::system::error_code& error) mutable {
                        if (error != boost::asio::error::operation_aborted)
                          queue->Push(std::move(event));
                      });
  }

  void CallIfWanted(Ready ready) {
    const auto kept = function;  // which may forget the descriptor
    if (kept != nullptr && std::exchange(WaitFor(ready).is_wanted, false)) (*kept)(ready);
  }

  Descriptors& loop;
  int fd = -1;
  Waiter waiter;
  std::shared_ptr<Descriptor::Function> function;  // null once it is forgotten
  std::array<Wait, 2> waits{};
  bool has_more = false;
  bool has_changed = false;
  bool has_waited_to_write = false;
};

Descriptors::Descriptors(boost::asio::io_context& io, std::function<void()> want_turn)
    : io_(io), ready_(std::make_shared<ReadyQueue>(std::move(want_turn))) {}

Descriptors::~Descriptors() { Clear(); }

void Descriptors::BeginWaits() {
  for (const std::shared_ptr<Entry>& entry : changed_) entry->BeginWaits();
  changed_.clear();
}

bool Descriptors::HasReady() const { return !watched_.empty() && !ready_->IsEmpty(); }

void Descriptors::CallNext() {
  const ReadyQueue::Event event = ready_->Pop();
  const std::shared_ptr<Entry> entry = event.entry.lock();
  if (entry == nullptr) return;
  entry->WaitFor(event.ready).has_begun = false;
  entry->CallIfWanted(event.ready);
}

// A copy, since a function may forget any of them.
void Descriptors::CallPreferred() {
  for (const std::shared_ptr<Entry>& entry : std::vector(preferred_)) {
    entry->CallIfWanted(Ready::kToRead);
    entry->CallIfWanted(Ready::kToWrite);
  }
}

void Descriptors::Clear() {
  while (!watched_.empty()) Forget(std::shared_ptr(*watched_.begin()));
}

// Asio's close would leave the kernel's interest in place for as long as a forked process has the
// socket too. Its release does not.
void Descriptors::Forget(const std::shared_ptr<Entry>& entry) {
  entry->waiter.release();
  watched_.erase(entry);
  std::erase(preferred_, entry);
  entry->function.reset();
}

Status Descriptor::Watch(Descriptors& loop, int fd, Function function) {
  try {
    WatchOrThrow(loop, fd, std::move(function));
  } catch (const std::system_error& refused) {
    return {ErrorCode::kIo, refused.code().message()};
  }
  return Status::Ok();
}

void Descriptor::WatchOrThrow(Descriptors& loop, int fd, Function function) {
  Forget();
  auto entry = std::make_shared<Descriptors::Entry>(loop, std::move(function));
  entry->fd = fd;
  const boost::system::error_code refused = AssignTo(entry->waiter, fd);
  if (refused) throw std::system_error(refused.value(), std::system_category(), "watch");
  loop.watched_.insert(entry);
  entry_ = std::move(entry);
}

void Descriptor::Forget() {
  const std::shared_ptr<Descriptors::Entry> entry = std::exchange(entry_, nullptr);
  if (entry != nullptr && entry->function != nullptr) entry->loop.Forget(entry);
}

void Descriptor::Await(Ready ready) {
  if (!is_watched()) return;
  entry_->WaitFor(ready).is_wanted = true;
  entry_->NoteChange();
}

void Descriptor::ReadAgain() {
  if (is_watched()) entry_->has_more = true;
  Await(Ready::kToRead);
}

void Descriptor::Prefer() {
  if (is_watched()) entry_->loop.preferred_.push_back(entry_);
}

bool Descriptor::is_watched() const { return entry_ != nullptr && entry_->function != nullptr; }

}  // namespace paxos::net::detail
