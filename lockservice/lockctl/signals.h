// Signals to lockctl. While a command runs under its lock they are the command's; before, the first
// one that would end a process is kept, so that the queue is left in good order.
#pragma once

#include <optional>

#include "net/runtime.h"

namespace lockservice {

class Child;

// nohup(1) and a shell's `&` have some signals ignored, and so shall the command find them.
bool IsIgnored(int signal);

// Of a pipe whose reader has gone, lockctl wants to hear as an error.
void IgnorePipeSignal();
// For a command: as it was before.
void RestorePipeSignal();

class SignalDesk {
 public:
  // Catches everything that can be caught and means something to a command, and wakes the runtime
  // whenever a child changes.
  explicit SignalDesk(paxos::net::Runtime& runtime);

  // Null: nobody.
  void ForwardTo(Child* child) { child_ = child; }
  [[nodiscard]] std::optional<int> pending() const { return pending_; }

 private:
  void OnSignal(int signal);
  void Forward(int signal) const;

  Child* child_ = nullptr;
  std::optional<int> pending_;
};

}  // namespace lockservice
