// Decides when a server is cut off, so that it sends its clients away at every door. Their locks
// run out at the majority meanwhile, and most clients try another server only on a new connection.
//
// It goes by the age of the state [R2], which also grows at a server that hears the leader and is
// not heard. With a check of the age once a second, and default election time-outs:
//
//   confirmed        next check      overdue                 cut off
//   ────┼────────────────┼──────────────┼───────────────────────┼────>
//       0               1 s           1.5 s                    3 s
//
// The last span is the patience. It begins when the server notices, so a process that was paused
// has time to ask. It begins again with each new leader, so a slow election has time to end.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "paxos/time.h"
#include "paxos/types.h"

namespace lockservice::detail {

class QuorumWatch {
 public:
  // A leader as this server knows it. The ballot tells two terms of one node apart.
  struct Leader {
    paxos::NodeId node{};
    paxos::Ballot promised{};
    friend bool operator==(const Leader&, const Leader&) = default;
  };

  // A server that makes no checks of its age never counts as cut off.
  explicit QuorumWatch(std::optional<paxos::Duration> check_interval,
                       paxos::Duration election_timeout_max = {})
      : check_interval_(check_interval),
        check_time_max_(
            std::max<paxos::Duration>(election_timeout_max, std::chrono::milliseconds{500})) {}

  // Returns when to call it again at the latest. `age`: none if the state was never confirmed.
  paxos::Instant Observe(paxos::Instant now, std::optional<paxos::Duration> age,
                         std::optional<Leader> leader);

  [[nodiscard]] bool is_cut_off() const { return is_cut_off_; }
  [[nodiscard]] paxos::Duration check_time_max() const { return check_time_max_; }

 private:
  std::optional<paxos::Duration> check_interval_;
  paxos::Duration check_time_max_;
  Leader last_leader_{};
  paxos::Instant patient_until_ = paxos::kNever;  // kNever: no confirmation is overdue
  bool is_cut_off_ = false;
};

}  // namespace lockservice::detail
