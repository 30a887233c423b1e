// What clients and servers say to each other about sessions, besides the commands in command.h. The
// client half (client.h) asks, and the server half (server.h) answers. Each type is described once
// here, and looks the same on every connection.
//
// A service without a protocol of its own sends SessionRequest and SessionResponse, one in each
// message. Another one builds its requests and responses from the types in them, and from what it
// adds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "paxos/codec/archive.h"
#include "paxos/core/reasons.h"
#include "paxos/session/command.h"
#include "paxos/types.h"

namespace paxos {

// Pairs an answer with its request; chosen by the client, unique on its connection.
using RequestId = StrongId<struct RequestTag>;

// Asks that a session lives on. The leader gathers many into one RenewSessions.
struct KeepAlive {
  static constexpr const char* kName = "KeepAlive";
  SessionId session{};
  friend bool operator==(const KeepAlive&, const KeepAlive&) = default;
};

// Belongs to no session and changes nothing, so it may be answered more than once: a read, say.
struct Question {
  static constexpr const char* kName = "Question";
  std::string payload{};
  friend bool operator==(const Question&, const Question&) = default;
};

using SessionRequestBody =
    std::variant<OpenSession, SessionCall, CancelCall, KeepAlive, CloseSession, Question>;
struct SessionRequest {
  static constexpr const char* kName = "SessionRequest";
  RequestId id{};
  SessionRequestBody body{};
  friend bool operator==(const SessionRequest&, const SessionRequest&) = default;
};

// ---- answers --------------------------------------------------------------------------------

// A command was applied. To a KeepAlive: SessionsRenewed that lists the session, or
// SessionError::kExpired.
struct CommandResult {
  static constexpr const char* kName = "Result";
  SessionResult result{};
  CommandIndex index{};  // the command that gave this answer; a repeated one has its own
  friend bool operator==(const CommandResult&, const CommandResult&) = default;
};

// A call was applied and has no reply yet; its CommandResult follows with the same request id.
struct CallWaits {
  static constexpr const char* kName = "Waiting";
  friend bool operator==(const CallWaits&, const CallWaits&) = default;
};

// Ask another node. `address` is where clients reach the leader, if known.
struct NotLeader {
  static constexpr const char* kName = "NotLeader";
  std::optional<NodeId> leader{};
  std::string address{};
  friend bool operator==(const NotLeader&, const NotLeader&) = default;
};

// Nothing was done, or its outcome is unknown here: ask again with the same (session, seq).
enum class RetryReason : std::uint8_t {
  kOverloaded = 1,      // a bound was reached; nothing was done
  kOutcomeUnknown = 2,  // leadership was lost with it in flight
  kSuperseded = 3,      // lost in a leader change; nothing was done
  kWaitsUnwatched = 4,  // it was applied and waits, but too many wait here to be told of their end
};
constexpr bool IsKnown(RetryReason reason) {
  return RetryReason::kOverloaded <= reason && reason <= RetryReason::kWaitsUnwatched;
}
const char* Name(RetryReason reason);
inline std::string ShortText(RetryReason reason) { return Name(reason); }

// Nothing was done, and asking again will not help. For people. A service may say so by itself only
// for what the request says. If the reason lies in its state, an earlier sending may have been let
// in: SessionServer::Refuse finds out. No server knows of a sending that is still in the network:
// a client that has sent the call more than once cancels it before it relies on the refusal.
struct Refused {
  static constexpr const char* kName = "Refused";
  std::string why{};
  ErrorReason reason{};
  friend bool operator==(const Refused& a, const Refused& b) { return a.why == b.why; }
};
inline ErrorReason ReasonOf(const Refused& refused) { return refused.reason; }

// The answer to a Question. The client only hands it on: who has it in another form leaves it
// empty.
struct QuestionAnswered {
  static constexpr const char* kName = "QuestionAnswered";
  std::string payload{};
  friend bool operator==(const QuestionAnswered&, const QuestionAnswered&) = default;
};

using SessionAnswer =
    std::variant<CommandResult, CallWaits, NotLeader, RetryReason, Refused, QuestionAnswered>;
struct SessionResponse {
  static constexpr const char* kName = "SessionResponse";
  RequestId id{};  // the request's
  SessionAnswer answer{};
  friend bool operator==(const SessionResponse&, const SessionResponse&) = default;
};

namespace detail {
// A Service whose state machine keeps a client waiting says why, five times a second, as a refusal
// of request 0. Null: `response` is no such notice.
inline const std::string* BusyNoticeIn(const SessionResponse& response) {
  const auto* notice = std::get_if<Refused>(&response.answer);
  return notice != nullptr && response.id == RequestId{} ? &notice->why : nullptr;
}
}  // namespace detail

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(KeepAlive, session);
PAXOS_SERIALIZE(Question, payload);
PAXOS_SERIALIZE(SessionRequest, id, body);
PAXOS_SERIALIZE(CommandResult, result, index);
PAXOS_SERIALIZE(CallWaits);
PAXOS_SERIALIZE(NotLeader, leader, address);
template <class Archive>
void serialize(Archive& ar, Refused& refused, unsigned version) {
  ar& Named("why", refused.why);
  detail::SerializeReason(ar, refused.reason, version);
}
PAXOS_SERIALIZE(QuestionAnswered, payload);
PAXOS_SERIALIZE(SessionResponse, id, answer);

}  // namespace paxos
