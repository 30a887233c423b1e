// What comes of a call of a SessionClient (paxos/session/client.h).
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "paxos/session/client_calls.h"

namespace paxos {

enum class CallFailure : std::uint8_t {
  kTimedOut = 1,  // not answered in time and withdrawn: it has no effect
  kCancelled,     // withdrawn by Cancel: it has no effect
  kSessionLost,   // the session ended (or may have, S14): nothing of it is held for certain
  kNoSession,     // no session is open; what became of a call that Close overtook is unknown
  kUnreachable,   // no answer (in time); the outcome is unknown
  kOverloaded,    // a bound of this client or the cluster: nothing was done, try later
  kRefused,       // malformed or not permitted; the message says what
};
constexpr bool IsKnown(CallFailure failure) {
  return CallFailure::kTimedOut <= failure && failure <= CallFailure::kRefused;
}
const char* Name(CallFailure failure);
inline std::string ShortText(CallFailure failure) { return Name(failure); }

struct CallError {
  static constexpr const char* kName = "CallError";
  CallFailure why{};
  std::string message{};
  ErrorReason reason{};  // of the refusal that caused it
  friend bool operator==(const CallError& a, const CallError& b) {
    return a.why == b.why && a.message == b.message;
  }
};
inline ErrorReason ReasonOf(const CallError& error) { return error.reason; }

// Ensure: at least this much validity was left when it completed.
struct Ensured {
  static constexpr const char* kName = "Ensured";
  Instant valid_until{};
  friend bool operator==(const Ensured&, const Ensured&) = default;
};

using CallEnd =
    std::variant<CallError, SessionOpened, SessionClosed, CallAnswered, QuestionAnswered, Ensured>;

struct EndedCall {
  CallId call{};
  CallEnd end{};
  // kNobody: its caller was told before that nothing is certain, or there was none (CallUnheard).
  // Only answers to calls come so.
  Audience audience = Audience::kUser;
  std::string asked{};                   // the payload of the call or question, if it was answered
  WhenLate when_late = WhenLate::kGoOn;  // as the call was made

  // The call was withdrawn, and took effect all the same, after its caller had been told that
  // nothing is certain: undo what it did.
  [[nodiscard]] bool IsToBeUndone() const {
    return audience == Audience::kNobody && when_late == WhenLate::kWithdraw;
  }
};

PAXOS_SERIALIZE(CallError, why, message);
PAXOS_SERIALIZE(Ensured, valid_until);

}  // namespace paxos
