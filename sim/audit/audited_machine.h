// What the audit (audit.h) needs to know of a workload's state machine. Only `make` is needed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/base/random.h"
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

  // For a machine with timers: when it wants its next tick.
  std::function<std::optional<LogTime>(const StateMachine&)> next_tick_due{};

  // For a machine that answers questions, all three: a question, which is drawn once for each
  // command, the answer to it, and both in words.
  std::function<std::string(Random&)> draw_question{};
  std::function<std::string(const StateMachine&, std::string_view question)> answer{};
  std::function<std::string(std::string_view question, std::string_view answer)> text_of_answer{};

  // False: equal states may have different snapshots, so only what copies do is compared.
  bool compares_snapshots = true;
  // Compares two machines themselves, and not their snapshots.
  std::function<bool(const StateMachine&, const StateMachine&)> same_state{};
  // One more copy is run, which is never saved.
  bool doubts_saving = false;
};

}  // namespace paxos::sim
