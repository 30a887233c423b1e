// The judge of progress: while a majority is whole and can connect, each group answers a call and a
// question of each client within kAnswerMax (tag NO-SERVICE). It goes by the faults that were
// injected and by what clients see, and never by what a server says of itself.
//
// Each fault impairs one server, and a group has three voters. So a majority is left while at most
// one server is impaired. A client that reaches only some of three whole servers must be served
// too. The time counts from when a fault last began or ended.
//
// No answer is demanded in these cases:
//  - Two servers have a fault, even if it only slows them down. Or one has, while clients are kept
//    from some servers.
//  - A server's write was torn or has failed, and some voter has had a fault in the last 10 s [N2].
//  - A group with two voters has a fault that began after the operator's `remove` did.
//  - The cluster has only one server, and that has a fault.
//  - The cluster is not ready yet after a disaster.
#pragma once

#include "sim/real/world.h"

namespace paxos::sim::real {

class Availability {
 public:
  // After a crash, a server waits up to 30 s for a voter that is connected but hangs [N2].
  static constexpr Duration kAnswerMax = seconds{45};

  explicit Availability(World& world) : world_(world) {}

  // Several times a second.
  void Check();
  // A client has waited for seconds, although it should be answered. Or a server is out, and a
  // group has taken no call since the operator began to shrink it. The director then lets no fault
  // begin or end, so that an outage shows, however short the faults were drawn.
  [[nodiscard]] bool IsOverdue() const { return is_overdue_; }
  // What a server had written before this time is chosen, and all voters have it.
  [[nodiscard]] Time settled_until() const { return settled_until_; }

 private:
  [[nodiscard]] bool MustServe(const Group& group) const;
  void CheckClient(const ClientUnit& client);
  void FollowCalm();

  World& world_;
  bool is_overdue_ = false;
  Time calm_since_{};
  Time settles_{};
  Time settled_until_{};
};

}  // namespace paxos::sim::real
