// The thread beneath a Runtime. It sleeps in an io_context until there is work, runs turns, and
// runs errands between them. While an errand holds it up, its standby runs the turns (deputy.h).
//
// A Runtime without an io_context of the program's has a reactor to itself. The groups of an
// Environment run on those that several runtimes share (shared_reactor.h).
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <system_error>

#include "net/loop/deputy.h"
#include "net/loop/inbox.h"

namespace paxos::net::detail {

// For making an event loop. Asio's exceptions are not the standard's, which our callers catch.
template <class Function>
auto WithStandardErrors(Function function) {
  try {
    return function();
  } catch (const boost::system::system_error& error) {
    throw std::system_error(error.code().value(), std::system_category(), "event loop");
  }
}

// For the one thread that has the turns at that moment, unless a call says otherwise.
class Reactor {
 public:
  // What it runs.
  class Turns {
   public:
    virtual ~Turns() = default;
    // Calls Inbox::GoToSleep, and then says whether there is nothing to do.
    virtual bool PrepareToSleep() = 0;
    virtual void RunTurn() = 0;
    // From any thread.
    [[nodiscard]] virtual bool is_stopped() const = 0;
    // The standby has run the last turn.
    virtual void TellOfStop() {}
  };

  // `patience` is RuntimeOptions::errand_patience. Throws if the process is out of descriptors.
  Reactor(Turns& turns, Duration patience) : turns_(turns), patience_(patience) {}
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  // ---- from any thread
  [[nodiscard]] boost::asio::io_context& io() { return io_; }
  // A post wakes the reactor, and its turns run the function.
  [[nodiscard]] const std::shared_ptr<Inbox>& inbox() const { return inbox_; }

  // ---- on its own thread
  // Runs the errands that wait. If there are none, it waits for work and runs a turn.
  void Step();
  // Runs `work` at once, as an errand. Whatever the turns use must be in order meanwhile.
  void RunWithStandby(const std::function<void()>& work);
  // Otherwise the first errand does this. Throws std::system_error if there can be no thread.
  void StartStandby(const sigset_t& signals = {});
  // Ends the standby, and drops the errands that wait.
  void DropErrands();
  // Drops the handlers of io(), while what they refer to is still there.
  void DropHandlers() { io_.shutdown(); }

  // As Runtime::RunErrand.
  void AddErrand(std::function<void()> work) { errands_.push_back(std::move(work)); }
  // Whether it is the standby that has the turns.
  [[nodiscard]] bool is_held_up() const { return is_held_up_; }

 private:
  struct Context : boost::asio::io_context {
    using io_context::io_context;
    using io_context::shutdown;
  };

  void WaitAndRunTurn();
  void RunErrands();
  bool RunTurnOnStandby();

  Turns& turns_;
  const Duration patience_;
  // The hint says that one thread runs it at a time. Others may still post.
  Context io_{BOOST_ASIO_CONCURRENCY_HINT_1};
  boost::asio::executor_work_guard<Context::executor_type> work_{io_.get_executor()};
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>(io_);
  std::deque<std::function<void()>> errands_;
  std::exception_ptr thrown_on_standby_;
  bool is_held_up_ = false;
  bool is_marked_ = false;  // its own thread has the LoopThreadMark
  std::optional<Deputy> standby_;
};

}  // namespace paxos::net::detail
