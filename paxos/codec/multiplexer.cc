#include "paxos/codec/multiplexer.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace paxos::detail {

struct Multiplexer::Record {
  ChannelId channel = 0;
  ClusterId opens{};
  std::uint64_t credit = 0;
  ChannelEnd end = ChannelEnd::kNone;
  std::string_view bytes{};

  friend PAXOS_SERIALIZE(Record, channel, opens, credit, end);
};

const Multiplexer::Channel& Multiplexer::At(ChannelId id) const {
  const Channel* const channel = channels_.Find(Key{id});
  PAXOS_CHECK("TRUNK", channel != nullptr, id);
  return *channel;
}

// The listener bears twice as many, since it keeps a channel until its owner has seen the end.
std::optional<ChannelId> Multiplexer::Open(ClusterId cluster) {
  PAXOS_CHECK("TRUNK", side_ == Side::kDialer && cluster != ClusterId{}, cluster);
  if (channels_.size() >= limits_.channels_max) return std::nullopt;
  Channel& channel = channels_[Key{++last_opened_}];
  channel = {.opens = cluster, .credit = limits_.window_bytes};
  LineUp(brief_, last_opened_, channel);
  return last_opened_;
}

void Multiplexer::Write(ChannelId id, std::string_view bytes) {
  Channel& channel = At(id);
  if (channel.their_end != ChannelEnd::kNone) return;
  channel.out.append(bytes);
  LineUp(brief_, id, channel);
}

Multiplexer::Input Multiplexer::Read(ChannelId id) {
  Channel& channel = At(id);
  channel.owed += channel.in.size();
  LineUp(brief_, id, channel);
  return {std::exchange(channel.in, {}), channel.their_end};
}

void Multiplexer::Close(ChannelId id, ChannelEnd why) {
  Channel& channel = At(id);
  const bool is_unknown_there = channel.opens != ClusterId{} && channel.out.empty();
  if (channel.their_end != ChannelEnd::kNone || is_unknown_there) {
    SetShare(channel, {});
    channels_.Erase(Key{id});
    return;
  }
  channel.our_end = why;
  std::string().swap(channel.in);
  channel.out.resize(channel.sent + std::min(channel.unsent(), channel.credit));
  channel.out.shrink_to_fit();
  LineUp(brief_, id, channel);
}

// ---- out ------------------------------------------------------------------------------------

bool Multiplexer::IsCreditDue(const Channel& channel) const {
  return channel.owed > limits_.window_bytes / 8;
}

void Multiplexer::SetShare(Channel& channel, const Backlog& share) {
  const Backlog before = std::exchange(channel.share, share);
  backlog_.little += share.little - before.little;
  backlog_.much += share.much - before.much;
  backlog_.blocked += share.blocked - before.blocked;
}

// After each change of the channel.
void Multiplexer::LineUp(Line& line, ChannelId id, Channel& channel) {
  const std::size_t unsent = channel.their_end == ChannelEnd::kNone ? channel.unsent() : 0;
  const std::size_t ready = std::min(unsent, channel.credit);
  const std::size_t little = ready <= limits_.turn_bytes ? ready : 0;
  SetShare(channel, {.little = little, .much = ready - little, .blocked = unsent - ready});
  const bool has_record = (channel.unsent() > 0 && channel.credit > 0) || IsCreditDue(channel) ||
                          channel.opens != ClusterId{} || channel.our_end != ChannelEnd::kNone;
  if (has_record && !std::exchange(channel.is_in_line, true)) line.push_back(id);
}

// Each line has a part of each frame, so neither starves.
void Multiplexer::TakeFrame(std::string* out) {
  const std::size_t full = out->size() + 4 * limits_.turn_bytes;
  while (!brief_.empty() && out->size() < full) TakeTurn(brief_, out);
  if (!bulky_.empty()) TakeTurn(bulky_, out);
  while (!bulky_.empty() && out->size() < full) TakeTurn(bulky_, out);
}

void Multiplexer::AppendCrowdMark(std::string* out) {
  const Record mark{.channel = kCrowdMark};
  EncodeTo(std::pair<const Record&, std::uint64_t>(mark, 0), out);
}

void Multiplexer::TakeTurn(Line& line, std::string* out) {
  const ChannelId id = line.front();
  line.pop_front();
  Channel* const found = channels_.Find(Key{id});
  if (found == nullptr || found->their_end != ChannelEnd::kNone) return;
  Channel& channel = *found;
  const std::size_t bytes = std::min({channel.unsent(), channel.credit, limits_.turn_bytes});
  const Record record{.channel = id,
                      .opens = std::exchange(channel.opens, {}),
                      .credit = IsCreditDue(channel) ? std::exchange(channel.owed, 0) : 0,
                      .end = bytes == channel.unsent() ? channel.our_end : ChannelEnd::kNone};
  EncodeTo(std::pair<const Record&, std::uint64_t>(record, bytes), out);
  out->append(channel.out, channel.sent, bytes);
  if (record.end != ChannelEnd::kNone) {
    SetShare(channel, {});
    channels_.Erase(Key{id});
    return;
  }
  channel.credit -= bytes;
  channel.sent += bytes;
  if (channel.sent >= channel.unsent()) channel.out.erase(0, std::exchange(channel.sent, 0));
  if (channel.out.capacity() > limits_.turn_bytes + 4 * channel.out.size())
    channel.out.shrink_to_fit();
  channel.is_in_line = false;
  LineUp(bulky_, id, channel);
}

// ---- in -------------------------------------------------------------------------------------

Status Multiplexer::OnFrame(std::string_view payload, std::vector<News>* news) {
  for (BinaryReader reader(payload); reader.remaining() > 0;) {
    Record record;
    reader.Read(record);
    record.bytes = reader.ReadView();
    if (!reader.ok()) return {ErrorCode::kDamaged, "a record of the trunk cannot be read"};
    if (Status taken = OnRecord(record, news); !taken.ok()) return taken;
  }
  return Status::Ok();
}

Status Multiplexer::OnRecord(const Record& record, std::vector<News>* news) {
  if (record.opens != ClusterId{}) {
    if (side_ == Side::kDialer || record.channel <= last_opened_)
      return {ErrorCode::kDamaged, "a channel was opened out of turn"};
    if (channels_.size() >= 2 * limits_.channels_max)
      return {ErrorCode::kDamaged, "too many channels were opened"};
    last_opened_ = record.channel;
    channels_[Key{last_opened_}].credit = limits_.window_bytes;
  }
  if (record.channel == kCrowdMark) news->push_back({kCrowdMark});
  Channel* const found = channels_.Find(Key{record.channel});
  if (found == nullptr) return Status::Ok();
  Channel& channel = *found;
  if (channel.our_end != ChannelEnd::kNone || channel.their_end != ChannelEnd::kNone)
    return Status::Ok();
  if (record.credit > limits_.window_bytes - channel.credit ||
      channel.owed + channel.in.size() + record.bytes.size() > limits_.window_bytes)
    return {ErrorCode::kDamaged, "a channel has exceeded its window"};
  channel.credit += record.credit;
  channel.in.append(record.bytes);
  channel.their_end = record.end;
  LineUp(bulky_, record.channel, channel);
  news->push_back({record.channel, record.opens});
  return Status::Ok();
}

}  // namespace paxos::detail
