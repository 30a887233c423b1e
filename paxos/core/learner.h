// The learner: which slots are chosen, and their entries in slot order, each once (C1, C2). It also
// judges what the order decides: which entries are void (V1), what time the log shows (T1),
// how commands are counted, and who votes on the slots to come (M1).
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "paxos/core/configurations.h"
#include "paxos/core/log_position.h"
#include "paxos/options.h"
#include "paxos/output.h"
#include "paxos/types.h"

namespace paxos {

class Learner {
 public:
  Learner(const ReplicaOptions& options, const DurableState& durable);

  // Every slot up to here is chosen.
  [[nodiscard]] Slot prefix() const { return prefix_; }
  // Every slot up to here was handed out by TakeDeliveries or Replay. Below `prefix` only during
  // the replay after a restart, and while the node heals.
  [[nodiscard]] Slot delivered() const { return delivered_; }
  // Where the log stands after `delivered`.
  [[nodiscard]] const LogPosition& position() const { return position_; }
  // Who votes behind `delivered`.
  [[nodiscard]] const Configurations& configurations() const { return configurations_; }
  // [C3] The position's digest behind `delivered`, or behind a slot not long before it.
  [[nodiscard]] std::optional<std::uint32_t> DigestAt(Slot slot) const;
  // [C4] Where the last comparison was delivered; mark 0: nowhere.
  [[nodiscard]] const SnapshotInfo& comparison() const { return comparison_; }

  // [H1] What keeps the replay from reaching the prefix: the entry behind `delivered`, or the state
  // as of `delivered`. The prefix itself never falls, since promises state it.
  enum class Loss : std::uint8_t { kNone, kEntry, kState };
  void OnLoss(Loss loss) { loss_ = loss; }
  [[nodiscard]] Loss loss() const { return loss_; }
  [[nodiscard]] bool IsHealing() const { return loss_ != Loss::kNone; }
  // Catching up begins after this slot. A node that has lost its state names the slot before
  // `delivered`, so that a peer's snapshot of exactly `delivered` counts as new.
  [[nodiscard]] Slot reached() const {
    return !IsHealing() ? prefix_ : loss_ == Loss::kEntry ? delivered_ : delivered_.prev();
  }

  // [C5] Another node's KeepCommand is chosen in `slot`, so this node needs a snapshot to get past
  // it. With 0, it does not.
  void BarAt(Slot slot) { barrier_ = slot; }
  [[nodiscard]] Slot barrier() const { return barrier_; }
  [[nodiscard]] bool AwaitsKeptState() const { return barrier_ > prefix_; }

  // `slot` is chosen with `entry`; slots may come out of order and repeatedly. Returns the entries
  // by which the prefix grew, in order.
  std::vector<ChosenEntry> OnChosen(Slot slot, const SharedEntry& entry);

  // A deposed leader's knowledge of chosen slots above the prefix is dropped: whoever leads now
  // will tell.
  void ForgetAbovePrefix() { above_prefix_.clear(); }

  // After a restart: the next stored chosen entry, delivered + 1.
  Delivery Replay(const ChosenEntry& chosen);

  // What became deliverable since the last call.
  std::vector<Delivery> TakeDeliveries();

  // [F1] What was chosen up to the snapshot's mark is not told: its state stands for it. Only while
  // nothing waits to be delivered, and `reached` lies below the mark.
  void Install(const SnapshotInfo& snapshot);
  // Entries of so many bytes are no longer stored.
  void OnForgotten(std::uint64_t bytes) { log_bytes_ -= bytes; }

  // Chosen slots first..last from memory, bounded by fetch_bytes_max; empty if `first` is no longer
  // (or not yet) there.
  [[nodiscard]] std::vector<ChosenEntry> Tail(Slot first, Slot last) const;
  [[nodiscard]] bool HasInTail(Slot slot) const {
    return slot >= tail_first_ && slot <= prefix_ && !tail_.empty();
  }

  // Encoded bytes of the entries up to the prefix that are stored.
  [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }

  friend bool operator==(const Learner&, const Learner&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Learner& l, unsigned /*version*/) {
    ar& Named("prefix", l.prefix_) & Named("delivered", l.delivered_) &
        Named("position", l.position_) & Named("above", l.above_prefix_) &
        Named("tail_first", l.tail_first_) & Named("tail", l.tail_) &
        Named("tail_bytes", l.tail_bytes_) & Named("log_bytes", l.log_bytes_) &
        Named("fetch_bytes_max", l.fetch_bytes_max_) & Named("tail_bytes_max", l.tail_bytes_max_) &
        Named("deliveries", l.deliveries_) & Named("configurations", l.configurations_);
    ar& Named("loss", l.loss_);
    if (l.position_.levels.core >= kComparingLevel)
      ar& Named("digests", l.digests_) & Named("comparison", l.comparison_) &
          Named("barrier", l.barrier_);
  }

 private:
  Delivery Deliver(Slot slot, const SharedEntry& entry);
  void KeepInTail(const SharedEntry& entry);

  Slot prefix_;
  Slot delivered_;
  Loss loss_ = Loss::kNone;
  LogPosition position_;
  Configurations configurations_;
  std::map<Slot, SharedEntry> above_prefix_;  // chosen, waiting for the slots below
  std::vector<Delivery> deliveries_;
  std::vector<std::uint32_t> digests_;  // of the slots right before `delivered_`
  SnapshotInfo comparison_;
  Slot barrier_;

  Slot tail_first_;               // slot of tail_.front()
  std::deque<SharedEntry> tail_;  // tail_first_ .. prefix_
  std::size_t tail_bytes_ = 0;
  std::uint64_t log_bytes_ = 0;
  std::size_t fetch_bytes_max_ = 0;
  std::size_t tail_bytes_max_ = 0;
};

inline bool IsKnown(Learner::Loss loss) { return loss <= Learner::Loss::kState; }
inline std::string ShortText(Learner::Loss loss) {
  return loss == Learner::Loss::kNone ? "none" : loss == Learner::Loss::kEntry ? "entry" : "state";
}

}  // namespace paxos
