#include "sim/locks/spec/events.h"

#include <utility>

namespace paxos::sim {

void EventSpec::Record(lockservice::Event event) {
  if (!start_) return;
  event.time = now_.log_time;
  event.position.index = now_.index;
  if (!events_.empty() && events_.back().position.index == now_.index)
    event.position.number = events_.back().position.number + 1;
  listener_.OnChange(event);
  kept_bytes_ += Encode(events_.emplace_back(std::move(event))).size();
  while (events_.size() - forgotten_ > limits_.events_max || kept_bytes_ > limits_.event_bytes_max)
    kept_bytes_ -= Encode(events_[forgotten_++]).size();
}

lockservice::EventPosition EventSpec::forgotten() const {
  if (forgotten_ > 0) return events_[forgotten_ - 1].position;
  return start_.value_or(lockservice::EventPosition{});
}

}  // namespace paxos::sim
