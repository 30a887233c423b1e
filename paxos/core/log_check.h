// What nodes tell each other of their logs and states, from kComparingLevel on.
#pragma once

#include <cstdint>
#include <string>

#include "paxos/core/log_position.h"
#include "paxos/core/program.h"

namespace paxos::detail {

// A node's snapshot for the last comparison that it has met in the log [C4].
struct ComparedState {
  enum class Step : std::uint8_t { kSaving, kSkipped, kSaved };  // it never goes back

  Slot slot{};  // 0: none, in this life of the process
  Step step = Step::kSkipped;
  std::uint64_t bytes = 0;
  std::uint32_t checksum = 0;
  friend bool operator==(const ComparedState&, const ComparedState&) = default;
  friend PAXOS_SERIALIZE(ComparedState, slot, step, bytes, checksum);
};

inline bool IsKnown(ComparedState::Step step) { return step <= ComparedState::Step::kSaved; }
inline std::string ShortText(ComparedState::Step step) {
  if (step == ComparedState::Step::kSaving) return "saving";
  return step == ComparedState::Step::kSaved ? "saved" : "skipped";
}

struct LogCheck {
  Slot prefix{};
  LogPosition position{};   // there
  bool has_forked = false;  // the sender knows that the receiver has another log [C3]
  ComparedState state{};
  bool differs = false;  // the sender does not serve its state [C4] [C5]
  ProgramId program{};
  // The last command that the sender has applied, and its ReplyDigest there [C5].
  CommandIndex applied{};
  std::uint32_t replies = 0;
  friend bool operator==(const LogCheck&, const LogCheck&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LogCheck& c, unsigned /*version*/) {
    ar& Named("prefix", c.prefix) & Named("position", c.position) &
        Named("has_forked", c.has_forked) & Named("state", c.state);
    if (c.position.levels.core >= kInstanceLevel) ar& Named("differs", c.differs);  // [U1]
    if (c.position.levels.core < kTermsLevel) return;
    ar& Named("program", c.program) & Named("applied", c.applied) & Named("replies", c.replies);
  }
};

}  // namespace paxos::detail
