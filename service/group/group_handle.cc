#include "service/group/group_handle.h"

#include "paxos/status/health.h"
#include "service/group/group.h"

namespace paxos::service::detail {
namespace {

// A program may delete the directory at kNotFound, so only a removal says that.
Status AsFailure(const Status& why) {
  return why.code() == ErrorCode::kNotFound ? Status(ErrorCode::kIo, why.message()) : why;
}

ServerMetrics MetricsInChild() {
  ServerMetrics metrics;
  paxos::detail::SetVerdict(metrics.facts.status, paxos::detail::VerdictOfEnd(BelongsToParent()));
  metrics.facts.status.role = NodeRole::kFailed;
  return metrics;
}

}  // namespace

using paxos::detail::MutexLock;

void GroupHandle::Stop() {
  if (owner_.IsInherited()) return;
  const MutexLock lock(mutex_);
  must_stop_ = true;
  if (phase_ == Phase::kStarted) PostStop();
}

void GroupHandle::PostStop() {
  loop_->Post([group = group_] { group->Stop(); });
}

void GroupHandle::HandOver(NodeId to) {
  const MutexLock lock(mutex_);
  if (phase_ == Phase::kStarted) loop_->Post([group = group_, to] { group->HandOver(to); });
}

std::optional<Status> GroupHandle::WaitFor(Duration time) {
  if (owner_.IsInherited()) return BelongsToParent();
  MutexLock lock(mutex_);
  has_ended_.wait_for(lock, time, [this]() PAXOS_REQUIRES(mutex_) { return outcome_.has_value(); });
  return outcome_;
}

GroupHandle::Phase GroupHandle::phase() const {
  const MutexLock lock(mutex_);
  return phase_;
}

NodeStatus GroupHandle::status() const {
  if (owner_.IsInherited()) return MetricsInChild().facts.status;
  const MutexLock lock(mutex_);
  NodeStatus status = metrics_.facts.status;
  AddComplaint(status);
  return status;
}

ServerMetrics GroupHandle::metrics() const {
  if (owner_.IsInherited()) return MetricsInChild();
  const MutexLock lock(mutex_);
  ServerMetrics metrics = metrics_;
  AddComplaint(metrics.facts.status);
  return metrics;
}

void GroupHandle::AddComplaint(NodeStatus& status) const {
  if (machine_ != nullptr)
    paxos::detail::AddWait(status, machine_->Complaint(), VerdictCause::kSlowMachine);
}

bool GroupHandle::is_lead_chosen() const {
  const MutexLock lock(mutex_);
  return phase_ == Phase::kStarted && metrics_.is_lead_chosen;
}

std::optional<MembersStatus> GroupHandle::MembersIfLed() const {
  const MutexLock lock(mutex_);
  if (phase_ != Phase::kStarted || !metrics_.facts.status.leader) return std::nullopt;
  return metrics_.facts.members;
}

// ---- the group's life -----------------------------------------------------------------------

void GroupHandle::OnOpening(net::detail::Loop& loop, const WatchedMachine& machine, Log log) {
  const MutexLock lock(mutex_);
  loop_ = &loop;
  machine_ = &machine;
  log_ = std::move(log);
  paxos::detail::SetVerdict(metrics_.facts.status, paxos::detail::VerdictOfReplay());
}

void GroupHandle::OnStarted(Group& group) {
  const MutexLock lock(mutex_);
  phase_ = Phase::kStarted;
  group_ = &group;
  if (must_stop_) PostStop();
}

void GroupHandle::Publish(ServerMetrics metrics) {
  const MutexLock lock(mutex_);
  metrics_ = std::move(metrics);
}

void GroupHandle::End(Ending ending, const Status& why) {
  ending == Ending::kRemoved ? EndFor(Cause::kRemoval, why) : EndFor(Cause::kFailure, why);
}

// The log may throw at the very line that announces another end, and must not hide that one.
void GroupHandle::EndFor(Cause cause, const Status& why) {
  MutexLock lock(mutex_);
  if (loop_ != nullptr) loop_->Stop();
  if (cause_ > Cause::kCallback || cause_ == cause) return;
  cause_ = cause;
  why_ = cause == Cause::kRemoval ? why : AsFailure(why);
  const Log log = log_;
  lock.unlock();
  if (!log) return;
  log(cause == Cause::kRemoval ? Severity::kInfo : Severity::kError,
      "the service ends: " + why.message());
}

Status GroupHandle::why() const {
  const MutexLock lock(mutex_);
  return why_;
}

void GroupHandle::OnLastTurn() {
  const MutexLock lock(mutex_);
  NodeStatus& status = metrics_.facts.status;
  if (status.role == NodeRole::kLeader) status.role = NodeRole::kFollower;
  status.leader.reset();
}

void GroupHandle::Conclude(const OnOutcome& on_end) {
  MutexLock lock(mutex_);
  const Status why = why_;
  NodeStatus& status = metrics_.facts.status;
  status.leader.reset();
  paxos::detail::SetVerdict(status, cause_ == Cause::kRemoval ? paxos::detail::VerdictOfRemoval()
                                                              : paxos::detail::VerdictOfEnd(why));
  status.role = NodeRole::kFailed;
  status.failure = why.ok() ? status.verdict.reason : why.message();
  lock.unlock();
  Guarded(on_end)(why);
  lock.lock();
  outcome_ = why_;
  has_ended_.notify_all();
}

void GroupHandle::OnDestroyed() {
  replay_.End();  // the machine may have thrown
  const MutexLock lock(mutex_);
  if (phase_ == Phase::kStarted) phase_ = Phase::kDestroyed;
  loop_ = nullptr;
  machine_ = nullptr;
  log_ = nullptr;
}

}  // namespace paxos::service::detail
