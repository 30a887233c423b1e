// The state of a machine, frozen by copying the whole process: the copy stands still and writes the
// state down, while this process goes on. The system copies a page of memory only once one of the
// two changes it, so the pause is short however large the state is.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "paxos/state_machine.h"

namespace paxos::service::detail {

struct ForkOptions {
  // Whether the system is to kill the copy before any other process if memory runs out.
  bool is_first_to_go = true;
  // A copy that gives no byte for so long is killed, and its state fails with kTimeout. By default
  // 30 s, and a second more for each 4 MiB of this process's memory.
  std::optional<std::chrono::milliseconds> silence_max{};
  // Is called in the copy before it allocates anything.
  void (*prepare_copy)() = nullptr;
};

// Whether the system kills all processes of this one's control group if it kills any for lack of
// memory, as Kubernetes has it. A copy that went first would then take the server with it, whoever
// has used the memory up. `root` stands in front of /proc and /sys.
bool IsKilledAsAGroup(const std::string& root = "");

// If no process can be made, the state that this returns cannot be written: the node tries again
// later.
std::unique_ptr<FrozenState> ForkState(const StateMachine& machine, const ForkOptions& options);

}  // namespace paxos::service::detail
