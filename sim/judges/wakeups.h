// How often a timer fires. INV-23: no server or client spins on a timer that it sets again and
// again for almost at once. A real one would use a whole processor, and a seed would take hours.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

#include "sim/world/trace.h"

namespace paxos::sim::detail {

class Wakeups final : public TraceListener {
 public:
  // Of one process. A thousand times what heartbeats and retries need.
  static constexpr std::uint64_t kMaxPerWindow = 10'000;
  static constexpr Duration kWindow = std::chrono::milliseconds{100};

  void OnEvent(const EventView& event) override;

 private:
  struct Window {
    Time begin{};
    std::uint64_t wakeups = 0;
  };
  // By node and client; one of the two is 0.
  std::map<std::pair<NodeId, std::uint64_t>, Window> windows_;
};

}  // namespace paxos::sim::detail
