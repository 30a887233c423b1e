// The operator, who runs one command at a time from a machine of their own, and runs it again when
// it fails or is interrupted. A colleague runs what a command has beside it.
#pragma once

#include <deque>
#include <memory>

#include "sim/real/deployment.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class Operator {
 public:
  Operator(World& world, Supervisor& supervisor);

  void Add(Command command) { commands_.push_back(std::move(command)); }
  // Looks at what has ended, and begins what is due.
  void Tend();
  // Kills the command that runs at that time.
  void InterruptAt(Time when) { interrupts_at_ = when; }

  [[nodiscard]] os::Machine& machine() const { return machine_; }
  [[nodiscard]] bool IsIdle() const { return commands_.empty() && !HasBusyColleague(); }
  // The command under way, and what it has said last.
  [[nodiscard]] std::string Describe() const;

 private:
  Operator(World& world, Supervisor& supervisor, os::Machine& machine)
      : world_(world), supervisor_(supervisor), machine_(machine) {}
  [[nodiscard]] bool HasBusyColleague() const {
    return colleague_ != nullptr && !colleague_->IsIdle();
  }
  void OnEnded(const os::Process& ended);

  World& world_;
  Supervisor& supervisor_;
  os::Machine& machine_;
  std::unique_ptr<Operator> colleague_;
  std::deque<Command> commands_;
  bool has_begun_ = false;  // the first of them
  os::Process* process_ = nullptr;
  std::string last_failure_;
  Time begins_at_{};
  Time interrupts_at_ = kEndOfTime;
};

}  // namespace paxos::sim::real
