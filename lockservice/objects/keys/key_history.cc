#include "lockservice/objects/keys/key_history.h"

#include <algorithm>
#include <utility>

namespace lockservice::detail {
namespace {

std::size_t WeightOf(const KeyEvent& event) {
  return (event.before ? event.before->weight() : 0) + (event.after ? event.after->weight() : 0);
}

}  // namespace

void KeyHistory::Append(KeyEvent event) {
  weight_ += WeightOf(event);
  events_.push_back(std::move(event));
  while (events_.size() > options_.key_events_max || weight_ > options_.key_event_bytes_max) {
    forgotten_ = events_.front().revision;
    weight_ -= WeightOf(events_.front());
    events_.pop_front();
  }
}

KeyHistory::Events KeyHistory::After(Revision revision) const {
  return {std::ranges::upper_bound(events_, revision, {}, &KeyEvent::revision), events_.end()};
}

void KeyHistory::Save(paxos::BinaryWriter& writer) const {
  writer.Write(forgotten_);
  writer.Write(events_.size());
  for (const KeyEvent& event : events_) {
    writer.Write(event.revision);
    writer.Write(event.version);
    for (const KeyRecord* key : {event.before.get(), event.after.get()}) {
      writer.Write(key != nullptr);
      if (key != nullptr) writer.Write(*key);
    }
  }
}

const char* KeyHistory::Load(paxos::BinaryReader& reader) {
  reader.Read(forgotten_);
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    KeyEvent event;
    reader.Read(event.revision);
    reader.Read(event.version);
    for (SharedKey* key : {&event.before, &event.after}) {
      std::optional<KeyRecord> record;
      reader.Read(record);
      if (record) *key = std::make_shared<const KeyRecord>(*std::move(record));
    }
    if (!event.before && !event.after) return "an event of no key";
    if (event.revision < newest()) return "events of keys out of order";
    Append(std::move(event));
  }
  return nullptr;
}

}  // namespace lockservice::detail
