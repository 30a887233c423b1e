#include "service/client/call_errors.h"

#include <utility>

#include "net/runtime.h"
#include "service/common/protocol.h"

namespace paxos::service::detail {

namespace {

constexpr Duration kNoticeHolds = std::chrono::seconds{1};
constexpr const char* kMayTakeEffect = ". The call may have taken effect, or may still do so";

// [X1] The session client reports a refusal only once no sending of a call can take effect.
Status StatusOfRefusal(const CallError& error) {
  const ErrorReason reason = ReasonOf(error);
  if (reason == ErrorReason::kReplyTooLarge)
    return Status(ErrorCode::kInternal, error.message).WithReason(reason);
  const Status refusal = Status(ErrorCode::kInvalidArgument, error.message).WithoutEffect();
  return reason == ErrorReason::kOldServers ? refusal.WithReason(reason) : refusal;
}

std::string WithinText(Duration limit) {
  return "no answer within " + std::to_string(limit / milliseconds{1}) + " ms";
}

}  // namespace

Status WithEffectOf(AwaitedCall::Kind kind, const Status& failure) {
  if (kind == AwaitedCall::Kind::kCall) return failure;
  return kind == AwaitedCall::Kind::kQuestion ? failure.WithoutEffect()
                                              : failure.WithUnknownEffect();
}

Status Cancelled(std::string message) {
  return Status(ErrorCode::kTimeout, std::move(message)).WithReason(ErrorReason::kCancelled);
}

void CallErrors::OnLost(const Status& why) {
  const bool names_server = why.message().find(server_.endpoint) != std::string::npos;
  trouble_ = names_server ? why.message() : server_.endpoint + ": " + why.message();
  needs_no_advice_ =
      why.reason() == ErrorReason::kNoSuchGroup || why.reason() == ErrorReason::kOldServers;
}

void CallErrors::OnBusy(const std::string& notice) {
  slow_ = server_.endpoint + " says that " + notice;
  slow_until_ = net::Now() + kNoticeHolds;
}

void CallErrors::OnAnswer(const SessionAnswer& answer, AwaitedCall* awaited) {
  const auto* not_leader = std::get_if<NotLeader>(&answer);
  if (not_leader != nullptr && !not_leader->leader)
    trouble_ = server_.endpoint + " knows no leader";
  if (std::holds_alternative<CommandResult>(answer) || std::holds_alternative<CallWaits>(answer))
    trouble_.clear();
  if (awaited == nullptr) return;
  const auto* retry = std::get_if<RetryReason>(&answer);
  awaited->delay = Delay::kUnknown;
  awaited->delay_told_on = server_.link;
  if (std::holds_alternative<CallWaits>(answer)) awaited->delay = Delay::kWaits;
  if (retry != nullptr && *retry == RetryReason::kWaitsUnwatched) awaited->delay = Delay::kWaits;
  if (retry != nullptr && *retry == RetryReason::kOverloaded) awaited->delay = Delay::kOverloaded;
}

Status CallErrors::Explain(const CallError& error, const AwaitedCall& awaited,
                           bool is_connected) const {
  const std::string unsure = awaited.kind == Kind::kCall ? kMayTakeEffect : "";
  if (awaited.is_of_another_cluster) {
    if (error.why == CallFailure::kCancelled) return other_cluster_.WithoutEffect();
    return other_cluster_.WithMessage(other_cluster_.message() +
                                      ". The call may have taken effect in the former cluster");
  }
  switch (error.why) {
    case CallFailure::kRefused:
      return StatusOfRefusal(error);
    case CallFailure::kOverloaded:
      return Status(ErrorCode::kOverloaded, error.message + ". Nothing was done: try again later")
          .WithoutEffect();
    case CallFailure::kTimedOut:
    case CallFailure::kCancelled:
      return ExplainWithdrawal(awaited);
    case CallFailure::kUnreachable:
      if (awaited.is_cancelled)
        return Cancelled("it was cancelled, but no server has confirmed that" + unsure);
      return Status(ErrorCode::kTimeout,
                    WithinText(awaited.limit) + WhyUnanswered(awaited, is_connected))
          .WithReason(ErrorReason::kNoAnswer);
    default:
      if (awaited.is_cancelled) return Cancelled(error.message + unsure);
      return {ErrorCode::kTimeout, error.message + unsure};
  }
}

Status CallErrors::ExplainWithdrawal(const AwaitedCall& awaited) const {
  if (awaited.is_cancelled)
    return Cancelled("it was cancelled in time, and has no effect").WithoutEffect();
  const std::string cause = WhatIsSlow().empty() ? trouble_ : WhatIsSlow();
  const std::string why = cause.empty() ? "" : " (" + cause + ")";
  return Status(ErrorCode::kTimeout,
                WithinText(awaited.limit) + why + ", so the call was withdrawn. It has no effect")
      .WithReason(ErrorReason::kNoAnswer)
      .WithoutEffect();
}

// What a server has said counts only while the client is still connected to that server.
std::string CallErrors::WhyUnanswered(const AwaitedCall& awaited, bool is_connected) const {
  const bool is_current = is_connected && awaited.delay_told_on == server_.link;
  const bool goes_on = awaited.kind == Kind::kCall && !awaited.is_withdrawn_when_late;
  if (is_current && goes_on && awaited.delay == Delay::kWaits) {
    return ". The call was applied, and waits in the state machine for a late reply. It goes on "
           "waiting until it gets one or the client is closed, but you will not be told of that "
           "reply. Raise the time-out to wait longer";
  }
  const std::string unsure = awaited.kind == Kind::kCall ? kMayTakeEffect : "";
  if (const std::string slow = WhatIsSlow(); !slow.empty()) return ". " + slow + unsure;
  if (is_current && awaited.delay == Delay::kOverloaded)
    return ". " + server_.endpoint + " is overloaded, or its log is full: see its status" + unsure;
  if (is_connected && replied_at_ > net::Now() - std::min(kNoticeHolds, awaited.limit / 2))
    return ". Other calls get their replies: keep fewer in flight, or raise the time-out" + unsure;
  if (!has_connected_ && needs_no_advice_) return " (" + trouble_ + ")" + unsure;
  return (trouble_.empty() ? "" : " (" + trouble_ + ")") +
         (has_connected_ ? ". A majority of the servers must be up, or in a new cluster all"
                         : ". No server was reached: check that they run, and that these are their "
                           "addresses for clients") +
         unsure;
}

std::string CallErrors::WhatIsSlow() const { return net::Now() < slow_until_ ? slow_ : ""; }

}  // namespace paxos::service::detail
