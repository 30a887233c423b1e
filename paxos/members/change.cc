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

}  // namespace paxos
