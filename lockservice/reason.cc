#include "lockservice/reason.h"

#include "lockservice/protocol.h"

namespace lockservice::detail {

paxos::Status ReadRefusal(const Refused& refused) {
  using paxos::ErrorCode;
  using paxos::ErrorReason;
  const ErrorReason reason = ReasonOf(refused);
  if (reason == ErrorReason::kOldServers || reason == ErrorReason::kLogFull)
    return paxos::Status(ErrorCode::kOverloaded, refused.why).WithReason(reason);
  if (reason != ErrorReason::kForbidden && !ForbidsSession(reason))
    return {ErrorCode::kInvalidArgument, refused.why};
  return paxos::Status(ErrorCode::kNotPermitted,
                       std::string(refused.why).erase(0, kForbidden.size()))
      .WithReason(ForbidsSession(reason) ? ErrorReason::kSessionForbidden
                                         : ErrorReason::kUnspecified);
}

}  // namespace lockservice::detail
