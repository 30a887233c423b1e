#include "lockservice/objects/keys/key_history.h"

#include <algorithm>
#include <utility>

namespace lockservice::detail {
namespace {

std::size_t WeightOf(const KeyEvent& event) {
  return (event.before ? event.before->weight() : 0) + (event.after ? event.after->weight() : 0);
}

}  // namespace

// The binding fails to compile if the record gets another field.
KeyRecord WithoutBytes(const KeyRecord& key) {
  const auto& [space, kind, name, bytes, flags, lease, writes, created, modified, first_version,
               version, token, tie, tree] = key;
  return {space,   kind,     name,          "",      flags, lease, writes,
          created, modified, first_version, version, token, tie,   tree};
}

void KeyHistory::Append(KeyEvent event) {
  weight_ += WeightOf(event);
  events_.push_back(std::move(event));
  while (events_.size() - older_ > options_.key_events_max ||
         weight_ > options_.key_event_bytes_max)
    KeepAsOlder();
}

void KeyHistory::KeepAsOlder() {
  constexpr std::size_t kSmallWeight = 1024;
  const std::size_t weight = WeightOf(events_[older_]);
  forgotten_ = events_[older_].revision;
  weight_ -= weight;
  older_weight_ += weight;
  if (weight > kSmallWeight) large_.emplace(weight, dropped_ + older_);
  ++older_;
  while (older_weight_ > options_.key_event_bytes_max && !large_.empty()) DropLargestValues();
  for (; older_ > options_.key_events_max || older_weight_ > options_.key_event_bytes_max;
       --older_) {
    forgotten_here_ = events_.front().revision;
    older_weight_ -= WeightOf(events_.front());
    large_.erase({WeightOf(events_.front()), dropped_++});
    events_.pop_front();
  }
}

void KeyHistory::DropLargestValues() {
  const auto oldest_of_largest = large_.lower_bound({large_.rbegin()->first, 0});
  KeyEvent& event = events_[large_.extract(oldest_of_largest).value().second - dropped_];
  older_weight_ -= WeightOf(event);
  for (SharedKey* key : {&event.before, &event.after}) {
    if (*key) *key = std::make_shared<const KeyRecord>(WithoutBytes(**key));
  }
  event.lacks_values = true;
  older_weight_ += WeightOf(event);
}

KeyHistory::Events KeyHistory::After(Revision revision) const {
  const auto first = events_.begin() + static_cast<std::ptrdiff_t>(older_);
  return {std::max(first, ForWatchers(revision).begin()), events_.end()};
}

KeyHistory::Events KeyHistory::ForWatchers(Revision after) const {
  return {std::ranges::upper_bound(events_, after, {}, &KeyEvent::revision), events_.end()};
}

void KeyHistory::Save(paxos::BinaryWriter& writer) const {
  const Events saved{events_.begin() + static_cast<std::ptrdiff_t>(older_), events_.end()};
  writer.Write(forgotten_);
  writer.Write(saved.size());
  for (const KeyEvent& event : saved) {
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
  forgotten_here_ = forgotten_;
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
