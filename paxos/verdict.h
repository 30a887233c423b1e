// A server's health as one value. Logs, status, readiness, metrics and the tools for a directory
// all show this value, and paxos/health.cc alone works it out. docs/operate/monitoring.md has the
// steps for each state.
#pragma once

#include <cstdint>
#include <string>

#include "paxos/codec/named.h"

namespace paxos {

enum class ServerState : std::uint8_t {
  kServing,
  kWaiting,     // for a leader, for its peers, for its own disk or for its state machine
  kCatchingUp,  // it replays, fetches or applies what is chosen already
  kInDoubt,     // its log ended in a bad record, so it does not vote yet [N2]
  kHealing,     // its disk has lost something that can be written again [H1]
  kForked,      // another member has another log, and no leader vouches for this one [C3]
  kDiffering,   // a majority of all voters had another state in a comparison [C4]
  kOutOfSpace,  // its disk or its log is full
  kRemoved,     // from its cluster
  kFailed,      // it cannot run for another reason
  kStopped,     // it does not run, and nothing is known against starting it
};
bool IsKnown(ServerState state);
// "serving", "waiting", "catching_up", "in_doubt", "healing", "forked", "differing",
// "out_of_space", "removed", "failed", "stopped"
std::string ShortText(ServerState state);

struct ServerVerdict {
  static constexpr const char* kName = "Verdict";
  ServerState state = ServerState::kWaiting;
  // For people. With kServing it is empty, unless something needs an operator nonetheless.
  std::string reason{};
  std::string next_step{};  // for people; empty if nothing is to be done
  // Whether clients should be sent here. A server stays ready in a trouble that no other server
  // would spare them, such as overload or a full log.
  bool is_ready = false;
  friend bool operator==(const ServerVerdict&, const ServerVerdict&) = default;
  friend PAXOS_SERIALIZE(ServerVerdict, state, reason, next_step, is_ready);
};

// One line: "in_doubt: its log ended in a bad record, ... Start or remove these: n3".
std::string Describe(const ServerVerdict& verdict);

namespace detail {
// The reason and the next step, without the state.
std::string ReasonAndStep(const ServerVerdict& verdict);
// For callers who may not learn the names of members or files.
ServerVerdict WithoutDetails(const ServerVerdict& verdict);
}  // namespace detail

}  // namespace paxos
