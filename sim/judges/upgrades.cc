#include "sim/judges/upgrades.h"

#include <algorithm>

namespace paxos::sim {
namespace {

Levels LevelsOf(const SharedEntry& entry) {
  if (ConfigurationOf(*entry)) return {.core = kMembersLevel};
  return RaiseOf(*entry).value_or(Levels{});
}

}  // namespace

Levels LevelsIn(const Message& message) {
  Levels needed;
  if (std::holds_alternative<TakeOver>(message) || NeedsNoVote(message) ||
      IsAboutReadLeases(message))
    needed.core = kMembersLevel;
  if (const auto* accept = std::get_if<Accept>(&message)) needed = LevelsOf(accept->entry);
  if (const auto* promise = std::get_if<Promise>(&message)) {
    for (const AcceptedEntry& told : promise->accepted)
      needed = Higher(needed, LevelsOf(told.entry));
  }
  if (const auto* range = std::get_if<ChosenRange>(&message)) {
    for (const ChosenEntry& told : range->entries) needed = Higher(needed, LevelsOf(told.entry));
  }
  std::visit(
      [&needed](const auto& each) {
        if constexpr (requires { each.snapshot; })
          needed = Higher(needed, each.snapshot.position.levels);
      },
      message);
  return needed;
}

Levels LevelsOn(const DiskImage& image) {
  Levels needed = image.snapshot().position.levels;
  for (Slot slot{1}; slot <= image.last_slot(); ++slot) {
    if (const DiskImage::Stored* stored = image.Find(slot))
      needed = Higher(needed, LevelsOf(stored->entry));
  }
  return needed;
}

Levels LevelsInForceOn(const DiskImage& image) {
  Levels needed = image.snapshot().position.levels;
  Ballot newest = image.snapshot().position.last_first_ballot;
  for (Slot slot = image.snapshot().mark.next(); slot <= image.last_slot(); ++slot) {
    const DiskImage::Stored* stored = image.Find(slot);
    if (stored == nullptr) continue;
    if (slot <= image.chosen_prefix() && stored->entry->first_ballot < newest) continue;
    newest = std::max(newest, stored->entry->first_ballot);
    needed = Higher(needed, LevelsOf(stored->entry));
  }
  return needed;
}

}  // namespace paxos::sim
