// [N2] How long a node that did not stop cleanly waits for the other voters, before it recovers
// without them (doubt.h). Such a node has hardly ever lost anything, and a cluster must start
// although one voter is gone for good. So the wait has an end:
//
//  - It begins when a majority has answered. Nothing could be decided before, and servers that come
//    back from a loss of power do so one after the other.
//  - A voter is excused once it has given no sign of life for the whole wait, 5 s by default.
//  - A voter that is starting, or is connected but does not help, is excused after six such waits.
//
// A leader that answers no read for a whole wait counts as no leader, since it may need this node's
// vote. A node recovers even in a cluster of two voters, where each quorum includes both: the lost
// end of its log may have added a third voter, and only the other voter's promise shows that.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>

#include "paxos/view/replica_view.h"

namespace paxos::detail {

inline Duration WaitForAbsent(const ReplicaOptions& options) {
  return std::max<Duration>(std::chrono::seconds{5}, 10 * options.election_timeout_max);
}
inline Duration WaitForStarting(const ReplicaOptions& options) {
  return 6 * WaitForAbsent(options);
}

class Absences {
 public:
  // The node asks all voters. If no majority has answered for a whole wait, the wait begins anew.
  void OnAsking(const ReplicaView& view) {
    if (!unanswered_since_) unanswered_since_ = view.now;
    if (view.now - *unanswered_since_ >= WaitForAbsent(view.options)) began_.reset();
  }
  void OnMajority(Instant now) {
    unanswered_since_.reset();
    if (!began_) began_ = now;
  }
  void OnSignOfLife(Instant now, NodeId node) { last_sign_[node] = now; }

  [[nodiscard]] bool Excuses(const ReplicaView& view, NodeId node) const {
    if (!began_ || node == view.self()) return false;
    if (view.now - *began_ >= WaitForStarting(view.options)) return true;
    if (view.upgrade.ToldBy(node)) return false;  // it is connected
    const auto sign = last_sign_.find(node);
    const Instant since = sign == last_sign_.end() ? *began_ : std::max(*began_, sign->second);
    return view.now - since >= WaitForAbsent(view.options);
  }

  friend bool operator==(const Absences&, const Absences&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Absences& a, unsigned /*version*/) {
    ar& Named("began", a.began_) & Named("unanswered_since", a.unanswered_since_) &
        Named("last_sign", a.last_sign_);
  }

 private:
  std::optional<Instant> began_;
  std::optional<Instant> unanswered_since_;
  std::map<NodeId, Instant> last_sign_;
};

}  // namespace paxos::detail
