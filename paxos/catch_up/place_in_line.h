// On a crowded trunk (election/pings.h), the answer to a fetch waits for its turn among those of
// other groups, for any time. Another peer that was asked meanwhile would send the same again. So
// the request stays with its peer for as long as that shows signs of life. Liveness only.
#pragma once

#include "paxos/base/named.h"
#include "paxos/election/pings.h"

namespace paxos::detail {

class PlaceInLine {
 public:
  void OnAsked(Instant now, NodeId peer) {
    if (peer != peer_) heard_ = now;
    peer_ = peer;
    asked_ = now;
  }
  void OnHeard(Instant now, NodeId peer) {
    if (peer == peer_) heard_ = now;
  }
  // No answer is awaited any more.
  void Leave() { *this = {}; }

  [[nodiscard]] NodeId peer() const { return peer_; }
  [[nodiscard]] bool Waits(const PingedLinks& pings) const {
    return pings.IsCrowded(peer_) && asked_ - heard_ < kSilenceMax;
  }
  // The request may have been ignored, so it is repeated then.
  [[nodiscard]] Instant HeldUntil(const PingedLinks& pings) const {
    return Waits(pings) ? asked_ + kBetweenTries : Instant::min();
  }

  friend bool operator==(const PlaceInLine&, const PlaceInLine&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, PlaceInLine& p, unsigned /*version*/) {
    ar& Named("peer", p.peer_) & Named("asked", p.asked_) & Named("heard", p.heard_);
  }

 private:
  // Far more than an answer takes once it has its turn.
  static constexpr Duration kBetweenTries = std::chrono::seconds{5};
  static constexpr Duration kSilenceMax = std::chrono::seconds{15};

  NodeId peer_;
  Instant asked_{};
  Instant heard_{};
};

}  // namespace paxos::detail
