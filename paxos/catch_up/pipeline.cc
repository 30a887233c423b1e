#include "paxos/catch_up/pipeline.h"

#include <algorithm>
#include <iterator>

namespace paxos::detail {

void Pipeline::Add(Request request) {
  request.bytes_ahead = BytesUnderWay();
  requests_.emplace(request.first, request);
}

// An answer may belong to an earlier request that was given up. It would then seem to have taken no
// time, and the link would count as near.
bool Pipeline::OnAnswer(const WindowBounds& bounds, Instant now, std::uint64_t first,
                        std::uint64_t bytes) {
  const auto found = requests_.find(first);
  if (found == requests_.end()) return false;
  const Request& request = found->second;
  const Duration time = now - request.asked;
  const bool is_doubtful = given_up_ > 0 && link_.IsQuickest(time);
  if (given_up_ > 0) --given_up_;
  if (request.bytes > 0 && !is_doubtful) {
    if (link_.wants_probe() && request.bytes_ahead == 0) link_.OnRoundTrip(bounds, time);
    link_.OnAnswer(bounds, now, request.bytes_ahead + bytes, time);
  }
  requests_.erase(found);
  return true;
}

void Pipeline::Clear() {
  given_up_ = std::min(given_up_ + requests_.size(), kRequestsMax);
  requests_.clear();
}

void Pipeline::DropBefore(std::uint64_t position) {
  std::erase_if(requests_, [position](const auto& each) { return each.second.end <= position; });
}

const Pipeline::Request* Pipeline::Find(std::uint64_t position) const {
  const auto after = requests_.upper_bound(position);
  if (after == requests_.begin()) return nullptr;
  const Request& request = std::prev(after)->second;
  return position < request.end ? &request : nullptr;
}

std::optional<std::uint64_t> Pipeline::NextAfter(std::uint64_t position) const {
  const auto after = requests_.upper_bound(position);
  return after == requests_.end() ? std::nullopt : std::optional(after->first);
}

std::uint64_t Pipeline::Room(const WindowBounds& bounds) const {
  if (requests_.size() >= (link_.wants_probe() ? 1 : kRequestsMax)) return 0;
  const std::uint64_t window = link_.bytes(bounds);
  return window - std::min(window, BytesUnderWay());
}

std::uint64_t Pipeline::BytesUnderWay() const {
  std::uint64_t bytes = 0;
  for (const auto& [first, request] : requests_) bytes += request.bytes;
  return bytes;
}

}  // namespace paxos::detail
