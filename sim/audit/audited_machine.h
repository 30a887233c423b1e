// What the audit (audit.h) needs to know of a workload's state machine. Only `make` is needed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/state_machine.h"

namespace paxos::sim {

// In quotes, with what cannot be printed as \x00; at most some hundred characters of it.
std::string QuotedBytes(std::string_view bytes);
// The reply and the late replies, each as QuotedBytes.
std::string QuotedReplies(const Applied& applied);

struct AuditedMachine {
  // A new machine, like that of a node which starts with an empty disk.
  std::function<std::unique_ptr<StateMachine>()> make{};

  // How they read in messages.
  std::function<std::string(std::string_view command)> text_of_command = QuotedBytes;
  std::function<std::string(const Applied&)> text_of_replies = QuotedReplies;
  // The part of the snapshot that is shown. Unset: all of it.
  std::function<std::string(const StateMachine&)> shown_state{};

  // For a machine that answers questions: the answer to the question that `draw` stands for, and
  // both in words.
  std::function<std::string(const StateMachine&, std::uint64_t draw)> answer{};
  std::function<std::string(std::uint64_t draw, std::string_view answer)> text_of_answer{};
};

}  // namespace paxos::sim
