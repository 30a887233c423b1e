// A server's health as one value. Logs, status, readiness, metrics and the tools for a directory
// all show this value, and paxos/status/health.cc alone works it out. docs/operate/monitoring.md
// has the steps for each state.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "paxos/base/named.h"
#include "paxos/core/reasons.h"

namespace paxos {

enum class ServerState : std::uint8_t {
  kServing,
  kWaiting,     // for a leader, for its peers, for its own disk or for its state machine
  kCatchingUp,  // it replays, fetches or applies what is chosen already
  kInDoubt,     // its log ended in a bad record, so it does not vote yet [N2]
  kHealing,     // its disk has lost something that can be written again [H1]
  kForked,      // another member has another log, and no leader vouches for this one [C3]
  kDiffering,   // its replies or its state are not the cluster's [C4] [C5]
  kOutOfSpace,  // its disk or its log is full
  kRemoved,     // from its cluster
  kFailed,      // it cannot run for another reason
  kStopped,     // it does not run, and nothing is known against starting it
};
bool IsKnown(ServerState state);
// "serving", "waiting", "catching_up", "in_doubt", "healing", "forked", "differing",
// "out_of_space", "removed", "failed", "stopped"
std::string ShortText(ServerState state);

// What a verdict's reason says, for programs. New ones go at the end.
enum class VerdictCause : std::uint8_t {
  kProgram,   // the program around the node waits, for a reason of its own
  kStarting,  // it replays its log, or meets its peers
  kFounding,  // the founders of a new cluster have not all met yet
  kUpgrade,   // some member runs an older release
  kNoLeader,
  kNoMajority,   // answers it, or keeps up with it
  kUnconfirmed,  // no quorum has confirmed its state lately
  kHandover,
  kJoining,
  kLeaving,
  kBehind,
  kSlowDisk,
  kSlowMachine,
  kDoubt,
  kDamage,
  kFork,        // it knows of one, whichever side it is on
  kDifference,  // of states or replies
  kStrangers,   // servers of another cluster speak in the names of members
  kWrongAddress,
  kNoSnapshot,
  kLogFull,
  kDiskFull,
  kRemoved,
  kFailure,
  kStopped,
  kNoRoom,             // for another client, or no descriptor for any connection
  kNoCertificate,      // none that works, so nobody new can get in
  kCertificateExpiry,  // it is near
  kCertificateFiles,   // they cannot be used, so the server goes on with older ones
  kOnlyBarred,         // it would be ready, but for kNoRoom or kNoCertificate
};
// A later release may send more.
constexpr bool IsKnown(VerdictCause /*cause*/) { return true; }
// "program", "no_leader" and so on, or the number of one that this release lacks.
std::string ShortText(VerdictCause cause);

struct ServerVerdict {
  static constexpr const char* kName = "Verdict";
  ServerState state = ServerState::kWaiting;
  // For people. With kServing it is empty, unless something needs an operator nonetheless.
  std::string reason{};
  std::string next_step{};  // for people; empty if nothing is to be done
  // Whether clients should be sent here. A server stays ready in a trouble that no other server
  // would spare them, such as overload or a full log.
  bool is_ready = false;
  // One for each trouble in `reason`.
  std::set<VerdictCause> causes{};

  [[nodiscard]] bool Has(VerdictCause cause) const { return causes.contains(cause); }
  // The causes follow from the rest.
  friend bool operator==(const ServerVerdict& a, const ServerVerdict& b) {
    return a.state == b.state && a.reason == b.reason && a.next_step == b.next_step &&
           a.is_ready == b.is_ready;
  }
  template <class Archive>
  friend void serialize(Archive& ar, ServerVerdict& v, unsigned version) {
    ar& Named("state", v.state) & Named("reason", v.reason) & Named("next_step", v.next_step) &
        Named("is_ready", v.is_ready);
    if (version >= detail::kReasonsVersion) ar& Named("causes", v.causes);
  }
};

// One line: "in_doubt: its log ended in a bad record, ... Start or remove these: n3".
std::string Describe(const ServerVerdict& verdict);

namespace detail {
// It votes, and serves the clients that it has, whether or not a new one could get in.
inline bool IsAtWork(const ServerVerdict& verdict) {
  return verdict.is_ready || verdict.Has(VerdictCause::kOnlyBarred);
}
// That of a server with one trouble, which is not ready.
ServerVerdict VerdictFor(ServerState state, VerdictCause cause, std::string reason,
                         std::string next_step = {});
// The reason and the next step, without the state.
std::string ReasonAndStep(const ServerVerdict& verdict);
// For callers who may not learn the names of members or files.
ServerVerdict WithoutDetails(const ServerVerdict& verdict);
}  // namespace detail

}  // namespace paxos
