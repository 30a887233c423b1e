#include "paxos/members/change.h"

namespace paxos {

bool IsKnown(ChangeState state) { return state <= ChangeState::kRefused; }

std::string ShortText(ChangeState state) {
  switch (state) {
    case ChangeState::kDone:
      return "done";
    case ChangeState::kUnderWay:
      return "under way";
    case ChangeState::kNotLeader:
      return "not leader";
    case ChangeState::kRefused:
      return "refused";
  }
  return "unknown";
}

ErrorReason ReasonOf(const ChangeAnswer& answer) {
  if (answer.state != ChangeState::kRefused) return ErrorReason::kUnspecified;
  return detail::ReasonOr(answer.reason, detail::Said::kChange, answer.text);
}

}  // namespace paxos
