// When leases may end, in true time (INV-17), and how much time reads may say is left (T1).
#include <algorithm>

#include "paxos/check.h"
#include "sim/locks/judge.h"

namespace paxos::sim {

void LockJudge::OnLease(const lockservice::LeaseFacts& lease, LeaseChange change,
                        std::chrono::milliseconds ttl) {
  for (LockSpectator* each : spectators_) each->OnLease(lease, change, ttl);
  KnownSession& known = sessions_[lease.id];
  if (change == LeaseChange::kOpened) {
    known = {.received = first_received_.at(executing_), .opened = current_};
  } else if (ttl != lockservice::kEndless) {
    // A grant after a wait comes by another's command, so the opening call counts.
    if (change != LeaseChange::kServed) known.received = first_received_.at(executing_);
    Time& owed = leases_owed_[lease.id];
    owed = std::max<Time>(change == LeaseChange::kShortened ? Time{} : owed, known.received + ttl);
    known.prolonged = queue_->now();
    known.ttl = *lease.deadline - spec_.locks().log_time();
  } else {
    known.ended = current_;
    if (change == LeaseChange::kExpired) CheckExpiryOf(lease.id);
  }
}

void LockJudge::CheckExpiryOf(lockservice::LeaseId lease) {
  const Duration early = leases_owed_.at(lease) - queue_->now();
  const bool has_lived = early <= options_.clock_slack;
  if (MustHold(has_lived)) PAXOS_CHECK("INV-17", has_lived, lease, early);
  if (works_since_ && runs_since_) CheckEndsInTime(lease, sessions_.at(lease));
}

void LockJudge::OnLogTimeTold(LogTime told, Time received) {
  const ToldLogTime fresh{told, received};
  const Time now = queue_->now();
  if (!told_log_time_ || fresh.MostAt(now) < told_log_time_->MostAt(now)) told_log_time_ = fresh;
  CheckToldLogTime(spec_.locks().log_time());
}

// [T1] Otherwise any lease could end before the time that its holder has read is over.
void LockJudge::CheckToldLogTime(LogTime reached) {
  if (!told_log_time_) return;
  const Duration ahead = reached - told_log_time_->MostAt(queue_->now());
  const bool is_bound = ahead <= options_.clock_slack;
  if (MustHold(is_bound)) PAXOS_CHECK("T1", is_bound, told_log_time_->told, reached, ahead);
  if (!is_bound) told_log_time_.reset();  // counted once
}

}  // namespace paxos::sim
