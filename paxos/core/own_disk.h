// How far this node's own disk has got with the batches that it was given: which of them are
// durable, whether the node's newest vote is among these, and whether the disk can still be relied
// on. It numbers the batches, and messages that state what a batch records wait for its number
// [D1]. It never touches the disk: whoever runs the replica writes the batches, and reports which
// are durable.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "paxos/core/record.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class OwnDisk {
 public:
  OwnDisk(const ReplicaOptions& options, const DurableState& durable);

  // Stands for the number that Write will return at the end of this turn.
  static constexpr PersistSeq kThisTurn{~std::uint64_t{0}};

  // This turn gives a vote: the node takes or promises a ballot, for the first time or again.
  void OnVote() { vote_batch_ = kThisTurn; }

  // A turn ends, and `batch` goes to the disk, unless it is empty. Returns the number of the newest
  // batch, whether of this turn or an earlier one: once it is durable, so is all that this turn
  // states.
  PersistSeq Write(Instant now, const std::vector<Record>& batch);
  // The same for a SnapshotNaming, which is a batch of its own.
  PersistSeq WriteNaming(Instant now);

  // Batches up to `seq` are durable. True if the newest vote has become durable by this.
  bool OnDurable(Instant now, PersistSeq seq);

  [[nodiscard]] PersistSeq issued() const { return issued_; }
  [[nodiscard]] PersistSeq durable() const { return durable_; }
  [[nodiscard]] bool IsVoteOnItsWay() const { return vote_batch_ > durable_; }

  // The disk has finished nothing for longer than `own_disk_stall_max`, though it has work.
  [[nodiscard]] bool IsStuck(Instant now) const { return now >= stuck_from(); }
  // From when on that is so, unless it finishes something before; kNever if it has no work.
  [[nodiscard]] Instant stuck_from() const;

  // As much is unfinished as `disk_batches_max` and `disk_bytes_max` allow.
  [[nodiscard]] bool IsFarBehind() const {
    return unfinished_.size() >= batches_max_ || unfinished_bytes_ >= bytes_max_;
  }

  [[nodiscard]] std::size_t unfinished_batches() const { return unfinished_.size(); }
  [[nodiscard]] std::size_t unfinished_bytes() const { return unfinished_bytes_; }
  // For how long it has had work, and finished none.
  [[nodiscard]] Duration WaitedFor(Instant now) const {
    return now > busy_since_ ? now - busy_since_ : Duration{};
  }

  friend bool operator==(const OwnDisk&, const OwnDisk&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, OwnDisk& d, unsigned /*version*/) {
    ar& Named("issued", d.issued_) & Named("durable", d.durable_) &
        Named("disk_busy_since", d.busy_since_) & Named("unfinished", d.unfinished_) &
        Named("unfinished_bytes", d.unfinished_bytes_) & Named("vote_batch", d.vote_batch_);
  }

 private:
  struct Batch {
    PersistSeq seq{};
    std::size_t bytes = 0;
    friend bool operator==(const Batch&, const Batch&) = default;
    friend PAXOS_SERIALIZE(Batch, seq, bytes);
  };

  void Issue(Instant now, std::size_t bytes);

  Duration stall_max_;
  std::uint64_t batches_max_;
  std::size_t bytes_max_;

  PersistSeq issued_;             // the newest batch
  PersistSeq durable_;            // the newest known durable
  PersistSeq vote_batch_;         // holds the newest vote
  Instant busy_since_ = kNever;   // or since when it has made no progress; kNever = no work
  std::deque<Batch> unfinished_;  // issued and not yet durable
  std::size_t unfinished_bytes_ = 0;
};

}  // namespace paxos
