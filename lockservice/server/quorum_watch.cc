#include "lockservice/server/quorum_watch.h"

#include <utility>

namespace lockservice::detail {

paxos::Instant QuorumWatch::Observe(paxos::Instant now, std::optional<paxos::Duration> age,
                                    std::optional<Leader> leader) {
  if (!check_interval_) return paxos::kNever;
  const bool has_new_leader = leader && std::exchange(last_leader_, *leader) != *leader;
  const paxos::Duration overdue = *check_interval_ + check_time_max_;
  if (age && *age < overdue) {
    patient_until_ = paxos::kNever;
    is_cut_off_ = false;
    return now + (overdue - *age);
  }
  if (has_new_leader || patient_until_ == paxos::kNever) patient_until_ = now + 3 * check_time_max_;
  is_cut_off_ = now >= patient_until_;
  return is_cut_off_ ? paxos::kNever : patient_until_;
}

}  // namespace lockservice::detail
