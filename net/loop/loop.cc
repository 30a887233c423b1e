#include "net/loop/loop.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <map>
#include <utility>

#include "net/loop/shared_reactor.h"
#include "paxos/check.h"

namespace paxos::net::detail {
namespace {

struct Hosts {
  std::mutex mutex;
  std::map<boost::asio::io_context*, int> contexts;  // with the number of their loops
};

// Never destroyed, since a client may be a global.
Hosts& AllHosts() {
  static auto* const hosts = new Hosts;
  return *hosts;
}

}  // namespace

bool& LoopThreadMark() {
  thread_local bool is_marked = false;
  return is_marked;
}

Loop::Loop(boost::asio::io_context* io)
    : io_(io),
      shared_(io == nullptr ? std::make_shared<Runtime>() : std::make_shared<Runtime>(*io)),
      runtime_(*shared_) {
  if (io_ == nullptr) return;
  const std::lock_guard lock(AllHosts().mutex);
  ++AllHosts().contexts[io_];
}

Loop::~Loop() { ForgetContext(); }

void Loop::ForgetContext() {
  if (io_ == nullptr) return;
  const std::lock_guard lock(AllHosts().mutex);
  if (--AllHosts().contexts[io_] == 0) AllHosts().contexts.erase(io_);
  io_ = nullptr;
}

bool Loop::IsHostedByThisThread() {
  const std::lock_guard lock(AllHosts().mutex);
  return std::ranges::any_of(AllHosts().contexts, [](const auto& each) {
    return each.first->get_executor().running_in_this_thread();
  });
}

void Loop::Start(Runtime::AtStop tear_down, std::function<void()> when_gone) {
  const auto gone = std::make_shared<std::promise<void>>();
  gone_ = gone->get_future();
  auto end = [this, gone, tear_down = std::move(tear_down),
              when_gone = std::move(when_gone)](const std::exception_ptr& thrown) noexcept {
    must_not_join_ = std::this_thread::get_id();
    tear_down(thrown);
    {
      std::shared_ptr<Runtime> last;  // outlives the lock, since what it drops may post
      const paxos::detail::MutexLock lock(mutex_);
      last.swap(shared_);
    }
    if (when_gone) when_gone();
    must_not_join_ = std::thread::id{};
    gone->set_value();
  };
  if (elsewhere_) {
    return ShareRuntime()->Start([this, end](std::exception_ptr given) {
      at_stop_();
      // Any of three threads may drop it last, and ThreadSanitizer cannot see its own count.
      const auto thrown = std::make_shared<const std::exception_ptr>(std::move(given));
      // The end may destroy this loop before the call returns.
      const auto leave = [elsewhere = elsewhere_, end, thrown] {
        elsewhere([end, thrown] { end(*thrown); });
      };
      runtime_.tenant()->AfterErrands(leave);
    });
  }
  if (io_ != nullptr) return ShareRuntime()->Start(std::move(end));
  auto run = [this, end = std::move(end)] {
    LoopThreadMark() = true;
    must_not_join_ = std::this_thread::get_id();
    try {
      runtime_.Run();
    } catch (...) {
      return end(std::current_exception());
    }
    end(nullptr);
  };
  thread_ = paxos::detail::StartThread("q-client", std::move(run));
}

std::shared_ptr<Runtime> Loop::ShareRuntime() {
  const paxos::detail::MutexLock lock(mutex_);
  return shared_;
}

bool Loop::IsInTurnHere() {
  const paxos::detail::MutexLock lock(mutex_);
  const Tenant* const tenant = shared_ != nullptr ? shared_->tenant() : nullptr;
  return tenant != nullptr && tenant->IsInTurnHere();
}

void Loop::Post(std::function<void()> function) {
  const paxos::detail::MutexLock lock(mutex_);
  if (shared_ != nullptr) shared_->Post(std::move(function));
}

void Loop::Stop() {
  const paxos::detail::MutexLock lock(mutex_);
  if (shared_ != nullptr) shared_->Stop();
}

void Loop::Join() {
  const bool is_outside_its_callbacks =
      std::this_thread::get_id() != must_not_join_ && !IsInTurnHere();
  PAXOS_CHECK("SERVICE", is_outside_its_callbacks);
  std::call_once(joined_, [this] {
    if (thread_.joinable()) return thread_.join();
    if (!gone_.valid()) return;
    const std::shared_ptr<Runtime> hosted = trusts_context_ ? nullptr : ShareRuntime();
    const bool was_marked = std::exchange(LoopThreadMark(), true);
    if (hosted != nullptr) hosted->Finish();
    LoopThreadMark() = was_marked;
    gone_.wait();
    ForgetContext();
  });
}

}  // namespace paxos::net::detail
