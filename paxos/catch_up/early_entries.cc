#include "paxos/catch_up/early_entries.h"

#include <algorithm>
#include <iterator>

namespace paxos::detail {

void EarlyEntries::AddChosen(const ChosenEntry& chosen) {
  if (!chosen_.emplace(chosen.slot, chosen.entry).second) return;
  bytes_ += EncodedSizeBound(*chosen.entry);
  Slot last = chosen.slot;
  if (const auto next_run = runs_.extract(chosen.slot.next())) last = next_run.mapped();
  const auto after = runs_.upper_bound(chosen.slot);
  const bool extends_a_run =
      after != runs_.begin() && std::prev(after)->second.next() == chosen.slot;
  runs_[extends_a_run ? std::prev(after)->first : chosen.slot] = last;
}

void EarlyEntries::AddProposed(const Accept& accept) {
  OnMark(accept.ballot, accept.chosen_prefix);
  if (accept.ballot != ballot_) return;
  if (accept.slot <= mark_) return AddChosen({accept.slot, accept.entry});
  if (proposed_.emplace(accept.slot, accept.entry).second)
    bytes_ += EncodedSizeBound(*accept.entry);
}

// [C1] A later ballot may have chosen other entries than an earlier one has proposed.
void EarlyEntries::OnMark(const Ballot& ballot, Slot mark) {
  if (ballot < ballot_) return;
  if (ballot > ballot_) {
    Erase(proposed_, proposed_.end());
    ballot_ = ballot;
    mark_ = Slot{};
  }
  mark_ = std::max(mark_, mark);
  const auto end = proposed_.upper_bound(mark_);
  for (auto each = proposed_.begin(); each != end; ++each) AddChosen({each->first, each->second});
  Erase(proposed_, end);
}

void EarlyEntries::DropUpTo(Slot prefix) {
  Erase(chosen_, chosen_.upper_bound(prefix));
  Erase(proposed_, proposed_.upper_bound(prefix));
  while (!runs_.empty() && runs_.begin()->first <= prefix) {
    const Slot last = runs_.extract(runs_.begin()).mapped();
    if (last > prefix) runs_.emplace(prefix.next(), last);
  }
  if (empty()) *this = {};
}

void EarlyEntries::Erase(Entries& entries, Entries::iterator end) {
  for (auto each = entries.begin(); each != end; each = entries.erase(each))
    bytes_ -= EncodedSizeBound(*each->second);
}

std::vector<ChosenEntry> EarlyEntries::After(Slot prefix, std::uint64_t bytes_max) const {
  std::vector<ChosenEntry> found;
  std::uint64_t bytes = 0;
  for (auto each = chosen_.upper_bound(prefix); each != chosen_.end(); ++each) {
    bytes += EncodedSizeBound(*each->second);
    if (each->first != ++prefix || (bytes > bytes_max && !found.empty())) break;
    found.push_back({each->first, each->second});
  }
  return found;
}

Slot EarlyEntries::FirstMissingFrom(Slot slot) const {
  const auto after = runs_.upper_bound(slot);
  return after == runs_.begin() ? slot : std::max(slot, std::prev(after)->second.next());
}

std::optional<Slot> EarlyEntries::FirstHeldAfter(Slot slot) const {
  const auto after = runs_.upper_bound(slot);
  return after == runs_.end() ? std::nullopt : std::optional(after->first);
}

}  // namespace paxos::detail
