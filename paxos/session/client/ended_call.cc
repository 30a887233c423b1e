#include "paxos/session/client/ended_call.h"

namespace paxos {

const char* Name(CallFailure failure) {
  switch (failure) {
    case CallFailure::kTimedOut:
      return "timed out";
    case CallFailure::kCancelled:
      return "cancelled";
    case CallFailure::kSessionLost:
      return "session lost";
    case CallFailure::kNoSession:
      return "no session";
    case CallFailure::kUnreachable:
      return "unreachable";
    case CallFailure::kOverloaded:
      return "overloaded";
    case CallFailure::kRefused:
      return "refused";
  }
  return "?";
}

}  // namespace paxos
