#include "net/service/host/threads.h"

#include <sched.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <thread>
#include <vector>

namespace paxos::service::detail {
namespace {

// The call fails on a machine with more cores than the set holds.
std::size_t UsableCores() {
  cpu_set_t cores{};
  if (::sched_getaffinity(0, sizeof cores, &cores) != 0) return CPU_SETSIZE;
  return static_cast<std::size_t>(CPU_COUNT(&cores));
}

}  // namespace

// Asio's hint for one thread would save wake-ups. But with it, what a handler posts waits until
// that handler returns, so a slow callback would stop each loop that it has woken.
struct LoopThreads::State {
  ~State() { io.stop(); }

  void Run() {
    const LoopThread mark;
    io.run();
  }

  boost::asio::io_context io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  std::vector<std::jthread> threads;
};

LoopThreads::LoopThreads(std::size_t count) : state_(std::make_unique<State>()) {
  while (state_->threads.size() < count)
    state_->threads.push_back(
        paxos::detail::StartThread("q-loop", std::bind_front(&State::Run, state_.get())));
}

LoopThreads::~LoopThreads() = default;

boost::asio::io_context& LoopThreads::io() { return state_->io; }

Reactors::Reactors(const HostOptions& options, LoopThreads& pool) {
  // On crowded cores, a thread often waits 10 ms for its turn, and a standby would not help then.
  constexpr Duration kPatience = std::chrono::milliseconds{25};
  // Each takes five of the descriptors that a host sets aside for itself.
  constexpr std::size_t kByDefaultMax = 16;
  const std::size_t count = options.reactors > 0
                                ? options.reactors
                                : std::min({UsableCores(), options.groups_max, kByDefaultMax});
  const auto to_pool = [&io = pool.io()](std::function<void()> turn) {
    boost::asio::post(io, std::move(turn));
  };
  while (all_.size() < count) {
    all_.push_back(std::make_shared<net::detail::SharedReactor>(to_pool, kPatience));
  }
}

Reactors::Place Reactors::TakePlace() {
  const paxos::detail::MutexLock lock(mutex_);
  return *std::ranges::min_element(all_, {}, &Place::use_count);
}

}  // namespace paxos::service::detail
