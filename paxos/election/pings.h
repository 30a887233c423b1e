// Slow heartbeats. The groups of two hosts share a trunk, whose pings show that the other process
// is alive. So a leader on trunks rests between its heartbeats, and a message of a peer counts for
// as long as the pings go on, up to the length of a rest:
//
//     last message                  pings stop
//   -------+----------------------------+------------------------+--->
//          '-- grace, at most kRestMax -'-- the usual time-out --'
//
// A group that hangs in a living process is missed after the whole grace. Liveness only: a ping
// confirms no read [R1], and extends no lease [L1]. On a *crowded* trunk, messages wait behind
// those of other groups, so the grace is longer.
//
// A leader rests only if it hears the pings of a quorum, no member is on a direct link, and neither
// read leases, a handover nor a change of members need its heartbeats. It does rest while a member
// is down. Otherwise the failure of one host would make all groups send at the full rate.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "paxos/base/named.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos::detail {

// Both ends of a trunk rely on this, so it is part of the trunk's protocol.
inline constexpr Duration kRestMax = std::chrono::seconds{1};

// A rest, and a round trip behind two trunks' buffers each way on a link of 3 Mbit/s.
inline constexpr Duration kCrowdedGraceMax = 6 * kRestMax;

enum class Pings : std::uint8_t { kHeard, kMissed, kCrowded };

class PingedLinks {
 public:
  void On(Instant now, NodeId peer, Pings pings) {
    Link& link = links_[peer];
    link = pings == Pings::kMissed ? Link{std::min(link.until, now), true, link.is_crowded}
                                   : Link{kNever, true, pings == Pings::kCrowded};
  }
  // The next link to the peer may be a direct one.
  void OnLinkDown(Instant now, NodeId peer) {
    std::erase_if(links_, [now](const auto& each) {
      return !each.second.is_up && now - each.second.until > std::chrono::hours{1};
    });
    if (const auto found = links_.find(peer); found != links_.end())
      found->second = {std::min(found->second.until, now), false};
  }

  [[nodiscard]] bool empty() const { return links_.empty(); }
  [[nodiscard]] bool IsOnTrunk(NodeId peer) const { return Find(peer).is_up; }
  [[nodiscard]] bool IsHeard(NodeId peer) const { return Find(peer).until == kNever; }
  [[nodiscard]] bool IsCrowded(NodeId peer) const { return Find(peer).is_crowded; }
  // For a message of `peer` that came at `heard`.
  [[nodiscard]] Duration GraceOf(NodeId peer, Instant heard) const {
    const Link link = Find(peer);
    const Duration most = link.is_crowded ? kCrowdedGraceMax : kRestMax;
    return std::clamp(link.until, heard, heard + most) - heard;
  }

  friend bool operator==(const PingedLinks&, const PingedLinks&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, PingedLinks& p, unsigned /*version*/) {
    ar& Named("links", p.links_);
  }

 private:
  struct Link {
    Instant until{};  // kNever while the pings go on
    bool is_up = false;
    bool is_crowded = false;
    friend bool operator==(const Link&, const Link&) = default;
    friend PAXOS_SERIALIZE(Link, until, is_up, is_crowded);
  };

  [[nodiscard]] Link Find(NodeId peer) const {
    const auto found = links_.find(peer);
    return found == links_.end() ? Link{} : found->second;
  }

  std::map<NodeId, Link> links_;
};

}  // namespace paxos::detail
