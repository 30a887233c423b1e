#include "paxos/catch_up/parts_ahead.h"

#include <algorithm>
#include <utility>

namespace paxos::detail {

std::optional<Instant> PartsAhead::AwaitedSince(std::uint64_t offset) const {
  const Pipeline::Request* request = pipeline_.Find(offset);
  return request == nullptr ? std::nullopt : std::optional(request->asked);
}

void PartsAhead::OnAskedFirst(Instant now, std::uint64_t offset) {
  pipeline_.Clear();
  pipeline_.Add({.first = offset, .end = offset + 1, .asked = now});
  part_bytes_ = 0;
}

// Parts that wait for a slow disk count too, so they cannot pile up.
std::optional<std::uint64_t> PartsAhead::AskAhead(const WindowBounds& bounds, Instant now,
                                                  const SnapshotInfo& snapshot) {
  // The next part follows a probe at once. If it had to be asked for first, the probe would be
  // lost.
  const bool is_probing = pipeline_.Find(snapshot.bytes - 1) != nullptr;
  const bool follows_probe = is_probing && !AwaitedSince(next_) && !held_.contains(next_);
  if (part_bytes_ == 0 || (pipeline_.Room(bounds) == 0 && !follows_probe)) return std::nullopt;
  const bool needs_probe = !std::exchange(is_probed_, true) || pipeline_.link().wants_probe();
  if (needs_probe && !is_probing && next_ + part_bytes_ < snapshot.bytes) {
    pipeline_.Add({.first = snapshot.bytes - 1, .end = snapshot.bytes, .bytes = 1, .asked = now});
    return snapshot.bytes - 1;
  }
  const std::uint64_t reach = std::min(bounds.bytes_max, Pipeline::kRequestsMax * part_bytes_);
  const std::uint64_t end = std::min(snapshot.bytes, next_ + reach);
  for (std::uint64_t offset = next_; offset < end; offset += part_bytes_) {
    if (held_.contains(offset) || pipeline_.Find(offset) != nullptr) continue;
    pipeline_.Add({.first = offset, .end = offset + 1, .bytes = part_bytes_, .asked = now});
    return offset;
  }
  return std::nullopt;
}

bool PartsAhead::OnPart(const WindowBounds& bounds, Instant now, const SnapshotPart& part) {
  return pipeline_.OnAnswer(bounds, now, part.offset, part.bytes.size());
}

std::optional<std::string> PartsAhead::Take(std::uint64_t offset) {
  auto found = held_.extract(offset);
  return found ? std::optional(std::move(found.mapped())) : std::nullopt;
}

void PartsAhead::OnStoring(const SnapshotPart& part) {
  part_bytes_ = part.bytes.size();
  next_ = part.offset + part_bytes_;
  held_.erase(held_.begin(), held_.lower_bound(next_));
  pipeline_.DropBefore(next_);
}

}  // namespace paxos::detail
