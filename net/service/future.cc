#include "net/service/future.h"

#include "net/loop/loop.h"

namespace paxos::service {

using net::detail::LoopThreadMark;

LoopThread::LoopThread() : was_one_(std::exchange(LoopThreadMark(), true)) {}
LoopThread::~LoopThread() { LoopThreadMark() = was_one_; }

bool IsLoopThread() { return LoopThreadMark() || net::detail::Loop::IsHostedByThisThread(); }

Status WouldWaitForItself() {
  return Status(ErrorCode::kInvalidArgument,
                "Future::get was called in a callback or in the state machine, or in a handler of "
                "their io_context, where it would keep the answer from coming: pass a callback to "
                "the call instead. The call itself goes on")
      .WithReason(ErrorReason::kGoesOn);
}

Status detail::BelongsToParent() {
  return {
      ErrorCode::kUnavailable,
      "this process is a forked child, and the object belongs to its parent: make one of your own"};
}

void ReportUnread(const Log& log, const Status& error) {
  if (!log) return;
  log(Severity::kWarning,
      "a call failed, and its Future was dropped unread: call get() on it, or pass a callback. The "
      "error was: " +
          error.message());
}

}  // namespace paxos::service
