// The commands of a SessionTable in the log, and every reply that it gives. Each is described once,
// and looks the same in the log, on the network and in traces.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "paxos/base/session_id.h"
#include "paxos/codec/archive.h"

namespace paxos {

// Drawn at random by the client once per session it wants: a retried Open finds its session by it.
struct Nonce {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  friend constexpr auto operator<=>(const Nonce&, const Nonce&) = default;
};

// ---- commands -------------------------------------------------------------------------------

struct OpenSession {
  static constexpr const char* kName = "Open";
  Nonce nonce{};
  std::chrono::milliseconds ttl{};
  friend bool operator==(const OpenSession&, const OpenSession&) = default;
};

// `answered_below`: the client has the final reply of every lower seq, except for those in
// `unanswered`, and will not ask for it again. A long wait thus holds nothing up: once the client
// knows that a call waits, it may name it in `unanswered` (ascending) and raise answered_below past
// it, for as long as its reply has not come.
struct SessionCall {
  static constexpr const char* kName = "Call";
  SessionId session{};
  std::uint64_t seq = 0;  // from 1
  std::uint64_t answered_below = 0;
  std::string payload{};
  std::vector<std::uint64_t> unanswered{};
  friend bool operator==(const SessionCall&, const SessionCall&) = default;
};

// Itself a call with a seq of its own, so a retried Cancel does nothing twice.
struct CancelCall {
  static constexpr const char* kName = "Cancel";
  SessionId session{};
  std::uint64_t seq = 0;
  std::uint64_t answered_below = 0;
  std::uint64_t target = 0;  // the earlier seq to withdraw
  std::vector<std::uint64_t> unanswered{};
  friend bool operator==(const CancelCall&, const CancelCall&) = default;
};

struct RenewSessions {
  static constexpr const char* kName = "Renew";
  std::vector<SessionId> sessions{};
  friend bool operator==(const RenewSessions&, const RenewSessions&) = default;
};

struct CloseSession {
  static constexpr const char* kName = "Close";
  SessionId session{};
  friend bool operator==(const CloseSession&, const CloseSession&) = default;
};

// Ends the sessions whose deadline the log's time has passed.
struct Tick {
  static constexpr const char* kName = "Tick";
  friend bool operator==(const Tick&, const Tick&) = default;
};

using SessionCommand =
    std::variant<OpenSession, SessionCall, CancelCall, RenewSessions, CloseSession, Tick>;

// ---- replies --------------------------------------------------------------------------------

// Only a call's final reply proves that the session was renewed after the call was first sent;
// kSeqTooFar and kAnswered prove nothing of the kind and must not extend a client's belief (S01).
enum class SessionError : std::uint8_t {
  kExpired = 1,     // the session ended or never was; nothing was done
  kSeqTooFar = 2,   // too many calls of it have a reply to fetch: nothing was done, ask again later
  kAnswered = 3,    // seq is below answered_below: its reply is gone
  kTableFull = 4,   // no more sessions; nothing was done, try later
  kCancelled = 5,   // the final reply of a call that was withdrawn
  kBadCommand = 6,  // does not decode, or cancels itself or a later call; nothing was done
};
constexpr bool IsKnown(SessionError error) {
  return error >= SessionError::kExpired && error <= SessionError::kBadCommand;
}
const char* Name(SessionError error);
inline std::string ShortText(SessionError error) { return Name(error); }

// The reply of Open: the session and the TTL it really has (the table may raise it, S17).
struct SessionOpened {
  static constexpr const char* kName = "Opened";
  SessionId session{};
  std::chrono::milliseconds ttl{};
  friend bool operator==(const SessionOpened&, const SessionOpened&) = default;
};

// What a Renew found: the sessions that live on, in the order of the request; the others of the
// request have ended.
struct SessionsRenewed {
  static constexpr const char* kName = "Renewed";
  std::vector<SessionId> alive{};
  friend bool operator==(const SessionsRenewed&, const SessionsRenewed&) = default;
};

struct SessionClosed {
  static constexpr const char* kName = "Closed";
  friend bool operator==(const SessionClosed&, const SessionClosed&) = default;
};

// The reply of Cancel: the final reply of the target, which says who won: its grant, or kCancelled.
// (kAnswered if the client had said before that it had the target's reply.)
struct CallCancelled {
  static constexpr const char* kName = "CallCancelled";
  std::string target_reply{};  // an encoded SessionResult
  friend bool operator==(const CallCancelled&, const CallCancelled&) = default;
};

// The user's own bytes.
struct CallAnswered {
  static constexpr const char* kName = "Answered";
  std::string payload{};
  friend bool operator==(const CallAnswered&, const CallAnswered&) = default;
};

// The reply of Tick: the sessions it ended, in order of (deadline, id).
struct SessionsEnded {
  static constexpr const char* kName = "Ended";
  std::vector<SessionId> ended{};
  friend bool operator==(const SessionsEnded&, const SessionsEnded&) = default;
};

// Every reply that leaves the table (Applied::reply, SessionReply::reply) is one of these, encoded.
using SessionResult = std::variant<SessionError, SessionOpened, SessionsRenewed, SessionClosed,
                                   CallCancelled, CallAnswered, SessionsEnded>;

std::string EncodeCommand(const SessionCommand& command);
std::string EncodeResult(const SessionResult& result);

// In the log, a call with a CallContext::user is this byte, the user, and the SessionCall. It is no
// SessionCommand, so that no client can send it.
inline constexpr char kCallOfUser = 0x40;
std::string EncodeCallOf(const std::string& user, const SessionCall& call);

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(Nonce, high, low);
PAXOS_SERIALIZE(OpenSession, nonce, ttl);
PAXOS_SERIALIZE(SessionCall, session, seq, answered_below, payload, unanswered);
PAXOS_SERIALIZE(CancelCall, session, seq, answered_below, target, unanswered);
PAXOS_SERIALIZE(RenewSessions, sessions);
PAXOS_SERIALIZE(CloseSession, session);
PAXOS_SERIALIZE(Tick);
PAXOS_SERIALIZE(SessionOpened, session, ttl);
PAXOS_SERIALIZE(SessionsRenewed, alive);
PAXOS_SERIALIZE(SessionClosed);
PAXOS_SERIALIZE(CallCancelled, target_reply);
PAXOS_SERIALIZE(CallAnswered, payload);
PAXOS_SERIALIZE(SessionsEnded, ended);

}  // namespace paxos
