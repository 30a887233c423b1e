#include "sim/groups/trunk.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/check.h"

namespace paxos::sim::detail {

void TrunkEnd::Connect(TrunkEnd& other, Duration first_tick) {
  other_ = &other;
  queue_.After(first_tick, [this] { Tick(); });
}

void TrunkEnd::Break() {
  is_broken_ = true;
  WakeAll();
}

// ---- channels -------------------------------------------------------------------------------

std::optional<TrunkChannel> TrunkEnd::Open(ClusterId cluster) {
  const auto id = multiplexer_.Open(cluster);
  if (!id) return std::nullopt;
  SendSoon();
  return TrunkChannel{this, *id};
}

void TrunkEnd::Write(ChannelId id, std::string_view bytes) {
  written_[id].bytes += bytes;
  multiplexer_.Write(id, bytes);
  SendSoon();
}

Multiplexer::Input TrunkEnd::Read(ChannelId id) {
  if (is_broken_) return {.end = ChannelEnd::kClosed};
  Multiplexer::Input input = multiplexer_.Read(id);
  Written& written = other_->written_[id];
  PAXOS_CHECK("INV-44", written.unread().starts_with(input.bytes), id, input.bytes);
  written.read += input.bytes.size();
  if (input.end != ChannelEnd::kNone)
    PAXOS_CHECK("INV-44", input.end == written.end && written.unread().size() <= written.lost_max,
                id);
  SendSoon();
  return input;
}

// The first window of a channel never lacks credit.
void TrunkEnd::Close(ChannelId id, ChannelEnd why) {
  Written& written = written_[id];
  written.end = why;
  const std::size_t bytes = written.bytes.size();
  written.lost_max = std::min(unsent(id), bytes - std::min(bytes, options_.limits.window_bytes));
  owners_.erase(id);
  multiplexer_.Close(id, why);
  SendSoon();
}

// ---- the wire -------------------------------------------------------------------------------

// It also goes on with what a cut or a pause has held back.
void TrunkEnd::Tick() {
  if (is_broken_) return;
  queue_.After(kPingInterval, [this] { Tick(); });
  if (site_.is_frozen) return;
  if (ear_.OnTick()) WakeAll();
  Receive();
  has_sent_ ? JudgeWindows() : Send();
  has_sent_ = false;
}

void TrunkEnd::SendSoon() {
  if (!multiplexer_.has_output() || std::exchange(sends_soon_, true)) return;
  queue_.At(wire_free_, [this] {
    sends_soon_ = false;
    Send();
  });
}

void TrunkEnd::Send() {
  constexpr std::size_t kHeldFramesMax = 4;
  if (is_broken_ || site_.is_frozen || other_->arrived_.size() >= kHeldFramesMax) return;
  std::string frame;
  multiplexer_.TakeFrame(&frame);
  PAXOS_CHECK("INV-44", frame.size() <= options_.limits.frame_bytes_max(), frame.size());
  has_sent_ = true;
  wire_free_ = std::max(wire_free_, queue_.now()) + options_.byte_time * (1 + std::ssize(frame));
  queue_.At(wire_free_ + options_.latency, [this, frame = std::move(frame)]() mutable {
    other_->arrived_.push_back(std::move(frame));
    other_->Receive();
  });
  SendSoon();
}

void TrunkEnd::JudgeWindows() {
  for (const auto& [id, wake] : owners_) {
    if (other_->written_[id].end != ChannelEnd::kNone) continue;
    const std::size_t under_way = written_[id].unread().size() - unsent(id);
    PAXOS_CHECK("INV-44", under_way <= options_.limits.window_bytes, id, under_way);
  }
}

void TrunkEnd::Receive() {
  if (is_broken_ || site_.is_frozen || site_.unheard.contains(other_->site_.id)) return;
  std::vector<Multiplexer::News> news;
  for (; !arrived_.empty(); arrived_.pop_front()) {
    if (ear_.OnFrame()) WakeAll();
    const Status taken = multiplexer_.OnFrame(arrived_.front(), &news);
    PAXOS_CHECK("INV-44", taken.ok(), taken);
  }
  for (const Multiplexer::News& each : news) OnNews(each);
  SendSoon();
  other_->SendSoon();
}

void TrunkEnd::OnNews(const Multiplexer::News& news) {
  if (news.opened_for != ClusterId{}) {
    const auto listener = site_.listeners.find(news.opened_for);
    if (listener == site_.listeners.end()) return Close(news.channel, ChannelEnd::kNoSuchGroup);
    listener->second(other_->site_.id, {this, news.channel});
  }
  if (const auto owner = owners_.find(news.channel); owner != owners_.end()) owner->second();
}

void TrunkEnd::WakeAll() {
  for (const auto& [id, wake] : owners_) wake();
}

}  // namespace paxos::sim::detail
