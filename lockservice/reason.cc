#include "lockservice/reason.h"

#include "lockservice/protocol.h"
#include "lockservice/server/clearance.h"

namespace lockservice::detail {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Status;

// A refusal may quote what the client has sent, so only its beginning counts.
Status ReadRefusal(const std::string& why) {
  if (why == kNotUpgraded)
    return Status(ErrorCode::kOverloaded, why).WithReason(ErrorReason::kOldServers);
  if (why.starts_with(kLogIsFull))
    return Status(ErrorCode::kOverloaded, why).WithReason(ErrorReason::kLogFull);
  if (!why.starts_with(kForbidden)) return {ErrorCode::kInvalidArgument, why};
  const Status forbidden(ErrorCode::kNotPermitted, why.substr(kForbidden.size()));
  return why.starts_with(kSessionForbidden) ? forbidden.WithReason(ErrorReason::kSessionForbidden)
                                            : forbidden;
}

bool IsOfAnotherUser(const std::string& why) { return why.ends_with(kOfAnotherUser); }

bool IsAboutEmptyDisk(const Status& verdict) {
  return verdict.message().find("holds writes up to 0,") != std::string::npos;
}

}  // namespace lockservice::detail
