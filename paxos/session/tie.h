// A session's id is an index in one cluster's log. A cluster that is made anew under the same name
// gives the same ids to other clients. So a client begins each connection with its *ties*, which
// say what sessions it means, and the server keeps it out of others with those ids [X1].
//
//   client (client/ties.h)                                server (gate.h)
//     | kTieRequest: Question{Ties}  ------------------->  |  they replace the connection's ties
//     | calls, without waiting  ------------------------>  |  kExpired, if a tie does not fit
//     |  <------------ kTieRequest: the cluster's instance |  at once, and again when it gets one
//
// The nonce tells sessions apart also while a cluster has no instance id [N3]. The instance id
// serves where there is no nonce: for adopted sessions, and for the positions of events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "paxos/session/protocol.h"

namespace paxos::detail {

inline constexpr RequestId kTieRequest{~std::uint64_t{1}};

struct Tie {
  SessionId session{};
  std::optional<Nonce> nonce{};  // as the client drew it; none: the client has adopted the session
  InstanceId instance{};         // of the cluster that has confirmed the session; 0: not known
  friend bool operator==(const Tie&, const Tie&) = default;
  friend PAXOS_SERIALIZE(Tie, session, nonce, instance);
};

// The sessions that a client is still closing, and then its newest one.
using Ties = std::vector<Tie>;
inline constexpr std::size_t kTiesMax = 16;

// The answer to kTieRequest has the form of a call's reply, which every protocol can carry.
inline SessionResult InstanceNotice(InstanceId instance) { return CallAnswered{Encode(instance)}; }

// 0: the server knows of no instance id, or has refused to say.
inline InstanceId InstanceIn(const SessionAnswer& notice) {
  const auto* result = std::get_if<CommandResult>(&notice);
  const auto* reply = result != nullptr ? std::get_if<CallAnswered>(&result->result) : nullptr;
  if (reply == nullptr) return {};
  return Decode<InstanceId>(reply->payload).value_or(InstanceId{});
}

// A server without an id may only be lagging, so that proves nothing.
constexpr bool AreOtherInstances(InstanceId a, InstanceId b) {
  return a != InstanceId{} && b != InstanceId{} && a != b;
}

}  // namespace paxos::detail
