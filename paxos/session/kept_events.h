// The newest events of a state machine, in order [E1]. They are part of the replicated state, so
// every server has the same ones. They are kept encoded, in chunks. An event may be of any type
// whose description begins with an EventPosition and a name. If an EmittedEvent has `older_data`,
// which it has only from kTermsLevel on, that follows its description.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "paxos/codec/archive.h"
#include "paxos/session/events.h"

namespace paxos::detail {

template <class Event>
Result<Event> DecodeKeptEvent(std::string_view bytes) {
  Result<Event> event(std::in_place);
  BinaryReader reader(bytes);
  reader.Read(*event);
  if constexpr (std::is_same_v<Event, EmittedEvent>) {
    if (reader.remaining() > 0) reader.Read(event->older_data);
  }
  reader.ExpectEnd();
  if (!reader.ok()) event.SetError(reader.status());
  return event;
}

class KeptEvents {
 public:
  struct Bounds {
    std::size_t count = 0;
    std::size_t bytes = 0;
  };

  // What happened up to `forgotten` is unknown.
  void ForgetUpTo(EventPosition forgotten) { forgotten_ = newest_ = forgotten; }

  // An event of the command event.position.index. It gets its number here.
  template <class Event>
  void Keep(Event& event, Bounds bounds) {
    event.position.number = event.position.index == newest_.index ? newest_.number + 1 : 0;
    encoded_.clear();
    EncodeTo(event, &encoded_);
    if constexpr (std::is_same_v<Event, EmittedEvent>) {
      if (!event.older_data.empty()) EncodeTo(event.older_data, &encoded_);
    }
    KeepEncoded(event.position);
    while (count_ > bounds.count || bytes_ > bounds.bytes) ForgetOldest();
  }

  // Fills a page like an EmittedPage for a read like a ReadEmitted. `add` gets each encoded event
  // that is wanted, and returns false if the page has no room for it. `applied` is the last
  // command.
  template <class Read, class Page, class Add>
  void FillPage(const Read& read, CommandIndex applied, Page& page, Add add) const {
    page.compacted = read.after < forgotten_;
    std::size_t looked_at = 0;
    Scan(read.after, [&](const Stored& event) {
      const bool matches =
          read.is_prefix ? event.name.starts_with(read.name) : event.name == read.name;
      page.more = ++looked_at > kLookedAtMax || (matches && !add(event.encoded));
      if (!page.more) page.through = event.position;
      return !page.more;
    });
    if (!page.more) page.through = std::max(read.after, EndOf(applied));
  }
  // About how many bytes FillPage would look through.
  [[nodiscard]] std::size_t CostBehind(EventPosition after) const;
  // Calls `each` with the name of every event behind `after` that is kept.
  void NamesAfter(EventPosition after, const std::function<void(std::string_view)>& each) const;
  [[nodiscard]] EventPosition forgotten() const { return forgotten_; }
  [[nodiscard]] EventPosition newest() const { return newest_; }

  // Appends to `bytes`.
  void Save(std::string& bytes) const;
  // Into an empty object. Returns what is wrong, or null; the reader has errors of its own.
  template <class Event>
  const char* LoadAs(BinaryReader& reader) {
    std::size_t count = 0;
    reader.Read(forgotten_);
    reader.Read(count);
    for (newest_ = forgotten_; count > 0 && reader.ok(); --count) {
      reader.Read(encoded_);
      const auto event = DecodeKeptEvent<Event>(encoded_);
      if (!event.has_value()) return "an event that cannot be read";
      if (event->position <= newest_) return "events out of order";
      KeepEncoded(event->position);
    }
    return nullptr;
  }

 private:
  static constexpr std::size_t kLookedAtMax = 50'000;

  struct Chunk {
    EventPosition last{};
    std::string bytes{};    // encoded events, each behind its length
    std::size_t begin = 0;  // the bytes before it are forgotten
  };
  // What can be said of an event without a copy of it.
  struct Stored {
    EventPosition position{};
    std::string_view name{};
    std::string_view encoded{};
  };

  // Takes the first event off `bytes`.
  static Stored Pop(std::string_view& bytes);
  void KeepEncoded(EventPosition position);
  void ForgetOldest();
  [[nodiscard]] std::deque<Chunk>::const_iterator FirstChunkBehind(EventPosition after) const;
  // Until `visit` returns false.
  template <class Visit>
  void Scan(EventPosition after, Visit visit) const {
    for (auto chunk = FirstChunkBehind(after); chunk != chunks_.end(); ++chunk) {
      for (auto rest = std::string_view(chunk->bytes).substr(chunk->begin); !rest.empty();) {
        const Stored event = Pop(rest);
        if (event.position > after && !visit(event)) return;
      }
    }
  }

  EventPosition forgotten_{};
  EventPosition newest_{};
  std::deque<Chunk> chunks_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  // ---- these save allocations
  std::string encoded_;
  std::string spare_;  // the memory of a forgotten chunk
};

}  // namespace paxos::detail
