#include "sim/world/slow_machine.h"

#include "paxos/check.h"
#include "sim/faults/quiet_faults.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

SlowMachine::SlowMachine(const Swarm& swarm, const EventQueue& queue, Random random)
    : queue_(queue),
      random_(random),
      calm_from_(swarm.noise),
      work_max_(LogUniform(random_, 1, 16)),
      slices_per_stall_(IsQuiet(swarm.classes) ? 0 : LogUniform(random_, 16, 256)) {}

bool SlowMachine::IsSliceOver(Time now) {
  may_apply_ = now >= rest_end_;
  if (!may_apply_ || --work_left_ > 0) return !may_apply_;
  work_left_ = random_.Between(1, work_max_);
  rest_end_ = std::min<Time>(now + DrawRest(slices_per_stall_), calm_from_);
  return false;
}

Duration SlowMachine::DrawRest(std::uint64_t slices_per_stall) {
  const bool stalls = slices_per_stall > 0 && random_.Chance(1, slices_per_stall);
  return stalls ? LogUniform(random_, milliseconds{10}, seconds{3})
                : LogUniform(random_, microseconds{50}, milliseconds{1});
}

Duration SlowMachine::BeginLoan() {
  const Time now = queue_.now();
  work_left_ = random_.Between(1, work_max_);
  loan_end_ = std::min<Time>(now + DrawRest(slices_per_stall_ / 2 + 8), std::max(now, calm_from_));
  return loan_end_ - now;
}

void SlowMachine::BeginInlineSlice() {
  work_left_ = random_.Between(1, work_max_);
  rest_end_ = std::min<Time>(queue_.now() + DrawRest(0), calm_from_);
}

void SlowMachine::OnApplied(NodeId node) {
  PAXOS_CHECK("INV-23", is_lending_ ? IsLoanDue() : may_apply_,
              Verbatim{"a command is applied outside a slice"}, node);
  may_apply_ = false;
}

}  // namespace paxos::sim::detail
