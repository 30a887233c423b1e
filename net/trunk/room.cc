#include "net/trunk/room.h"

#include <algorithm>
#include <utility>

namespace paxos::net::detail {
namespace {

constexpr std::size_t kRoomBytesMin = std::size_t{32} << 10;
constexpr std::size_t kRoomBytesMax = std::size_t{2} << 20;
constexpr std::size_t kSentPerGranted = 4;

}  // namespace

bool Room::HasRoom(Size size) const {
  const auto& backlog = channels_.backlog();
  return (size == kLittle ? backlog.little : backlog.much) + lines_[size].granted_bytes <
         std::clamp(sent_ + sent_before_, kRoomBytesMin, kRoomBytesMax);
}

bool Room::Ask(ChannelId id, std::size_t bytes) {
  if (channels_.IsBlocked(id)) return false;
  const Size size = IsLittle(id, bytes) ? kLittle : kMuch;
  Line& line = lines_[size];
  if (line.granted.contains(id) || (line.waiting.empty() && HasRoom(size))) return true;
  if (line.waiting.empty()) line.due_after = kSentPerGranted * bytes;
  if (line.waiting.insert_or_assign(id, bytes).second) line.order.push_back(id);
  return false;
}

std::vector<Room::ChannelId> Room::Grant() {
  std::vector<ChannelId> lucky;
  for (const Size size : {kLittle, kMuch}) {
    Line& line = lines_[size];
    for (; !line.order.empty() && (line.due_after == 0 || HasRoom(size)); line.order.pop_front()) {
      auto first = line.waiting.extract(line.order.front());
      if (!first) continue;
      lucky.push_back(first.key());
      line.granted_bytes += first.mapped();
      line.due_after = kSentPerGranted * first.mapped();
      line.granted.insert(std::move(first));
    }
  }
  return lucky;
}

bool Room::HasGrant(ChannelId id) const {
  return lines_[kLittle].granted.contains(id) || lines_[kMuch].granted.contains(id);
}

// A grant that is hardly used passes to the next in line. One that was asked for a slot may have
// served for several.
void Room::OnWritten(ChannelId id, std::size_t bytes, bool keeps_grants) {
  for (Line& line : lines_) {
    const auto grant = line.granted.find(id);
    if (grant == line.granted.end()) continue;
    const bool is_unused = bytes < std::min(grant->second, channels_.limits().turn_bytes) / 2;
    const std::size_t used = &line == &lines_[kMuch] ? bytes : 0;
    line.due_after = is_unused ? 0 : std::max(line.due_after, kSentPerGranted * used);
    line.granted_bytes -= std::exchange(grant->second, 0);
    if (!keeps_grants) line.granted.erase(grant);
  }
}

void Room::OnClosed(ChannelId id) {
  OnWritten(id, 0, false);
  for (Line& line : lines_) line.waiting.erase(id);
}

void Room::OnSent(std::size_t bytes) {
  sent_ += bytes;
  for (Line& line : lines_) line.due_after -= std::min(line.due_after, bytes);
}

void Room::OnTick() {
  sent_before_ = std::exchange(sent_, 0);
  for (Line& line : lines_) {
    for (auto& [id, bytes] : line.granted) bytes = 0;
    line.granted_bytes = 0;
  }
}

}  // namespace paxos::net::detail
