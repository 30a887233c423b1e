// What a leader knows of the other members from their answers to its heartbeats: who is there, and
// whose log keeps up. It decides who is promoted or handed over to, and when. Liveness only.
#pragma once

#include <map>
#include <optional>

#include "paxos/election/pings.h"
#include "paxos/members/change.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Followers {
 public:
  explicit Followers(const ReplicaOptions& options)
      : silence_max_(options.election_timeout_max), probation_(4 * options.election_timeout_max) {}

  // `keeps_up`: it was close behind the leader when the heartbeat left that it answers.
  void OnAck(Instant now, NodeId node, Slot chosen, bool keeps_up) {
    const bool was_ready = IsReady(now, node);
    Seen& seen = seen_[node];
    seen = Seen{chosen, now, was_ready ? seen.ready_since : now, keeps_up};
  }
  // Internal. Called after each ack, and when the pings of its host stop or go on.
  void OnPings(NodeId node, const detail::PingedLinks& pings) {
    if (const auto found = seen_.find(node); found != seen_.end())
      found->second.grace = pings.GraceOf(node, found->second.heard);
  }
  // Its connection has ended, or it has left.
  void OnGone(NodeId node) {
    if (const auto found = seen_.find(node); found != seen_.end()) found->second.keeps_up = false;
  }
  [[nodiscard]] bool IsReady(Instant now, NodeId node) const {
    const auto found = seen_.find(node);
    return found != seen_.end() && found->second.keeps_up &&
           found->second.SilenceAt(now) <= silence_max_;
  }
  // Ready for so long that it is not likely to be on its way out again.
  [[nodiscard]] bool IsSteady(Instant now, NodeId node) const {
    return IsReady(now, node) && now - seen_.at(node).ready_since >= probation_;
  }
  [[nodiscard]] std::optional<MemberHealth> HealthOf(Instant now, NodeId node) const {
    const auto found = seen_.find(node);
    if (found == seen_.end()) return std::nullopt;
    return MemberHealth{found->second.chosen, found->second.SilenceAt(now), IsReady(now, node)};
  }

  friend bool operator==(const Followers&, const Followers&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Followers& f, unsigned /*version*/) {
    ar& Named("seen", f.seen_);
  }

 private:
  struct Seen {
    Slot chosen{};
    Instant heard{};
    Instant ready_since{};
    bool keeps_up = false;
    Duration grace{};
    [[nodiscard]] Duration SilenceAt(Instant now) const {
      return now - std::min(now, heard + grace);
    }
    friend bool operator==(const Seen&, const Seen&) = default;
    friend PAXOS_SERIALIZE(Seen, chosen, heard, ready_since, keeps_up, grace);
  };

  Duration silence_max_;
  Duration probation_;
  std::map<NodeId, Seen> seen_;
};

}  // namespace paxos
