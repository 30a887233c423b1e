// What can be wrong with a state machine, in words for whoever wrote it: what happened, what shows
// it, and what to do.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/judges/violation.h"

namespace paxos::sim {

enum class Mistake : std::uint8_t {
  kNotDeterministic,
  kSnapshotLeavesOut,
  kSnapshotChanges,  // through Restore
  kRestoreRefuses,
  kRestoreKeeps,
  kThrows,
  kThrowsAtDamage,
  kBreaksOwnRule,
  kTestThrows,
  // Between nodes, where the cause is not known.
  kNodesDiffer,
  kRestoredNodeDiffers,
  kAnswerOfNoState,
  // Of a machine on disk.
  kNotAtCheckpoint,
  kDatabaseFails,
  kToldByMachine,
  // Of saving.
  kSavingChanges,
  kSavingFails,
  kRestoredIsUnequal,
  // Of two versions.
  kVersionsDiffer,
  kVersionRefused,
};

struct Flaw {
  Mistake mistake{};
  std::string evidence{};  // lines of EvidenceLine
  friend bool operator==(const Flaw&, const Flaw&) = default;
};

// Begins with the end of the line before.
std::string EvidenceLine(std::string_view label, std::string_view text);
// Of `state`, the bytes around the first place at which `other` differs.
std::string WhereItDiffers(std::string_view state, std::string_view other);
// What the exception that is being handled says. It may be a Violation.
std::string TextOfException();

Violation ViolationOf(const Flaw& flaw);
// A violation with this tag is the state machine's, whatever consensus did.
bool IsTagOfMachine(std::string_view tag);

}  // namespace paxos::sim
