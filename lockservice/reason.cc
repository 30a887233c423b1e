#include "lockservice/reason.h"

#include "lockservice/client/members_io.h"
#include "lockservice/protocol.h"

namespace lockservice::detail {

// A message may quote others, so its beginning counts first.
Reason ReasonIn(std::string_view message) {
  if (message == kNotUpgraded) return Reason::kOldServers;
  if (message.starts_with(kNoLeaderAnswers)) return Reason::kNoLeader;
  if (message.starts_with("an earlier change")) return Reason::kEarlierChange;
  if (message.ends_with("does not begin with QRT1") || message.ends_with("no hello in time"))
    return Reason::kOtherProtocol;
  if (message.find(kSessionForbidden) != std::string_view::npos) return Reason::kUnusableSession;
  if (message.find(kForbidden) != std::string_view::npos) return Reason::kNoPermission;
  return Reason::kOther;
}

}  // namespace lockservice::detail
