#include "paxos/session/seen_calls.h"

namespace paxos::detail {

SeenCalls::Reply& SeenCalls::FindOrAdd(std::uint64_t seq) {
  const auto at = calls_.begin() + static_cast<std::ptrdiff_t>(PlaceOf(seq));
  if (at == calls_.end()) return calls_.emplace_back(seq, std::nullopt).second;
  return at->first == seq ? at->second : calls_.emplace(at, seq, std::nullopt)->second;
}

// A client chooses `kept`. Whatever its order, all versions must forget the same calls.
std::size_t SeenCalls::ForgetBelow(std::uint64_t seq, std::span<const std::uint64_t> kept) {
  const auto begin = calls_.begin() + static_cast<std::ptrdiff_t>(first_);
  auto call = begin;
  auto end_of_staying = begin;
  std::size_t bytes = 0;
  for (; call != calls_.end() && call->first < seq; ++call) {
    while (!kept.empty() && kept.front() < call->first) kept = kept.subspan(1);
    if (call->second && (kept.empty() || kept.front() != call->first)) {
      bytes += call->second->size();
      call->second.reset();
      continue;
    }
    if (end_of_staying != call) *end_of_staying = std::move(*call);
    ++end_of_staying;
  }
  if (end_of_staying == call) return 0;
  const auto first = std::move_backward(begin, end_of_staying, call);
  first_ = static_cast<std::size_t>(first - calls_.begin());
  if (2 * first_ < calls_.size()) return bytes;
  const bool is_burst_over = calls_.size() < calls_.capacity() / 8;
  calls_.erase(calls_.begin(), first);
  first_ = 0;
  if (is_burst_over) calls_.shrink_to_fit();
  return bytes;
}

}  // namespace paxos::detail
