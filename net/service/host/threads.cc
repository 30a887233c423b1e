#include "net/service/host/threads.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <thread>
#include <vector>

namespace paxos::service::detail {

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

}  // namespace paxos::service::detail
