// The operator, who runs one command at a time from a machine of their own, and runs it again when
// it fails or is interrupted.
#pragma once

#include <deque>

#include "sim/real/deployment.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class Operator {
 public:
  explicit Operator(World& world);

  void Add(Command command) { commands_.push_back(std::move(command)); }
  // Looks at what has ended, and begins what is due.
  void Tend();
  // Kills the command that runs at that time.
  void InterruptAt(Time when) { interrupts_at_ = when; }

  [[nodiscard]] bool IsIdle() const { return commands_.empty(); }
  // The command under way, and what it has said last.
  [[nodiscard]] std::string Describe() const;

 private:
  World& world_;
  os::Machine& machine_;
  std::deque<Command> commands_;
  os::Process* process_ = nullptr;
  std::string last_failure_;
  Time begins_at_{};
  Time interrupts_at_ = kEndOfTime;
};

}  // namespace paxos::sim::real
