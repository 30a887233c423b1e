#include "net/peers/spare_peers.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "paxos/election/pings.h"

namespace paxos::net {
namespace {

// A slot waits for a reactor about five times.
constexpr int kWaitsOfADelay = 64;
// To wake an idle reactor takes time too.
constexpr int kStretchMin = 4;
constexpr Duration kStretchedMax = paxos::detail::kRestMax / 2;
constexpr int kDelaysBetweenTrials = 50;

}  // namespace

void SparePeers::Stretch(Duration wait) {
  const Duration wanted = std::min(kWaitsOfADelay * wait, kStretchedMax);
  stretched_ = delay_ > Duration{} && wanted >= kStretchMin * delay_ ? wanted : delay_;
}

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
  if (next_trial_ != kNever) {
    // A heartbeat may take held Accepts along before their timer shows that the others stall.
    if (!found->second.is_spare || stretched_ == delay_) return;
    found->second.early_votes = before < needed() ? found->second.early_votes + 1 : 0;
    if (found->second.early_votes > 1) Reconsider();
    return;
  }
  if (before >= needed()) return;
  ++found->second.early_votes;
  if (early_votes_++ == 0) first_vote_ = now;
  const bool is_long = stretched_ > delay_ && now - first_vote_ > stretched_ / 4;
  if (early_votes_ == kTrialSlots * needed() || is_long) EndTrial(now);
}

void SparePeers::EndTrial(Instant now) {
  std::vector<Voter*> ranking;
  ranking.reserve(voters_.size());
  for (auto& [id, voter] : voters_) ranking.push_back(&voter);
  std::ranges::stable_sort(ranking, std::greater{}, &Voter::early_votes);
  const std::size_t prompt = needed() + (4 * own_disk_late_ * needed() >= early_votes_ ? 1 : 0);
  for (std::size_t i = prompt; i < ranking.size(); ++i) ranking[i]->is_spare = true;
  for (Voter* const voter : ranking) voter->early_votes = 0;
  next_trial_ = now + std::max(kTrialInterval, kDelaysBetweenTrials * (stretched_ - delay_));
}

bool SparePeers::OnAccept(Instant now, NodeId to) {
  if (next_trial_ != kNever && stretched_ == delay_)
    next_trial_ = std::min(next_trial_, now + kTrialInterval);
  if (now >= next_trial_) Reconsider();
  const auto found = voters_.find(to);
  if (found == voters_.end()) return false;
  const Instant before = std::exchange(found->second.last_accept, now);
  return found->second.is_spare && now < before + stretched_;
}

}  // namespace paxos::net
