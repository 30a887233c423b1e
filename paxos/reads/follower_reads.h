// Reads that were asked for on this node while another one leads (R1). The leader is asked for a
// slot, and a read is ready once this node has delivered the log up to there. The leader may never
// answer, and the log may never get there, so each read is given up at a time that the caller sets.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "paxos/options.h"
#include "paxos/output.h"
#include "paxos/time.h"

namespace paxos {

class FollowerReads {
 public:
  explicit FollowerReads(const ReplicaOptions& options) : reads_max_(options.reads_max) {}

  // Refused if `reads_max` wait already. An id that waits already is asked anew.
  std::optional<Refusal> Ask(ReadId id, Instant give_up);

  // The leader's answer to `id`. False if it is of no use: nobody waits for it, or its slot is
  // known already.
  bool OnAnswer(ReadId id, Slot slot);

  // It will not be answered. False if nobody waits for it.
  bool Forget(ReadId id);

  // The reads whose slots are delivered, in the order of the slots; once each.
  std::vector<ReadReady> TakeReady(Slot delivered);

  // The reads whose time is over; once each.
  std::vector<ReadId> GiveUp(Instant now);
  // When to call GiveUp; kNever if nothing waits. May be too early for reads that were answered.
  [[nodiscard]] Instant next_give_up() const { return next_give_up_; }

  friend bool operator==(const FollowerReads&, const FollowerReads&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, FollowerReads& r, unsigned /*version*/) {
    ar& Named("remote_reads", r.reads_) & Named("indexed_reads", r.by_slot_) &
        Named("next_give_up", r.next_give_up_);
  }

 private:
  struct Read {
    Instant give_up{};
    std::optional<Slot> slot{};  // once the leader has named it
    friend bool operator==(const Read&, const Read&) = default;
    friend PAXOS_SERIALIZE(Read, give_up, slot);
  };
  using Place = std::map<ReadId, Read>::iterator;
  Place Erase(Place read);

  std::size_t reads_max_;
  std::map<ReadId, Read> reads_;
  std::set<std::pair<Slot, ReadId>> by_slot_;  // those of reads_ that have their slot
  Instant next_give_up_ = kNever;
};

}  // namespace paxos
