// Asks one peer at a time for the chosen slots this node lacks. Liveness only.
//
// It begins with the source, the peer that said that the slots are chosen. The source may be unable
// to read them, or be cut off in this direction. So after a refusal, or two requests without an
// answer, the other peers are asked in turn. The peer that delivers is asked first for the next
// slots, and peers that have refused come before silent ones. So a silent peer costs one time-out,
// and not one for each gap in the others' logs.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "paxos/core/message.h"
#include "paxos/time.h"

namespace paxos {

class CatchUp {
 public:
  // `at` knows every slot up to `target` chosen. The newest word wins: an older source may be dead.
  // If it knows less than an older one, that one is asked next.
  void Want(Slot target, NodeId at);

  // The request to send now, if any: one is outstanding at a time, and repeated as BackOff says.
  std::optional<FetchChosen> NextFetch(Instant now, Slot prefix, Duration interval);
  // Who gets the request that NextFetch has just returned; NodeId{} if there is no peer.
  [[nodiscard]] NodeId Whom(const std::vector<NodeId>& nodes, NodeId self) const;

  // `peer` has delivered slots that were missing.
  void StayWith(NodeId peer);
  // `peer` cannot give the first missing slot. The next request is due at once, but only once for
  // each peer and slot, since the slot may survive nowhere.
  void OnRefused(NodeId peer);
  // `peer` will have an answer later, and it is costly to make: nobody else is to be asked.
  void WaitFor(NodeId peer);

  [[nodiscard]] NodeId at() const { return at_; }
  [[nodiscard]] Slot target() const { return target_; }
  // NextFetch has asked for the slot after `prefix` before.
  [[nodiscard]] bool HasAskedAfter(Slot prefix) const { return asked_from_ == prefix.next(); }
  [[nodiscard]] bool IsBehind(Slot prefix) const { return target_ > prefix; }
  // When to try again, if the answer does not come.
  [[nodiscard]] Instant next_retry(Slot prefix, Duration interval) const {
    return IsBehind(prefix) ? asked_ + BackOff(interval, tries_) : kNever;
  }

  friend bool operator==(const CatchUp&, const CatchUp&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, CatchUp& c, unsigned /*version*/) {
    ar& Named("target", c.target_) & Named("at", c.at_) & Named("asked", c.asked_) &
        Named("asked_from", c.asked_from_) & Named("tries", c.tries_) &
        Named("refused", c.refused_) & Named("is_due", c.is_due_) &
        Named("preferred", c.preferred_) & Named("preferred_until", c.preferred_until_) &
        Named("knows_target", c.knows_target_);
  }

 private:
  static constexpr std::size_t kTriesAtTheFirst = 2;

  Slot target_;
  NodeId at_;
  NodeId knows_target_;  // the peer that has named `target_`

  Instant asked_{};
  Slot asked_from_;           // the first slot of the outstanding request; 0 = none
  std::size_t tries_ = 0;     // to get it
  std::set<NodeId> refused_;  // who cannot give it
  bool is_due_ = false;       // the outstanding request was refused

  // The source and the peers that have answered, in the order in which they are asked.
  std::vector<NodeId> preferred_;
  // Later slots are asked of the source again. Under load, a node that stayed with a follower would
  // trail the leader for ever, and never vote.
  Slot preferred_until_;
};

}  // namespace paxos
