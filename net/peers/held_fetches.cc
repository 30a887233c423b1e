#include "net/peers/held_fetches.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "net/trunk/channel.h"
#include "paxos/catch_up/pipeline.h"

namespace paxos::net::detail {
namespace {

// Nobody knows before it is built. The default of fetch_bytes_max and snapshot_part_bytes.
constexpr std::uint64_t kAnswerBytesMax = std::uint64_t{512} << 10;

// 0: it is no fetch, or its answer has no part of the state.
std::size_t AnswerBytesOf(const Message& message) {
  if (std::holds_alternative<FetchChosen>(message)) return kAnswerBytesMax;
  const auto* part = std::get_if<FetchSnapshot>(&message);
  if (part == nullptr || IsWish(*part) || part->offset >= part->snapshot.bytes) return 0;
  return std::min(part->snapshot.bytes - part->offset, kAnswerBytesMax);
}

bool BeginAlike(const Message& one, const Message& other) {
  const auto* slots = std::get_if<FetchChosen>(&one);
  const auto* other_slots = std::get_if<FetchChosen>(&other);
  return slots != nullptr && other_slots != nullptr ? slots->first == other_slots->first
                                                    : one == other;
}

}  // namespace

HeldFetches::HeldFetches(Runtime& runtime, const PeerTable& table,
                         std::function<void(const Envelope&)> deliver)
    : runtime_(runtime), table_(table), deliver_(std::move(deliver)) {
  runtime_.AddTurnHandler(*this);
}

// A peer that repeats a fetch has given up those that it had sent ahead.
bool HeldFetches::Hold(const Envelope& envelope) {
  if (AnswerBytesOf(envelope.message) == 0 || table_.ChannelTo(envelope.from) == nullptr)
    return false;
  std::deque<Envelope>& held = held_[envelope.from];
  const auto is_repeated = [&](const Envelope& each) {
    return BeginAlike(each.message, envelope.message);
  };
  held.erase(std::ranges::find_if(held, is_repeated), held.end());
  if (held.size() > 2 * paxos::detail::Pipeline::kRequestsMax) held.pop_front();
  held.push_back(envelope);
  return true;
}

// One in a turn, since its answer takes room only when the node has been drained.
Instant HeldFetches::OnTurn(Instant now) {
  for (auto& [peer, held] : held_) {
    Channel* const channel = table_.ChannelTo(peer);
    if (channel == nullptr || !channel->HasRoom(AnswerBytesOf(held.front().message))) continue;
    const Envelope fetch = std::move(held.front());
    held.pop_front();
    if (held.empty()) held_.erase(fetch.from);
    deliver_(fetch);
    return now;
  }
  return kNever;
}

}  // namespace paxos::net::detail
