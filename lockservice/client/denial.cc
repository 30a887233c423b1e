#include "lockservice/client/denial.h"

#include <fmt/format.h>

#include "lockservice/objects/options.h"
#include "lockservice/reason.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Status;

namespace {

constexpr LockTableOptions kDefaults{};
constexpr std::size_t kMiB = std::size_t{1024} * 1024;

// For a Busy or a Denied.
std::string WhoHolds(const auto& busy) {
  std::string who = busy.waiting > 0
                        ? "somebody waits for it"
                        : "kept for a lock-delay, a min-hold or a request for several names";
  if (busy.holder) {
    who = "held by session " + ShortText(busy.holder->session) + " with token " +
          ShortText(busy.holder->token);
    if (!busy.holder->note.empty()) who += " (" + busy.holder->note + ")";
  }
  return who + "; " + std::to_string(busy.waiting) + " waiting";
}

std::string WhoWaitsForWhom(const std::vector<CycleLink>& cycle) {
  std::string text;
  for (const CycleLink& link : cycle) {
    text += "session " + ShortText(link.session) + " (owner " + ShortText(link.owner) + ")" +
            (text.empty() ? "" : ", which") + " waits for " + link.name + " behind ";
  }
  return text + "the first";
}

std::string WhyDenied(const Denied& denied) {
  switch (denied.why) {
    case Denial::kBusy:
      if (denied.limit == 0) return WhoHolds(denied);
      return "too few of its " + std::to_string(denied.limit) + " permits are free; " +
             WhoHolds(denied);
    case Denial::kLimitDiffers:
      return "its holders and waiters use a limit of " + std::to_string(denied.limit) +
             "; ask with the same limit";
    case Denial::kUpgradeConflict:
      return "another holder waits to upgrade; release the lock, and acquire it again";
    case Denial::kDeadlock:
      return "deadlock: " + WhoWaitsForWhom(denied.cycle) + "; release your locks, and try again";
    case Denial::kHeldOtherwise:
      return "the request differs here from what this owner holds or has left behind; permits and "
             "durable locks cannot be changed, so ask for the same names and modes, or release it";
    case Denial::kVersionDiffers:
      if (denied.version == Version{}) return "there is no such value";
      return "the value has version " + ShortText(denied.version) + "; read it again";
    case Denial::kNotHolder:
      return "that token does not hold the lock" + (denied.holder ? "; " + WhoHolds(denied) : "");
    case Denial::kWriteLocked:
      if (denied.version != Version{})
        return "it is the counter of a Redis script, which would give out its numbers again; "
               "delete it through the Redis door, or first replace it by an empty value";
      return "only the holder of its lock may write it; " + WhoHolds(denied);
    case Denial::kNotANumber:
      return "the value is not a decimal number, or the sum does not fit 64 bits";
    case Denial::kFull:
      return fmt::format(
          "the servers have no room for more values; delete some. By default they keep {} values "
          "with {} MiB, of which {} may end with one session",
          kDefaults.values_max, kDefaults.value_bytes_max / kMiB, kDefaults.values_per_session_max);
  }
  return Name(denied.why);
}

ErrorCode CodeOfDenial(Denial why) {
  if (why == Denial::kFull) return ErrorCode::kOverloaded;
  const bool is_mistake =
      why == Denial::kLimitDiffers || why == Denial::kHeldOtherwise || why == Denial::kNotANumber;
  return is_mistake ? ErrorCode::kInvalidArgument : ErrorCode::kConflict;
}

ErrorReason ReasonOfDenial(Denial why) {
  if (why == Denial::kVersionDiffers || why == Denial::kNotHolder) return ErrorReason::kOutdated;
  if (why == Denial::kDeadlock || why == Denial::kUpgradeConflict) return ErrorReason::kDeadlock;
  return ErrorReason::kUnspecified;
}

// [X1] The session client reports a time-out, a withdrawal or a refusal only once no sending of the
// call can take effect any more. The end of a session leaves open what became of its calls.
Status ToStatus(const CallError& error) {
  const Status refusal = detail::ReadRefusal({error.message, error.reason});
  const bool is_session_forbidden = refusal.reason() == ErrorReason::kSessionForbidden;
  switch (error.why) {
    case CallFailure::kTimedOut:
      return Status(ErrorCode::kTimeout, error.message).WithoutEffect();
    case CallFailure::kCancelled:
      return Status(ErrorCode::kConflict, "the wait was withdrawn")
          .WithReason(ErrorReason::kCancelled)
          .WithoutEffect();
    case CallFailure::kSessionLost:
    case CallFailure::kNoSession:
      return Status(ErrorCode::kUnavailable, error.message + "; open another session")
          .WithReason(is_session_forbidden ? refusal.reason() : ErrorReason::kSessionEnded);
    case CallFailure::kUnreachable:
      if (error.reason == ErrorReason::kCancelled)
        return Status(ErrorCode::kConflict, error.message).WithReason(ErrorReason::kCancelled);
      return Status(ErrorCode::kNotFound, "no leader answers: " + error.message)
          .WithReason(ErrorReason::kNoAnswer);
    case CallFailure::kOverloaded:
      return Status(ErrorCode::kOverloaded, error.message)
          .WithReason(refusal.reason())
          .WithoutEffect();
    case CallFailure::kRefused:
      return is_session_forbidden ? refusal : refusal.WithoutEffect();
  }
  return {ErrorCode::kInternal, error.message};
}

// The reply does not say which of the bounds was reached.
Status ToStatus(LockError error) {
  if (error == LockError::kTooManyLocks) {
    return {ErrorCode::kOverloaded,
            fmt::format("{} (by default at most {} for a session or lease, {} in all, {} leases, "
                        "and {} MiB of notes)",
                        Name(error), kDefaults.locks_per_session_max, kDefaults.locks_max,
                        kDefaults.leases_max, kDefaults.note_bytes_max / kMiB)};
  }
  if (error == LockError::kTooManyWaiters) {
    return {ErrorCode::kOverloaded,
            fmt::format("{} (by default at most {} for a session or lease, {} for a lock, and {} "
                        "in all)",
                        Name(error), kDefaults.waits_per_session_max,
                        kDefaults.waiters_per_lock_max, kDefaults.waiters_max)};
  }
  if (error == LockError::kTooManyReentries)
    return {ErrorCode::kInvalidArgument, fmt::format("{} (at most {})", Name(error), kReentryMax)};
  return {ErrorCode::kInvalidArgument, Name(error)};
}

}  // namespace

std::string Explain(const Denied& denied) { return denied.name + ": " + WhyDenied(denied); }

// [S09] What the lock table denies or refuses changes no state.
Status FailureOf(const CallResult& result) {
  if (const auto* error = std::get_if<CallError>(&result)) return ToStatus(*error);
  if (const auto* busy = std::get_if<Busy>(&result))
    return Status(ErrorCode::kConflict, WhoHolds(*busy)).WithoutEffect();
  if (const auto* denied = std::get_if<Denied>(&result)) {
    return Status(CodeOfDenial(denied->why), Explain(*denied))
        .WithReason(ReasonOfDenial(denied->why))
        .WithoutEffect();
  }
  if (const auto* refused = std::get_if<LockError>(&result))
    return ToStatus(*refused).WithoutEffect();
  return {ErrorCode::kInternal, "an answer of another kind"};
}

}  // namespace lockservice
