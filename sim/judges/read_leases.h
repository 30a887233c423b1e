// Rule L1, judged in true time:
//
//   While a leader would answer a read by its lease, no higher ballot can choose anything behind
//   that leader's prefix: none leads from a slot there, or has proposed in one.
//
// That breaks only when several things meet. So the voter's part is also judged by itself: a grant
// is on its disk (INV-5), and no Promise of a higher ballot leaves it before a clock that is as
// fast as allowed has counted the grant down, restarts or not, unless the leader has ended the
// lease. And the leader's: it holds a lease only while the grants of a quorum have not run out.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sim/world/clock.h"
#include "sim/world/observer.h"

namespace paxos::sim {

// The ack that a message is, or has in it; null for other messages.
const HeartbeatAck* AckIn(const Message& message);

class ReadLeaseJudge final : public Observer {
 public:
  // Without `drift_max`, clocks have no bounds, and nothing is asked that depends on them. `views`
  // must outlive the judge.
  ReadLeaseJudge(std::optional<Clock::PartsPerMillion> drift_max, const NodeViews& views)
      : drift_max_(drift_max), views_(views) {}

  void OnStop(NodeId node) override { leaders_.erase(node); }
  void OnSend(const Envelope& envelope) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  void OnGrant(NodeId voter, const ReadLeaseAck& grant);
  void CheckPromise(NodeId voter, const Promise& promise);
  void CheckLeader(NodeId leader) const;

  std::optional<Clock::PartsPerMillion> drift_max_;
  const NodeViews& views_;
  std::set<NodeId> leaders_;
  std::map<Ballot, Slot> reach_;  // the highest slot in which each ballot could choose
  std::map<NodeId, std::map<Ballot, Time>> bound_until_;     // at the least
  std::map<std::pair<NodeId, Ballot>, Time> granted_until_;  // at the most
  std::set<Ballot> ended_;
};

}  // namespace paxos::sim
