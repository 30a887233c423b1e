// Which threads run a server and its state machine (docs/internals/architecture.md#threads).
//
//   server                          turns run on             slices run on
//   alone, or with a database       a reactor of its own     that thread, always
//     that must keep one thread
//   a group of a Host               a shared reactor         that thread, or a pool while slow
//   with ServiceOptions::io         the program's threads    those, within the turn
//
// On a reactor, a slice is an errand, so the turns go on during a long one. Without
// `has_standby_thread` it runs within the turn there too.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "net/loop/loop.h"
#include "quorate/machine.h"
#include "quorate/options.h"
#include "service/group/launch_options.h"
#include "storage/worker.h"

namespace paxos::service::detail {

class ServerThreads {
 public:
  // `at_stop` is called after the last turn, without waiting for a slice. The group of `options`
  // must outlive it.
  ServerThreads(ServiceMachine& machine, const LaunchOptions& options,
                std::function<void()> at_stop);

  [[nodiscard]] net::detail::Loop& loop() { return loop_; }

  // Before the loop starts. False: slices must run within the turns.
  bool PrepareForSlices();
  // While the loop does not run. It waits for `work`, which runs on the machine's thread if that
  // has one, and else here.
  void RunAtMachine(const std::function<void()>& work);

 private:
  void RunEndOfGroup(std::function<void()> end);

  const bool has_own_reactor_;
  const bool has_errands_;
  std::jthread closer_;
  // Its own thread, or its place in a host's pool for machines. Null on the program's io_context.
  const std::unique_ptr<storage::Worker> worker_;
  net::detail::Loop loop_;
};

}  // namespace paxos::service::detail
