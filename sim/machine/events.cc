#include "sim/machine/events.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace paxos::sim::detail {

void EventJudge::OnEmitted(CommandIndex index, std::vector<EmittedEvent> events) {
  applied_ = index;
  std::uint32_t number = 0;
  for (EmittedEvent& event : events) {
    event.position = {index, number++};
    events_.push_back(std::move(event));
  }
}

void EventJudge::ShiftBy(std::uint64_t shift) {
  PAXOS_CHECK("N3", shift == shift_ || events_.empty(), shift, shift_);
  shift_ = shift;
}

std::optional<ReadEmitted> EventJudge::DrawRead(Random& random) const {
  if (events_.empty()) return std::nullopt;
  const std::string& name = events_[random.Below(events_.size())].name;
  const std::size_t lag = std::min<std::size_t>(random.Below(8), events_.size() - 1);
  EventPosition after = events_[events_.size() - 1 - lag].position;
  if (random.Below(16) > 0) after.index = after.index + shift_;
  return ReadEmitted{.name = name.substr(0, random.Below(3) * name.size() / 2),
                     .after = after,
                     .wait = std::chrono::milliseconds(random.Between(0, 5000))};
}

void EventJudge::Judge(ReadEmitted read, CommandIndex acknowledged, EmittedPage page) const {
  if (read.after.index.value() < shift_) {
    PAXOS_CHECK("N3", page.compacted && page.events.empty(), read, page);
    return;
  }
  const auto unshift = [this](EventPosition& position) {
    position.index = CommandIndex{position.index.value() - shift_};
  };
  unshift(read.after);
  unshift(page.through);
  for (EmittedEvent& event : page.events) unshift(event.position);
  std::vector<EmittedEvent> owed;
  std::size_t unread_bytes = 0;
  for (auto event = std::ranges::upper_bound(events_, read.after, {}, &EmittedEvent::position);
       event != events_.end(); ++event) {
    unread_bytes += Encode(*event).size();
    if (event->position <= page.through && event->name.starts_with(read.name))
      owed.push_back(*event);
  }
  PAXOS_CHECK("E1", read.after <= page.through && page.through.index <= applied_, read, page);
  PAXOS_CHECK("E1", page.more || page.through >= EndOf(acknowledged), read, page, acknowledged);
  PAXOS_CHECK("E1", page.compacted ? unread_bytes > kept_bytes_ : page.events == owed, read, page,
              owed);
}

}  // namespace paxos::sim::detail
