// Gets from the peers what this node lacks: chosen slots, or a snapshot if the peers have forgotten
// these slots [F1]. It only asks. The replica learns the slots and installs the snapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "paxos/catch_up/catch_up.h"
#include "paxos/catch_up/fetch_pace.h"
#include "paxos/catch_up/parts_ahead.h"
#include "paxos/catch_up/place_in_line.h"
#include "paxos/catch_up/slots_ahead.h"
#include "paxos/catch_up/snapshot_pull.h"
#include "paxos/core/outbox.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

// The end of a fetch that asks for whatever exists.
inline constexpr Slot kBeyondAnyLog{std::uint64_t{1} << 61};

class Fetcher {
 public:
  // `source` knows that every slot up to `target` is chosen.
  void Want(Slot target, NodeId source) {
    if (source != catch_up_.at() && !IsPulling()) pace_ = {};
    catch_up_.Want(target, source);
  }
  // `peer` has told its chosen prefix. A node that hears no leader learns the log from its peers.
  void OnPrefixOfPeer(const ReplicaView& view, NodeId peer, Slot prefix);
  void Stop();
  // [H1] While the node heals, it asks all that it knows of in turn, also those that its old state
  // does not list.
  void WantWhatIsLost(const ReplicaView& view);
  // [N2] Whatever any peer knows to be chosen, until Stop.
  void WantAll(const ReplicaView& view);
  // As Want, and ends WantAll.
  void WantOnly(Slot target, NodeId source);
  // For WantWhatIsLost and WantAll. The peer may be a member that the own log does not name yet.
  void OnHeard(NodeId peer) { heard_.insert(peer); }
  // At the end of a turn: sends the questions that are due.
  void Fetch(const ReplicaView& view, Outbox& outbox);
  // Then, for a machine on disk, since nobody can tell how long a database takes to load.
  void RemindSender(const ReplicaView& view, Outbox& outbox);
  [[nodiscard]] Instant next_retry(const ReplicaView& view) const;

  void On(const ReplicaView& view, Outbox& outbox, NodeId from, const SnapshotOffer& message);
  void On(const ReplicaView& view, Outbox& outbox, const SnapshotPart& message);
  // Answers an offer that is too old. Offers may come in bursts, and an old release answers a wish
  // with the same offer, so wishes are paced.
  void Wish(const ReplicaView& view, Outbox& outbox, NodeId to, const FetchSnapshot& wish);
  // Returns true if the replica is to learn the entries now, and not from TakeEarlyEntries.
  bool OnEntries(const ReplicaView& view, NodeId from, std::span<const ChosenEntry> entries);
  // After the replica has handled an Accept. A node that lags keeps its entry.
  void OnAccept(const ReplicaView& view, const Accept& accept) {
    if (WantsSlotsAbove(view.prefix())) slots_.OnAccept(view, accept);
  }
  // The leader of `ballot` knows of more chosen slots than this node.
  void OnMark(const Ballot& ballot, Slot mark) { slots_.early().OnMark(ballot, mark); }
  // Chosen entries that came early and follow the prefix by now, as many as one answer would bring.
  // None while the disk or the state machine has enough to do.
  std::vector<ChosenEntry> TakeEarlyEntries(const ReplicaView& view, const Outbox& outbox);
  [[nodiscard]] const EarlyEntries& early() const { return slots_.early(); }
  // [C3] They may be of another log.
  void DropEarlyEntries() { slots_.early() = {}; }
  // `peer` has sent slots that were missing.
  void OnDelivered(NodeId peer) { catch_up_.StayWith(peer); }
  // `peer` has sent an empty ChosenRange.
  void OnRefused(const ReplicaView& view, NodeId peer);
  void OnLinkDown(NodeId peer) {
    if (peer == (IsPulling() ? pull_.at() : catch_up_.at())) pace_ = {};
    if (peer == place_.peer()) place_.Leave();
    if (peer == slots_.peer()) slots_.ForgetPeer();
    pull_.OnLinkDown(peer);
  }

  // What the storage tells, of any snapshot.
  void OnStored(const SnapshotInfo& snapshot, std::uint64_t bytes);
  void OnSaved(const SnapshotInfo& snapshot);
  void OnLost(const ReplicaView& view, Slot mark);

  [[nodiscard]] bool WantsSlotsAbove(Slot slot) const { return catch_up_.IsBehind(slot); }
  [[nodiscard]] bool IsPulling() const { return pull_.IsActive(); }
  [[nodiscard]] bool IsPulling(const SnapshotInfo& snapshot) const {
    return snapshot == pull_.wanted();
  }
  // The disk may be about to complete a peer's snapshot, whose mark is at most `slot`.
  [[nodiscard]] bool MayCompleteUpTo(Slot slot) const {
    return completing_ != Slot{} && completing_ <= slot;
  }
  // A pull waits for this node's disk, and not for its sender.
  [[nodiscard]] bool IsStoringAPart(const ReplicaView& view) const {
    return IsPulling() && next_retry(view) == kNever;
  }

  friend bool operator==(const Fetcher&, const Fetcher&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Fetcher& f, unsigned /*version*/) {
    ar& Named("catch_up", f.catch_up_) & Named("pull", f.pull_) & Named("next_pull", f.next_pull_) &
        Named("completing", f.completing_) & Named("heard", f.heard_) & Named("pace", f.pace_) &
        Named("next_wish", f.next_wish_) & Named("slots_ahead", f.slots_) &
        Named("parts_ahead", f.parts_) & Named("place", f.place_);
  }

 private:
  void Store(Outbox& outbox, SnapshotPart part);
  void AskForFirst(const ReplicaView& view, Outbox& outbox);
  void AskAhead(const ReplicaView& view, Outbox& outbox);
  void StoreHeldPart(const ReplicaView& view, Outbox& outbox);
  void PullSnapshot(const ReplicaView& view, Outbox& outbox);
  void OnAsked(const ReplicaView& view, NodeId peer);
  void OnAnswer(const ReplicaView& view, std::uint64_t bytes);
  [[nodiscard]] Instant HeldUntil(const ReplicaView& view) const;
  [[nodiscard]] bool WantsAll() const { return WantsSlotsAbove(kBeyondAnyLog.prev()); }
  [[nodiscard]] NodeId WhomToFetchFrom(const ReplicaView& view) const;

  CatchUp catch_up_;
  SlotsAhead slots_;
  SnapshotPull pull_;
  std::optional<PartsAhead> parts_;  // during a pull, and until the end of its last turn
  FetchPace pace_;
  PlaceInLine place_;
  Instant next_pull_{};  // after one that failed
  Instant next_wish_{};
  Slot completing_{};
  std::set<NodeId> heard_;
};

}  // namespace paxos::detail
