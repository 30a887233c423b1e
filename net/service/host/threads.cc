#include "net/service/host/threads.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <thread>
#include <vector>

namespace paxos::service::detail {
namespace {

constexpr std::chrono::milliseconds kBetweenLooksForWork{20};

}  // namespace

// Without the hint, Asio wakes a second thread for each event. With it, the context is as safe for
// threads, but only work from outside wakes one. So each thread also looks by itself now and then,
// in case the others are held up.
struct LoopThreads::State {
  ~State() {
    io.stop();
    for (std::thread& thread : threads) thread.join();
  }

  void Run() {
    const LoopThread mark;
    while (!io.stopped()) io.run_for(kBetweenLooksForWork);
  }

  boost::asio::io_context io{BOOST_ASIO_CONCURRENCY_HINT_1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  std::vector<std::thread> threads;
};

LoopThreads::LoopThreads(std::size_t count) : state_(std::make_unique<State>()) {
  while (state_->threads.size() < count) state_->threads.emplace_back(&State::Run, state_.get());
}

LoopThreads::~LoopThreads() = default;

boost::asio::io_context& LoopThreads::io() { return state_->io; }

}  // namespace paxos::service::detail
