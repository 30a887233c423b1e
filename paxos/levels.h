// Rule U1: a cluster is upgraded node by node, so old and new programs work on one log for a while.
// A *level* says what a program understands, and the log has one in force: programs say, store and
// reply nothing newer than that. When the programs of all members understand more, the leader
// proposes an entry that raises the log to it. Read leases are the exception: nodes that have them
// switched on agree on them among themselves, whatever the level of the log.
//
// From the moment that a node has such an entry, it neither talks nor listens to peers whose
// programs are older. They would apply newer commands as errors, and could then lead.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/core/instance.h"
#include "paxos/types.h"

namespace paxos {

// Two levels, since this library and the state machine on it grow independently.
struct Levels {
  std::uint32_t core = 1;     // of what replicas say and store; kCoreLevel is this version's
  std::uint32_t machine = 1;  // of what the state machine's commands mean

  [[nodiscard]] bool Cover(const Levels& other) const {
    return core >= other.core && machine >= other.machine;
  }
  friend bool operator==(const Levels&, const Levels&) = default;
};

PAXOS_SERIALIZE(Levels, core, machine);

// 2: nodes forget what snapshots cover, and send these instead [F1].
inline constexpr std::uint32_t kSnapshotLevel = 2;
// 3: members change, and leaders hand over [M1].
inline constexpr std::uint32_t kMembersLevel = 3;
// 4: a node tells this to its peers while it has read leases on [L1]. No log is ever raised to it,
// so that they can be switched off again.
inline constexpr std::uint32_t kReadLeaseLevel = 4;
// 5: nodes compare their logs and their states [C3] [C4].
inline constexpr std::uint32_t kComparingLevel = 5;
// Also 5: a member may be a read replica [M2].
inline constexpr std::uint32_t kReadReplicaLevel = 5;
// 7: the log has an instance id [N3], and a node tells its peers that its state differs [C4].
inline constexpr std::uint32_t kInstanceLevel = 7;
// 9: snapshots of typed machines and of SQLite may have forms that keep what older ones lost.
inline constexpr std::uint32_t kExactStateLevel = 9;
// 11: the log has terms: the shapes of the program, the options of sessions, the time of day [U3].
// Nodes tell each other which program they run, and an operator can pick the state to keep [C5].
inline constexpr std::uint32_t kTermsLevel = 11;
inline constexpr std::uint32_t kCoreLevel = kTermsLevel;
// That of release 0.6. A Service, a Host and lockd refuse older peers (ReplicaOptions::floor).
inline constexpr std::uint32_t kCoreFloor = kExactStateLevel;

namespace detail {
// Like 4, each later even level is the level before it with read leases on.
constexpr bool AnnouncesReadLeases(std::uint32_t core) {
  return core >= kReadLeaseLevel && core % 2 == 0;
}
}  // namespace detail

// "2.1": core 2, machine 1.
std::string ShortText(const Levels& levels);

// What both understand, and what whoever needs both must understand.
inline Levels Lower(const Levels& a, const Levels& b) {
  return {std::min(a.core, b.core), std::min(a.machine, b.machine)};
}
inline Levels Higher(const Levels& a, const Levels& b) {
  return {std::max(a.core, b.core), std::max(a.machine, b.machine)};
}

// The one command of an entry that raises the log. Replicas take it in, and no state machine is
// given it; it has no index.
Command RaiseCommand(const Levels& to);
// What `entry` raises the log to, if it is such an entry.
std::optional<Levels> RaiseOf(const Entry& entry);
// Begins as a RaiseCommand does: no caller may propose it.
bool IsReserved(const Command& command);
// Replicas' own commands begin in that way, and stand alone in their entry.
Command ReservedCommand(std::string_view body);
std::optional<std::string_view> ReservedBodyOf(const Entry& entry);

namespace detail {
// [N3] Repeats the raise to kInstanceLevel or above, and gives the log its id if it has none.
Command RaiseWithInstance(const Levels& to, const Instance& instance);
std::optional<Instance> InstanceOf(const Entry& entry);

// After this entry all nodes save their state, to compare it [C4].
inline Command ComparisonCommand() { return ReservedCommand(""); }
inline bool IsComparison(const Entry& entry) { return ReservedBodyOf(entry) == ""; }

// [C5] Only the state of the node that has proposed this entry goes on. All others load a snapshot.
// The body begins like no raise and no configuration.
inline constexpr std::string_view kKeepBody{"\1\0keep", 6};
inline Command KeepCommand() { return ReservedCommand(kKeepBody); }
inline bool IsKeep(const Entry& entry) { return ReservedBodyOf(entry) == kKeepBody; }
}  // namespace detail

}  // namespace paxos
