#include "paxos/reads/read_rounds.h"

#include <algorithm>
#include <utility>

namespace paxos::detail {

std::optional<Refusal> ReadRounds::Ask(const ReadAsked& read) {
  if (count_ >= reads_max_) return Refusal::kOverloaded;
  waiting_.push_back(read);
  ++count_;
  return std::nullopt;
}

bool ReadRounds::WantsRound(const Membership& members) const {
  return !waiting_.empty() && (tagged_.empty() || IsConfirmed(members, tagged_.back().number));
}

std::uint64_t ReadRounds::BeginRound() {
  ++round_;
  if (!waiting_.empty()) tagged_.push_back(Round{round_, std::exchange(waiting_, {})});
  return round_;
}

void ReadRounds::OnAck(NodeId from, std::uint64_t round) {
  if (round > round_) return;
  std::uint64_t& highest = acked_[from];
  highest = std::max(highest, round);
}

bool ReadRounds::IsConfirmed(const Membership& members, std::uint64_t round) const {
  return members.HasQuorum([&](NodeId voter) {
    const auto acked = acked_.find(voter);
    return acked != acked_.end() && acked->second >= round;
  });
}

std::vector<ReadAsked> ReadRounds::TakeConfirmed(const Membership& members, bool may_serve) {
  std::vector<ReadAsked> confirmed;
  while (may_serve && !tagged_.empty() && IsConfirmed(members, tagged_.front().number)) {
    auto& reads = tagged_.front().reads;
    count_ -= reads.size();
    confirmed.insert(confirmed.end(), reads.begin(), reads.end());
    tagged_.pop_front();
  }
  return confirmed;
}

std::vector<ReadAsked> ReadRounds::TakeAll() {
  std::vector<ReadAsked> all;
  all.reserve(count_);
  for (const Round& round : tagged_) all.insert(all.end(), round.reads.begin(), round.reads.end());
  all.insert(all.end(), waiting_.begin(), waiting_.end());
  waiting_.clear();
  tagged_.clear();
  count_ = 0;
  return all;
}

}  // namespace paxos::detail
