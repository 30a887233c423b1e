#include "net/loop.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <map>
#include <utility>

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
      runtime_(io == nullptr ? std::make_shared<Runtime>() : std::make_shared<Runtime>(*io)) {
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
      const std::lock_guard lock(mutex_);
      runtime_.reset();
    }
    if (when_gone) when_gone();
    must_not_join_ = std::thread::id{};
    gone->set_value();
  };
  if (elsewhere_) {
    return std::shared_ptr(runtime_)->Start([this, end](const std::exception_ptr& thrown) {
      elsewhere_([end, thrown] { end(thrown); });
    });
  }
  if (io_ != nullptr) return std::shared_ptr(runtime_)->Start(std::move(end));
  thread_ = paxos::detail::StartThread("q-client", [this, end = std::move(end)] {
    LoopThreadMark() = true;
    must_not_join_ = std::this_thread::get_id();
    try {
      runtime_->Run();
    } catch (...) {
      return end(std::current_exception());
    }
    end(nullptr);
  });
}

void Loop::Post(std::function<void()> function) {
  const std::lock_guard lock(mutex_);
  if (runtime_ != nullptr) runtime_->Post(std::move(function));
}

void Loop::Join() {
  const bool is_outside_its_callbacks = std::this_thread::get_id() != must_not_join_;
  PAXOS_CHECK("SERVICE", is_outside_its_callbacks);
  std::call_once(joined_, [this] {
    if (thread_.joinable()) return thread_.join();
    if (!gone_.valid()) return;
    std::unique_lock lock(mutex_);
    const std::shared_ptr<Runtime> hosted = elsewhere_ ? nullptr : runtime_;
    lock.unlock();
    const bool was_marked = std::exchange(LoopThreadMark(), true);
    if (hosted != nullptr) hosted->Finish();
    LoopThreadMark() = was_marked;
    gone_.wait();
    ForgetContext();
  });
}

}  // namespace paxos::net::detail
