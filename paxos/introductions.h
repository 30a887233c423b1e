// Rule N1 from within. A node cannot tell that its disk was rolled back, or that the end of its log
// is gone: its peers can, and say so as soon as they are connected. Until then it must not vote,
// for what it promised or accepted may be among what it has forgotten. So a node that starts takes
// no part before it has met all its peers, or has waited for as long as one in reach may need. Who
// is out of reach for so long might as well have forgotten everything itself.
#pragma once

#include <optional>
#include <set>

#include "paxos/codec/named.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Introductions {
 public:
  explicit Introductions(const ReplicaOptions& options)
      : Introductions(options, options.membership) {}
  Introductions(const ReplicaOptions& options, const Membership& members)
      : at_most_(options.introductions_max) {
    if (at_most_ == Duration{}) return;
    for (const NodeId member : members.voters())
      if (member != options.self) unmet_.insert(member);
  }

  // The wait begins when the node first hears anything: the replay before may take long, and no
  // peer can connect meanwhile.
  void OnTime(Instant now) {
    if (!unmet_.empty() && !over_at_) over_at_ = now + at_most_;
  }
  void OnMet(NodeId peer) { unmet_.erase(peer); }
  // A peer knows of members that this node does not: it cannot tell when it has met them all.
  void OnNewerMembers() {
    if (!unmet_.empty()) unmet_.insert(NodeId{});
  }
  [[nodiscard]] bool AreOver(Instant now) const {
    return unmet_.empty() || (over_at_ && now >= *over_at_);
  }

  friend bool operator==(const Introductions&, const Introductions&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Introductions& i, unsigned /*version*/) {
    ar& Named("unmet", i.unmet_) & Named("over_at", i.over_at_);
  }

 private:
  Duration at_most_;
  std::set<NodeId> unmet_;
  std::optional<Instant> over_at_{};
};

}  // namespace paxos
