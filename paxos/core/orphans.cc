#include "paxos/core/orphans.h"

#include <algorithm>
#include <utility>

namespace paxos {

std::vector<ProposalId> Orphans::Add(Slot slot, Proposed proposed, Instant give_up) {
  next_give_up_ = std::min(next_give_up_, give_up);
  Orphan& orphan = by_slot_[slot];
  return std::exchange(orphan, Orphan{std::move(proposed), give_up}).proposed.callers;
}

std::optional<Orphans::Proposed> Orphans::Take(Slot slot) {
  auto orphan = by_slot_.extract(slot);
  if (orphan.empty()) return std::nullopt;
  return std::move(orphan.mapped().proposed);
}

std::vector<ProposalId> Orphans::TakeUpTo(Slot last) {
  std::vector<ProposalId> taken;
  const auto end = by_slot_.upper_bound(last);
  for (auto it = by_slot_.begin(); it != end; it = by_slot_.erase(it)) {
    const std::vector<ProposalId>& callers = it->second.proposed.callers;
    taken.insert(taken.end(), callers.begin(), callers.end());
  }
  return taken;
}

std::vector<ProposalId> Orphans::GiveUp(Instant now) {
  std::vector<ProposalId> given_up;
  next_give_up_ = kNever;
  for (auto it = by_slot_.begin(); it != by_slot_.end();) {
    const auto& [proposed, give_up] = it->second;
    if (give_up > now) {
      next_give_up_ = std::min(next_give_up_, give_up);
      ++it;
      continue;
    }
    given_up.insert(given_up.end(), proposed.callers.begin(), proposed.callers.end());
    it = by_slot_.erase(it);
  }
  return given_up;
}

}  // namespace paxos
