#include "paxos/core/learner.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/first_index.h"

namespace paxos {

Learner::Learner(const ReplicaOptions& options, const DurableState& durable)
    : prefix_(durable.chosen_prefix),
      delivered_(std::max(durable.start().mark, durable.forgotten)),
      position_(durable.start().position),
      configurations_(options.alpha, options.membership, durable.start().members),
      tail_first_(durable.chosen_prefix.next()),
      log_bytes_(durable.log_bytes),
      fetch_bytes_max_(options.fetch_bytes_max),
      tail_bytes_max_(options.tail_bytes_max) {
  for (const AcceptedEntry& above : durable.accepted) {
    const std::size_t bytes = EncodedSizeBound(*above.entry);
    PAXOS_CHECK("STORAGE", bytes <= log_bytes_, above.slot, bytes, log_bytes_);
    log_bytes_ -= bytes;  // counted when it is chosen
  }
}

std::vector<ChosenEntry> Learner::OnChosen(Slot slot, const SharedEntry& entry) {
  if (slot <= prefix_) return {};
  const auto [known, is_new] = above_prefix_.emplace(slot, entry);
  PAXOS_CHECK("C1", is_new || known->second == entry, slot, known->second, entry);
  std::vector<ChosenEntry> grown;
  for (auto next = above_prefix_.begin();
       next != above_prefix_.end() && next->first == prefix_.next();
       next = above_prefix_.erase(next)) {
    prefix_ = next->first;
    log_bytes_ += EncodedSizeBound(*next->second);
    KeepInTail(next->second);
    deliveries_.push_back(Deliver(prefix_, next->second));
    grown.push_back(ChosenEntry{prefix_, next->second});
  }
  return grown;
}

Delivery Learner::Replay(const ChosenEntry& chosen) {
  PAXOS_CHECK("C2", chosen.slot <= prefix_, chosen.slot, prefix_);
  if (chosen.slot == prefix_) loss_ = Loss::kNone;
  return Deliver(chosen.slot, chosen.entry);
}

std::vector<Delivery> Learner::TakeDeliveries() { return std::exchange(deliveries_, {}); }

Delivery Learner::Deliver(Slot slot, const SharedEntry& entry) {
  PAXOS_CHECK("C2", slot == delivered_.next(), slot, delivered_);
  delivered_ = slot;
  constexpr std::ptrdiff_t kDigestsKept = 8192;
  if (std::ssize(digests_) == 2 * kDigestsKept)
    digests_.erase(digests_.begin(), digests_.begin() + kDigestsKept);
  if (position_.levels.core >= kComparingLevel) digests_.push_back(position_.digest);
  CommandIndex first = position_.last_index.next();
  const EntryStanding standing = position_.Pass(*entry);
  if (first == CommandIndex{1} && standing == EntryStanding::kInForce)
    first = detail::FirstIndexIn(*entry).value_or(first);
  const bool may_change =
      standing == EntryStanding::kInForce && position_.levels.core >= kMembersLevel;
  configurations_.Pass(slot, may_change ? ConfigurationOf(*entry) : std::nullopt);  // [M1]
  if (position_.levels.core >= kComparingLevel && detail::IsComparison(*entry))
    comparison_ = {.mark = slot, .position = position_, .members = configurations_.Save()};
  return Delivery{slot, first, position_.log_time, standing, entry, position_.levels};
}

std::optional<std::uint32_t> Learner::DigestAt(Slot slot) const {
  if (slot > delivered_ || delivered_ - slot > digests_.size()) return std::nullopt;
  return slot == delivered_ ? position_.digest : digests_[digests_.size() - (delivered_ - slot)];
}

void Learner::Install(const SnapshotInfo& snapshot) {
  const bool is_news = snapshot.mark > reached() && deliveries_.empty() && above_prefix_.empty();
  PAXOS_CHECK("F1", is_news, snapshot, prefix_);
  delivered_ = snapshot.mark;
  position_ = snapshot.position;
  digests_.clear();
  configurations_.Install(snapshot.members);
  loss_ = delivered_ < prefix_ ? Loss::kEntry : Loss::kNone;
  if (IsHealing()) return;  // [H1]
  prefix_ = delivered_;
  tail_.clear();
  tail_first_ = prefix_.next();
  tail_bytes_ = 0;
  log_bytes_ = 0;
}

void Learner::KeepInTail(const SharedEntry& entry) {
  tail_.push_back(entry);
  tail_bytes_ += EncodedSizeBound(*entry);
  while (tail_bytes_ > tail_bytes_max_ && tail_.size() > 1) {
    tail_bytes_ -= EncodedSizeBound(*tail_.front());
    tail_.pop_front();
    ++tail_first_;
  }
}

std::vector<ChosenEntry> Learner::Tail(Slot first, Slot last) const {
  std::vector<ChosenEntry> found;
  if (!HasInTail(first)) return found;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= std::min(last, prefix_); ++slot) {
    const SharedEntry& entry = tail_[slot - tail_first_];
    bytes += EncodedSizeBound(*entry);
    if (bytes > fetch_bytes_max_ && !found.empty()) break;
    found.push_back(ChosenEntry{slot, entry});
  }
  return found;
}

}  // namespace paxos
