#include "sim/real/operator.h"

#include <csignal>

#include "sim/real/supervisor.h"

namespace paxos::sim::real {

Operator::Operator(World& world, Supervisor& supervisor)
    : Operator(world, supervisor, os::kernel().AddMachine("operator")) {
  colleague_.reset(new Operator(world, supervisor, machine_));
}

void Operator::OnEnded(const os::Process& ended) {
  if (!CheckNoCrash(world_, ended)) return;
  last_failure_ = ended.status == 0 ? "" : ended.last_line;
  if (ended.status != 0 && !commands_.front().may_fail) {
    begins_at_ = World::now() + seconds{1};
    return;
  }
  if (ended.status == 0 && commands_.front().then) commands_.front().then(supervisor_);
  commands_.pop_front();
  has_begun_ = false;
}

void Operator::Tend() {
  os::Processes& processes = os::kernel().processes;
  if (colleague_ != nullptr) colleague_->Tend();
  if (process_ != nullptr && process_->status) OnEnded(*std::exchange(process_, nullptr));
  if (World::now() >= interrupts_at_) {
    interrupts_at_ = kEndOfTime;
    if (process_ != nullptr) {
      World::Say("the operator is interrupted");
      processes.Signal(*std::exchange(process_, nullptr), SIGKILL);
      world_.Hit(RealMark::kOperatorInterrupted);
    }
  }
  if (world_.violation || process_ != nullptr || commands_.empty() || World::now() < begins_at_)
    return;
  if (!has_begun_) {
    if (HasBusyColleague()) return;
    has_begun_ = true;
    if (commands_.front().is_killed_after)
      InterruptAt(World::now() + *commands_.front().is_killed_after);
    for (const Command& other : commands_.front().beside) {
      world_.Hit(RealMark::kTwoCommands);
      colleague_->Add(other);
    }
    if (colleague_ != nullptr) colleague_->Tend();
  }
  World::Say("the operator runs: " + commands_.front().text);
  process_ = &processes.Start(machine_, machine_.name,
                              [run = commands_.front().run] { return ExitCodeOf(run()); });
}

std::string Operator::Describe() const {
  if (!has_begun_ && HasBusyColleague()) return colleague_->Describe();
  const bool says_more = last_failure_.empty() && process_ != nullptr;
  return "\"" + commands_.front().text +
         "\", which says: " + (says_more ? process_->last_line : last_failure_);
}

}  // namespace paxos::sim::real
