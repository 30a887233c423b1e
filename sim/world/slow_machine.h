// The class `slow-machine`: a slice ends after a few pieces of work, and the next begins only after
// a rest. So messages, timers and faults meet a backlog, and slots that are half applied.
//
// [INV-23] A node applies no command that its slice has not allowed. In a quiet world, load must
// cause no election (quiet_world.h). Rests are short there, since clients' waits are judged too.
//
// A program may instead lend its machine to a worker. A slice then lasts as long as a rest, or for
// seconds, also in a quiet world.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/faults/swarm.h"
#include "sim/world/event_queue.h"

namespace paxos::sim::detail {

class SlowMachine {
 public:
  SlowMachine(const Swarm& swarm, const EventQueue& queue, Random random);

  [[nodiscard]] bool IsSliceOver(Time now);
  void OnApplied(NodeId node);
  // A node with a backlog asks for a turn at once. It gets none before this time.
  [[nodiscard]] Time NextTurn(Time now) const {
    return std::min<Time>(rest_end_, now + milliseconds{10});
  }

  // ---- for a worker
  void OnLending() { is_lending_ = true; }
  [[nodiscard]] bool is_lending() const { return is_lending_; }
  // Returns how long the slice takes.
  Duration BeginLoan();
  // A slice inside the turn, which delays the next timer a little.
  void BeginInlineSlice();
  [[nodiscard]] bool IsLoanDue() const { return queue_.now() >= loan_end_; }
  bool IsLoanUsedUp() { return work_left_-- == 0; }

 private:
  Duration DrawRest(std::uint64_t slices_per_stall);

  const EventQueue& queue_;
  Random random_;
  Time calm_from_;
  std::uint64_t work_max_;
  std::uint64_t slices_per_stall_;  // 0: it never stalls
  std::uint64_t work_left_ = 1;
  Time rest_end_{};
  Time loan_end_{};
  bool may_apply_ = false;
  bool is_lending_ = false;
};

}  // namespace paxos::sim::detail
