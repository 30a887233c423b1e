#include "lockservice/objects/event_log.h"

#include <algorithm>

#include "lockservice/objects/bounded_list.h"

namespace lockservice {
namespace {

constexpr std::size_t kEventChunkBytes = 4096;
constexpr std::size_t kEventsLookedAtMax = 50'000;

// What can be said of an event without a copy of it.
struct StoredEvent {
  EventPosition position{};
  std::string_view name{};
  std::string_view encoded{};
};

// Takes the first event off `bytes`. An Event is described with its position and name first.
StoredEvent PopEvent(std::string_view& bytes) {
  paxos::BinaryReader reader(bytes);
  const auto sized = [&] {
    std::size_t size = 0;
    reader.Read(size);
    return bytes.substr(bytes.size() - reader.remaining(), size);
  };
  StoredEvent event;
  event.encoded = sized();
  const std::size_t rest = reader.remaining() - event.encoded.size();
  reader.Read(event.position);
  event.name = sized();
  bytes.remove_prefix(bytes.size() - rest);
  return event;
}

}  // namespace

void EventLog::Start(EventPosition forgotten) {
  is_started_ = true;
  forgotten_ = newest_ = forgotten;
}

void EventLog::Append(Event& event) {
  if (!is_started_) return;
  event.position.number = event.position.index == newest_.index ? newest_.number + 1 : 0;
  ++appended_.at(static_cast<std::size_t>(event.change));
  encoded_.clear();
  paxos::EncodeTo(event, &encoded_);
  Keep(event.position, encoded_);
  while (count_ > options_.events_max || bytes_ > options_.event_bytes_max) ForgetOldest();
}

void EventLog::Keep(EventPosition position, const std::string& encoded) {
  const std::size_t room = encoded.size() + sizeof(std::uint32_t);
  if (chunks_.empty() || chunks_.back().bytes.size() + room > kEventChunkBytes) {
    std::string& bytes = chunks_.emplace_back().bytes;
    if (spare_.capacity() == kEventChunkBytes && room <= kEventChunkBytes) bytes.swap(spare_);
    bytes.clear();
    bytes.reserve(std::max(room, kEventChunkBytes));
  }
  std::string& bytes = chunks_.back().bytes;
  paxos::EncodeTo(encoded, &bytes);
  // The memory for the next events was last touched a million events ago.
  __builtin_prefetch(bytes.data() + std::min(bytes.size() + 128, bytes.capacity()), 1);
  chunks_.back().last = newest_ = position;
  ++count_;
  bytes_ += encoded.size();
}

void EventLog::ForgetOldest() {
  Chunk& chunk = chunks_.front();
  std::string_view rest = std::string_view(chunk.bytes).substr(chunk.begin);
  const StoredEvent oldest = PopEvent(rest);
  forgotten_ = oldest.position;
  --count_;
  bytes_ -= oldest.encoded.size();
  chunk.begin = chunk.bytes.size() - rest.size();
  if (!rest.empty()) return;
  spare_.swap(chunk.bytes);
  chunks_.pop_front();
}

// ---- reading --------------------------------------------------------------------------------

std::deque<EventLog::Chunk>::const_iterator EventLog::FirstChunkBehind(EventPosition after) const {
  return std::partition_point(chunks_.begin(), chunks_.end(),
                              [after](const Chunk& each) { return each.last <= after; });
}

std::size_t EventLog::CostOf(const ReadEvents& read) const {
  const auto chunks = static_cast<std::size_t>(chunks_.end() - FirstChunkBehind(read.after));
  return std::min(chunks * kEventChunkBytes, kEventsLookedAtMax * bytes_ / (count_ + 1));
}

template <class Visit>
void EventLog::Scan(EventPosition after, Visit visit) const {
  for (auto chunk = FirstChunkBehind(after); chunk != chunks_.end(); ++chunk) {
    for (auto rest = std::string_view(chunk->bytes).substr(chunk->begin); !rest.empty();) {
      const StoredEvent event = PopEvent(rest);
      if (event.position > after && !visit(event)) return;
    }
  }
}

EventPage EventLog::Read(const ReadEvents& read, paxos::CommandIndex applied) const {
  EventPage page{.compacted = read.after < forgotten_};
  BoundedList<Event> bounded(page.events, read.limit);
  std::size_t looked_at = 0;
  Scan(read.after, [&](const StoredEvent& event) {
    const bool matches =
        read.is_prefix ? event.name.starts_with(read.name) : event.name == read.name;
    page.more = ++looked_at > kEventsLookedAtMax ||
                (matches && !bounded.Add(*paxos::Decode<Event>(event.encoded)));
    if (!page.more) page.through = event.position;
    return !page.more;
  });
  if (!page.more) page.through = std::max(read.after, EndOf(applied));
  return page;
}

void EventLog::NamesAfter(EventPosition after,
                          const std::function<void(std::string_view)>& each) const {
  Scan(after, [&](const StoredEvent& event) {
    each(event.name);
    return true;
  });
}

// ---- snapshots ------------------------------------------------------------------------------

// As a vector of strings, so the chunks do not show.
void EventLog::Save(std::string& bytes) const {
  paxos::EncodeTo(forgotten_, &bytes);
  paxos::EncodeTo(count_, &bytes);
  bytes.reserve(bytes.size() + bytes_ + count_ * sizeof(std::uint32_t));
  for (const Chunk& chunk : chunks_) bytes.append(chunk.bytes, chunk.begin);
}

const char* EventLog::Load(paxos::BinaryReader& reader) {
  std::size_t count = 0;
  reader.Read(forgotten_);
  reader.Read(count);
  Start(forgotten_);
  for (; count > 0 && reader.ok(); --count) {
    reader.Read(encoded_);
    const auto event = paxos::Decode<Event>(encoded_);
    if (!event.has_value()) return "an event that cannot be read";
    if (event->position <= newest_) return "events out of order";
    Keep(event->position, encoded_);
  }
  return nullptr;
}

}  // namespace lockservice
