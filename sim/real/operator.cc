#include "sim/real/operator.h"

#include <csignal>

#include "sim/real/supervisor.h"

namespace paxos::sim::real {

Operator::Operator(World& world) : world_(world), machine_(os::kernel().AddMachine("operator")) {}

void Operator::Tend() {
  os::Processes& processes = os::kernel().processes;
  if (process_ != nullptr && process_->status) {
    const os::Process& ended = *std::exchange(process_, nullptr);
    if (!CheckNoCrash(world_, ended)) return;
    last_failure_ = ended.status == 0 ? "" : ended.last_line;
    if (ended.status == 0 || commands_.front().may_fail)
      commands_.pop_front();
    else
      begins_at_ = World::now() + seconds{1};
  }
  if (World::now() >= interrupts_at_) {
    interrupts_at_ = kEndOfTime;
    if (process_ != nullptr) {
      World::Say("the operator is interrupted");
      processes.Signal(*std::exchange(process_, nullptr), SIGKILL);
      world_.Hit(RealMark::kOperatorInterrupted);
    }
  }
  if (process_ != nullptr || IsIdle() || World::now() < begins_at_) return;
  World::Say("the operator runs: " + commands_.front().text);
  process_ = &processes.Start(machine_, machine_.name,
                              [run = commands_.front().run] { return ExitCodeOf(run()); });
}

std::string Operator::Describe() const {
  const bool says_more = last_failure_.empty() && process_ != nullptr;
  return "\"" + commands_.front().text +
         "\", which says: " + (says_more ? process_->last_line : last_failure_);
}

}  // namespace paxos::sim::real
