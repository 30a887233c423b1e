#include "paxos/reads/follower_reads.h"

#include <algorithm>

namespace paxos {

std::optional<Refusal> FollowerReads::Ask(ReadId id, Instant give_up) {
  if (reads_.size() >= reads_max_) return Refusal::kOverloaded;
  Forget(id);
  reads_.emplace(id, Read{give_up, {}});
  next_give_up_ = std::min(next_give_up_, give_up);
  return std::nullopt;
}

bool FollowerReads::OnAnswer(ReadId id, Slot slot) {
  const auto found = reads_.find(id);
  if (found == reads_.end() || found->second.slot) return false;
  found->second.slot = slot;
  by_slot_.emplace(slot, id);
  return true;
}

bool FollowerReads::Forget(ReadId id) {
  const auto found = reads_.find(id);
  if (found == reads_.end()) return false;
  Erase(found);
  return true;
}

std::vector<ReadReady> FollowerReads::TakeReady(Slot delivered) {
  std::vector<ReadReady> ready;
  while (!by_slot_.empty() && by_slot_.begin()->first <= delivered) {
    const auto [slot, id] = *by_slot_.begin();
    ready.push_back(ReadReady{id, slot});
    Forget(id);
  }
  return ready;
}

std::vector<ReadId> FollowerReads::GiveUp(Instant now) {
  std::vector<ReadId> given_up;
  next_give_up_ = kNever;
  for (auto it = reads_.begin(); it != reads_.end();) {
    if (it->second.give_up > now) {
      next_give_up_ = std::min(next_give_up_, (it++)->second.give_up);
      continue;
    }
    given_up.push_back(it->first);
    it = Erase(it);
  }
  return given_up;
}

FollowerReads::Place FollowerReads::Erase(Place read) {
  if (read->second.slot) by_slot_.erase({*read->second.slot, read->first});
  return reads_.erase(read);
}

}  // namespace paxos
