// Keeps several fetches of slots under way, as many as the link's window allows, and holds what
// arrives early. CatchUp decides whom to ask for the first missing slot, and when to ask again.
// Liveness only.
//
// The first request asks for the whole gap, which one answer mostly covers. If that answer is cut
// short, it shows how large entries are, and the fetch becomes *deep*: each further request goes
// to the peer that has answered, and is for as many slots as should fit an answer. What an answer
// leaves out is asked for next.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "paxos/catch_up/early_entries.h"
#include "paxos/catch_up/pipeline.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

class SlotsAhead {
 public:
  // When a request to peer() that covers `first` has left, if one is under way.
  [[nodiscard]] std::optional<Instant> AwaitedSince(Slot first) const;
  // The request for the first missing slot, in place of `wanted`. A deep fetch sends it to peer().
  FetchChosen AskFirst(const ReplicaView& view, const FetchChosen& wanted);
  // A further request to peer() for slots up to `target`, if the link has room for one.
  std::optional<FetchChosen> AskAhead(const ReplicaView& view, Slot target);
  // No answer is awaited any more, and the next request asks for the whole gap.
  void Restart();
  // Restarts, and forgets what was measured of the link to peer().
  void ForgetPeer();

  // Returns true if it has kept the entries, which are then learned from early().
  bool OnRange(const ReplicaView& view, NodeId from, std::span<const ChosenEntry> entries,
               Slot target);
  void OnAccept(const ReplicaView& view, const Accept& accept);

  [[nodiscard]] bool IsDeep() const { return recent_slots_ > 0; }
  // The peer of the last deep fetch.
  [[nodiscard]] NodeId peer() const { return peer_; }
  EarlyEntries& early() { return early_; }
  [[nodiscard]] const EarlyEntries& early() const { return early_; }

  friend bool operator==(const SlotsAhead&, const SlotsAhead&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, SlotsAhead& s, unsigned /*version*/) {
    ar& Named("peer", s.peer_) & Named("pipeline", s.pipeline_) &
        Named("recent_slots", s.recent_slots_) & Named("recent_bytes", s.recent_bytes_) &
        Named("is_probed", s.is_probed_) & Named("early", s.early_);
  }

 private:
  [[nodiscard]] Pipeline::Request Plan(const ReplicaView& view, Slot first, Slot target) const;
  FetchChosen Ask(const Pipeline::Request& request);

  NodeId peer_;
  Pipeline pipeline_;
  // Of the answers so far. Each new answer halves the weight of those before it.
  std::uint64_t recent_slots_ = 0;
  std::uint64_t recent_bytes_ = 0;
  bool is_probed_ = false;  // a request for a single slot has left, to measure the round trip
  EarlyEntries early_;
};

}  // namespace paxos::detail
