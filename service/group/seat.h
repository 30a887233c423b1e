// Where one group runs (docs/internals/architecture.md#threads): on a reactor of its Environment,
// or on the program's io_context.
//
//   group                           its state machine runs on
//   alone, or with a database       a reactor of its own, to whose thread it is *pinned*
//     that must keep one thread
//   any other of a Host             a shared reactor, or a pool while it is slow
//   with ServiceOptions::io         the program's threads, within the turn
//
// On a reactor, a slice is an errand, so the turns go on during a long one. Without
// `has_standby_thread` it runs within the turn there too.
//
// A lone group shares its reactor with its own client, and syncs there while the disk is quick. So
// a call wakes no thread. If a sync or a callback holds the thread up, the turns go on elsewhere,
// and only the machine waits.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "net/loop/loop.h"
#include "net/service/shell.h"
#include "service/group/environment.h"
#include "service/group/group.h"
#include "service/group/launch_options.h"

namespace paxos::service::detail {

class Seat {
 public:
  // `at_stop` is called after the last turn, without waiting for a slice.
  Seat(ServiceMachine& machine, const LaunchOptions& options, std::function<void()> at_stop);

  [[nodiscard]] net::detail::Loop& loop() { return loop_; }
  // Null unless it is a lone group on a reactor. That runs for as long as the seat exists.
  [[nodiscard]] boost::asio::io_context* io_for_own_client() {
    return is_lone_ && own_reactor_ ? &own_reactor_->io() : nullptr;
  }
  // Null for a lone group, whose end must not wait for a write that hangs.
  [[nodiscard]] storage::Worker* file_writer() { return is_lone_ ? nullptr : &file_writer_; }
  [[nodiscard]] HangWatcher& watchers() { return environment_->watchers(); }
  [[nodiscard]] ShellParts PartsOfShell();
  [[nodiscard]] bool IsOnPinnedThread() const {
    return pinned_thread_ == std::this_thread::get_id();
  }

  // While the loop does not run. It waits for `work`, which runs on the pinned thread if there is
  // one, and else here.
  void RunAtMachine(const std::function<void()>& work);
  // From such work, before the loop starts. False: slices run within the turns.
  bool Drive(Group& group);

 private:
  void RunPinned(std::function<void()> work, std::function<void()> then);
  void RunEndOfGroup(std::function<void()> end);

  const bool is_lone_;
  const bool wants_errands_;
  const bool may_lend_thread_;
  const std::shared_ptr<Environment> environment_;
  const Environment::Place own_reactor_;  // null unless it is pinned
  std::thread::id pinned_thread_;
  storage::Worker file_writer_{&environment_->small_files()};
  std::jthread closer_;
  storage::Worker machine_worker_{&environment_->machines()};
  net::detail::Loop loop_;
};

}  // namespace paxos::service::detail
