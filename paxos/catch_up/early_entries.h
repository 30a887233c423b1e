// Entries that have reached a lagging node before it can learn them, since earlier slots are
// missing. They come from fetches that were answered early, and from the leader's Accepts.
//
// An acceptor votes at most 2 alpha slots beyond its prefix [P3]. If the node dropped the Accepts
// beyond that, a new gap would open while it closes the old one, and a distant node would never
// catch up. These entries are no votes: they are in memory only, and no Promise reports them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "paxos/core/message.h"

namespace paxos::detail {

class EarlyEntries {
 public:
  void AddChosen(const ChosenEntry& chosen);
  // Its entry counts as chosen once a commit index of the same ballot covers it [C1].
  void AddProposed(const Accept& accept);
  // The leader of `ballot` says that all slots up to `mark` are chosen.
  void OnMark(const Ballot& ballot, Slot mark);
  void DropUpTo(Slot prefix);

  // The chosen entries that follow `prefix` without a gap: `bytes_max` of them, but at least one.
  [[nodiscard]] std::vector<ChosenEntry> After(Slot prefix, std::uint64_t bytes_max) const;
  // The first slot from `slot` on whose chosen entry is not here.
  [[nodiscard]] Slot FirstMissingFrom(Slot slot) const;
  // The first slot after the missing `slot` whose chosen entry is here.
  [[nodiscard]] std::optional<Slot> FirstHeldAfter(Slot slot) const;

  [[nodiscard]] bool empty() const { return bytes_ == 0; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  // The highest ballot that was heard of, and its commit index.
  [[nodiscard]] const Ballot& ballot() const { return ballot_; }
  [[nodiscard]] Slot mark() const { return mark_; }

  friend bool operator==(const EarlyEntries&, const EarlyEntries&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, EarlyEntries& e, unsigned /*version*/) {
    ar& Named("early_chosen", e.chosen_) & Named("runs", e.runs_) &
        Named("early_proposed", e.proposed_) & Named("ballot", e.ballot_) & Named("mark", e.mark_) &
        Named("early_bytes", e.bytes_);
  }

 private:
  using Entries = std::map<Slot, SharedEntry>;

  void Erase(Entries& entries, Entries::iterator end);

  Entries chosen_;
  std::map<Slot, Slot> runs_;  // the first and the last slot of each run of `chosen_`
  Entries proposed_;           // in `ballot_`, above `mark_`
  Ballot ballot_;
  Slot mark_;
  std::uint64_t bytes_ = 0;
};

}  // namespace paxos::detail
