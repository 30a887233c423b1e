// [U3] The *terms* of a log: what all servers must have in common to apply it alike, beside the
// commands. They are part of a SessionTable's state, and only commands change them, from
// kTermsLevel on. terms_keeper.h proposes those. No client can send one.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>

#include "paxos/codec/archive.h"
#include "paxos/session/numbering.h"
#include "paxos/session/server_options.h"
#include "paxos/time.h"

namespace paxos::detail {

// What the members have agreed on. A command replaces all of it.
struct Agreement {
  SessionTableOptions sessions{};  // they count in place of a server's own
  std::string shapes{};            // SessionStateMachine::Shapes
  bool holds_level = false;        // an operator keeps the shapes and the machine level as they are
  std::uint32_t build = 0;         // the ProgramId::build whose states have been compared [C4]
  Numbering numbering{};
  friend bool operator==(const Agreement&, const Agreement&) = default;
  friend PAXOS_SERIALIZE(Agreement, sessions, shapes, holds_level, build, numbering);
};

// A leader's clock showed `time` at `log_time`. From there the time of day runs with log time.
struct ClockReading {
  TimeOfDay time{};
  LogTime log_time{};
  TimeOfDay floor{};  // the time of day before this reading, below which it must not fall

  [[nodiscard]] TimeOfDay LeadersTimeAt(LogTime later) const {
    return time + std::chrono::floor<TimeOfDay::duration>(later - log_time);
  }
  [[nodiscard]] TimeOfDay At(LogTime later) const { return std::max(floor, LeadersTimeAt(later)); }
  friend bool operator==(const ClockReading&, const ClockReading&) = default;
  friend PAXOS_SERIALIZE(ClockReading, time, log_time, floor);
};

struct Terms {
  std::optional<Agreement> agreement{};
  std::optional<ClockReading> clock{};

  [[nodiscard]] bool empty() const { return !agreement && !clock; }
  [[nodiscard]] std::string_view shapes() const {
    return agreement ? std::string_view(agreement->shapes) : std::string_view();
  }
  [[nodiscard]] Numbering numbering() const {
    return agreement ? agreement->numbering : Numbering{};
  }
  friend PAXOS_SERIALIZE(Terms, agreement, clock);
};

// The two commands are one of these bytes, and then an Agreement or a TimeOfDay. An agreement may
// follow a time of day in one command, so that a new cluster has its shapes from its first command.
inline constexpr char kAgreementFollows = 0x41;
inline constexpr char kTimeOfDayFollows = 0x42;

// The part of such a command that begins with kAgreementFollows. It may be empty.
inline std::string_view AgreementIn(std::string_view command) {
  if (command.starts_with(kTimeOfDayFollows)) {
    BinaryReader reader(command.substr(1));
    TimeOfDay time;
    reader.Read(time);
    command.remove_prefix(command.size() - (reader.ok() ? reader.remaining() : 0));
  }
  return command.starts_with(kAgreementFollows) ? command : std::string_view();
}

// Comes out of SessionTable::Apply if this program cannot read the shapes that are agreed there.
// Its server must end.
struct ShapesRefused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace paxos::detail
