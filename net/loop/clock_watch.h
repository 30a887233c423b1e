// Leases bear clocks that are wrong by 1 % (ClockDrift). They go by the hardware's clock, and
// follow the one that a time daemon corrects by 0.1 % at most: that leaves 0.9 % for the hardware.
// How wrong it is shows in how these two clocks differ, whatever a process has followed so far.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "net/runtime.h"
#include "paxos/base/kernel_clocks.h"

namespace paxos::net {

// Pure: compares what it is shown.
class ClockWatch {
 public:
  explicit ClockWatch(const KernelClocks& begin) : then_(begin) {}

  // A warning for whoever runs the machine, if the two clocks have gone apart by 0.5 % or more
  // since the last comparison. They are compared once an hour at most, so it may be shown them at
  // any time.
  std::optional<std::string> Look(const KernelClocks& clocks);

 private:
  KernelClocks then_;
};

// Has it look once an hour.
class ClockWarnings {
 public:
  // `warn` is called on the loop.
  ClockWarnings(Runtime& runtime, std::function<void(const std::string&)> warn);

 private:
  void LookLater();

  std::function<void(const std::string&)> warn_;
  ClockWatch watch_{ReadKernelClocks()};
  Timer timer_;
};

}  // namespace paxos::net
