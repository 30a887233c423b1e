#include "sim/audit/mistakes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <exception>

#include "sim/audit/audited_machine.h"

namespace paxos::sim {
namespace {

struct Wording {
  std::string_view tag;
  std::string_view what;
  std::string_view advice;
};

// In the order of Mistake.
constexpr std::array<Wording, 20> kWordings = {{
    {"NOT-DETERMINISTIC",
     "the state machine is not deterministic: two copies got the same calls, and differ.",
     "Apply, Answer and Snapshot may depend only on the state and on their arguments. Look for\n"
     "clocks (use context.log_time), random numbers (let the client send them), the order of\n"
     "unordered containers, addresses, uninitialized fields, and static or global variables.\n"
     "Mend this first: with such a machine a seed is not the same run twice, so the commands\n"
     "below may say DIFFERS, fail at another call, or not fail."},
    {"SNAPSHOT",
     "Snapshot leaves something out: a machine that was restored from it behaves differently.",
     "Let Snapshot write every field that Apply, Answer or NextTickDue reads, and Restore read it\n"
     "back. Restore must also rebuild what is derived from them: counters, indexes and caches.\n"
     "A typed state machine does both in serialize."},
    {"SNAPSHOT", "a machine that was restored from a snapshot gives another snapshot.",
     "Let Restore read all that Snapshot writes. Equal states must give equal bytes, so do not\n"
     "write an unordered container in its own order: use std::map, or sort first. Or turn\n"
     "compares_snapshots off, and the machine is judged by its replies and answers."},
    {"RESTORE", "Restore refuses what Snapshot wrote.",
     "Restore must take every snapshot, also that of an empty machine. Compare the formats of the\n"
     "two functions; Encode and Decode (paxos/codec/archive.h) keep them alike."},
    {"RESTORE", "Restore does not replace the whole state: something of the state before is left.",
     "A node that lags behind restores a snapshot into the machine that it has. Let Restore (and\n"
     "Swap, if you have it) assign every field, not add to it, and clear every cache. A field "
     "that\n"
     "Snapshot leaves out shows in this way too."},
    {"THROWS", "the state machine throws an exception.",
     "A call that throws is in the log, and would end every node again at each start. Check a "
     "call\n"
     "before you change anything, and reply with an error."},
    {"THROWS", "the state machine throws an exception at bytes that it does not expect.",
     "The simulator damaged these bytes on purpose. Any client can send such bytes, and a call "
     "that\n"
     "throws would end every node again at each start. Reply with an error. If no client of yours\n"
     "can do this, set damaged_percent to 0."},
    {"CHECK", "your check of the state machine fails.", ""},
    {"TEST-THROWS", "a function of your test throws an exception.",
     "Mend that function, or what it calls. A check says with Expect that a rule is broken."},
    {"INV-9", "after the same commands, a node's state machine differs from another one.",
     "If it was restored, look for state that Snapshot leaves out or Restore does not replace.\n"
     "Otherwise Apply is not deterministic: look for clocks, random numbers, unordered containers\n"
     "and static variables. Then a seed is not the same run twice, and a replay may differ."},
    {"INV-9", "a node that has restored a snapshot gives another snapshot.",
     "Restore must replace the whole state, and read all that Snapshot writes. Equal states must\n"
     "give equal bytes, so do not write an unordered container in its own order."},
    {"INV-20", "a question got an answer that no state gives between its asking and its answer.",
     "Answer may depend only on the state and on the question. If it does, look for state that\n"
     "Snapshot leaves out or Restore does not rebuild."},
    {"CHECKPOINT", "after a crash, the machine's database is not as it was at its last Commit.",
     "If it is ahead, a replay would apply calls twice. Keep all writes of Apply and WriteNote in\n"
     "one transaction that only Commit ends, and drop that transaction when closing."},
    {"DATABASE", "the machine's database reports an error, although its disk works.",
     "Every node would meet it at the same call. Mend the statement or function that is named."},
    {"MISTAKE", "the state machine points out a mistake.", "A server would only log it."},
    {"SNAPSHOT", "saving changes the state: a copy that was never saved behaves differently.",
     "Servers save at different times, so serialize and Snapshot may only read when they save.\n"
     "Put what rebuilds or resets a field under `if constexpr (Archive::is_loading::value)`."},
    {"SNAPSHOT", "the state cannot be saved.",
     "A server would go on, but never cut its log. Mend what the message names."},
    {"SNAPSHOT", "a machine that was restored from a snapshot is not equal to the original.",
     "Its operator==, or same_state, sees a difference. Let serialize name every field, in its\n"
     "own type. If a field may differ, as a cache may, set same_state to compare the rest."},
    {"UPGRADE", "the two versions differ after the same commands.",
     "Both apply one log during an upgrade, and the new one replays old calls. Raise its level,\n"
     "and let it reply, answer and change the state as before until context.levels.machine has\n"
     "come to that level. That includes a new field of the state."},
    {"UPGRADE", "one version refuses what the other has written.",
     "Append new types to a variant, and add fields only at a new level. Until the log has that\n"
     "level, the new version must save snapshots that the former one can read."},
}};
static_assert(kWordings.size() == static_cast<std::size_t>(Mistake::kVersionRefused) + 1);

}  // namespace

std::string EvidenceLine(std::string_view label, std::string_view text) {
  return fmt::format("\n    {:<22} {}", label.empty() ? "" : std::string(label) + ":", text);
}

std::string WhereItDiffers(std::string_view state, std::string_view other) {
  constexpr std::size_t kBefore = 30;
  const auto differs = std::mismatch(state.begin(), state.end(), other.begin(), other.end()).first;
  const auto at = static_cast<std::size_t>(differs - state.begin());
  if (at <= kBefore) return QuotedBytes(state);
  return fmt::format("from byte {}: {}", at - kBefore, QuotedBytes(state.substr(at - kBefore)));
}

std::string TextOfException() {
  try {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (const Violation& failed_check) {
    return failed_check.what;
  } catch (...) {
    return "(no std::exception)";
  }
}

Violation ViolationOf(const Flaw& flaw) {
  const Wording& wording = kWordings.at(static_cast<std::size_t>(flaw.mistake));
  std::string what = std::string(wording.what) + flaw.evidence;
  if (!wording.advice.empty()) what += "\n  ";
  for (const char each : wording.advice) what += each == '\n' ? "\n  " : std::string(1, each);
  return Violation{std::string(wording.tag), what, {}};
}

bool IsTagOfMachine(std::string_view tag) {
  return !tag.starts_with("INV-") &&
         std::any_of(kWordings.begin(), kWordings.end(),
                     [tag](const Wording& each) { return each.tag == tag; });
}

}  // namespace paxos::sim
