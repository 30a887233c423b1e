#include "net/peers/spare_peers.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace paxos::net {

void SparePeers::SetVoters(const std::set<NodeId>& voters) {
  voters_.clear();
  for (const NodeId voter : voters) voters_.emplace(voter, Voter{});
  Reconsider();
}

void SparePeers::Reconsider() {
  for (auto& [id, voter] : voters_) {
    voter.early_votes = 0;
    voter.is_spare = false;
  }
  early_votes_ = own_disk_late_ = 0;
  next_trial_ = kNever;
}

void SparePeers::OnProposal(const Accept& accept, PersistSeq durable) {
  if (accept.slot <= newest_proposed_) return;  // for the next peer, or sent again
  newest_proposed_ = accept.slot;
  if (std::exchange(durable_, durable) != durable) not_on_disk_ = accept.slot;
  if (accept.chosen_prefix >= not_on_disk_) ++own_disk_late_;
}

// A vote is early if it is among those that the quorum needs.
void SparePeers::OnVote(Instant now, NodeId from, Slot slot) {
  const auto found = voters_.find(from);
  if (found == voters_.end() || slot <= found->second.newest_vote) return;
  const auto before = static_cast<std::size_t>(std::ranges::count_if(
      voters_, [slot](const auto& other) { return other.second.newest_vote >= slot; }));
  found->second.newest_vote = slot;
  if (next_trial_ != kNever || before >= needed()) return;
  ++found->second.early_votes;
  if (++early_votes_ == kTrialSlots * needed()) EndTrial(now);
}

void SparePeers::EndTrial(Instant now) {
  std::vector<Voter*> ranking;
  ranking.reserve(voters_.size());
  for (auto& [id, voter] : voters_) ranking.push_back(&voter);
  std::ranges::stable_sort(ranking, std::greater{}, &Voter::early_votes);
  const std::size_t prompt = needed() + (own_disk_late_ >= kTrialSlots / 4 ? 1 : 0);
  for (std::size_t i = prompt; i < ranking.size(); ++i) ranking[i]->is_spare = true;
  next_trial_ = now + kTrialInterval;
}

bool SparePeers::OnAccept(Instant now, NodeId to) {
  if (now >= next_trial_) Reconsider();
  const auto found = voters_.find(to);
  if (found == voters_.end()) return false;
  const Instant before = std::exchange(found->second.last_accept, now);
  return found->second.is_spare && now < before + delay_;
}

}  // namespace paxos::net
