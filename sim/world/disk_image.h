// What is on a disk: the state that all batches up to some seq add up to. The simulator keeps one
// per node for what is synced (D_i of the invariants): what survives any crash.
#pragma once

#include <optional>
#include <vector>

#include "paxos/core/record.h"
#include "quorate/result.h"

namespace paxos::sim {

class DiskImage {
 public:
  // A slot as it is stored: accepted in `ballot`, or learned (round 0).
  struct Stored {
    Ballot ballot{};
    SharedEntry entry{};
    bool is_there = false;
  };

  // Batches come in the order of their seq.
  void Apply(const std::vector<Record>& batch, PersistSeq seq);
  void Apply(const SnapshotNaming& naming, PersistSeq seq);
  void StoreReadLease(Duration lease) { read_lease_ = lease; }

  [[nodiscard]] const Ballot& promised() const { return promised_; }
  [[nodiscard]] const Ballot& ballot_used() const { return ballot_used_; }
  [[nodiscard]] Slot chosen_prefix() const { return chosen_prefix_; }
  [[nodiscard]] PersistSeq persisted() const { return persisted_; }
  // With which a start begins; mark 0: none.
  [[nodiscard]] const SnapshotInfo& snapshot() const { return snapshot_; }
  [[nodiscard]] Slot forgotten() const { return forgotten_; }
  [[nodiscard]] Duration read_lease() const { return read_lease_; }
  [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
  [[nodiscard]] Slot last_slot() const { return Slot{slots_.size()}; }

  // Null if nothing is stored for the slot.
  [[nodiscard]] const Stored* Find(Slot slot) const;

  [[nodiscard]] DurableState ToDurableState() const;

 private:
  void Apply(const PromisedRecord& record);
  void Apply(const BallotUsedRecord& record);
  void Apply(const AcceptedRecord& record);
  void Apply(const LearnedRecord& record);
  void Apply(const ChosenMarkRecord& record);
  void Store(Slot slot, const Ballot& ballot, const SharedEntry& entry);

  Ballot promised_;
  Ballot ballot_used_;
  Slot chosen_prefix_;
  PersistSeq persisted_;
  SnapshotInfo snapshot_;
  Slot forgotten_;
  Duration read_lease_{};
  std::uint64_t log_bytes_ = 0;
  std::vector<Stored> slots_;  // slot 1 first
};

}  // namespace paxos::sim
