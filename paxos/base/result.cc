#include "quorate/result.h"

namespace paxos {

bool Status::RetryCanHelp() const {
  switch (reason_) {
    case ErrorReason::kUnspecified:
    case ErrorReason::kNoSuchGroup:
    case ErrorReason::kNoTls:
    case ErrorReason::kNoTrunk:
    case ErrorReason::kOutdatedTrunk:
      return code_ == ErrorCode::kUnavailable || code_ == ErrorCode::kOverloaded ||
             code_ == ErrorCode::kConflict || code_ == ErrorCode::kTimeout;
    case ErrorReason::kNoAnswer:
    case ErrorReason::kNoLeader:
    case ErrorReason::kOldServers:
    case ErrorReason::kEarlierChange:
    case ErrorReason::kMembersNotReady:
      return true;
    default:
      return false;
  }
}

Status Status::WithMessage(std::string message) const {
  Status changed = *this;
  if (!ok()) changed.message_ = std::move(message);
  return changed;
}

Status Status::WithReason(ErrorReason reason) const {
  Status changed = *this;
  if (!ok()) changed.reason_ = reason;
  return changed;
}

Status Status::WithoutEffect() const {
  Status changed = *this;
  if (!ok()) changed.may_have_taken_effect_ = false;
  return changed;
}

Status Status::WithUnknownEffect() const {
  Status changed = *this;
  changed.may_have_taken_effect_ = true;
  return changed;
}

void FailOverUnreadError(const Status& error) {
  CheckFailed("RESULT",
              "the program took the value of a Result that holds an error: test the Result first "
              "and read error(), error",
              __FILE__, __LINE__, error.ToString() + '\0');
}

}  // namespace paxos
