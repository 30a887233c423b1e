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
  const auto says = [&](const char* words) { return answer.text.find(words) != std::string::npos; };
  if (says(detail::kEarlierChangeWords)) return ErrorReason::kEarlierChange;
  if (says(detail::kOldMembersWords)) return ErrorReason::kOldServers;
  const bool lacks_member = says(detail::kQuorumLostWords) || says(detail::kMemberDownWords) ||
                            says(detail::kNoSuccessorWords) || says(detail::kNoVoterWords) ||
                            says(detail::kHandOverFailedWords);
  return lacks_member ? ErrorReason::kMembersNotReady : ErrorReason::kUnspecified;
}

}  // namespace paxos
