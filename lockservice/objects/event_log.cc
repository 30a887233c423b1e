#include "lockservice/objects/event_log.h"

#include "lockservice/objects/bounded_list.h"

namespace lockservice {

void EventLog::Start(EventPosition forgotten) {
  is_started_ = true;
  ForgetUpTo(forgotten);
}

void EventLog::Append(Event& event) {
  if (!is_started_) return;
  ++appended_.at(static_cast<std::size_t>(event.change));
  Keep(event, {.count = options_.events_max, .bytes = options_.event_bytes_max});
}

EventPage EventLog::Read(const ReadEvents& read, paxos::CommandIndex applied) const {
  EventPage page;
  BoundedList<Event> bounded(page.events, read.limit);
  FillPage(read, applied, page,
           [&](std::string_view event) { return bounded.Add(*paxos::Decode<Event>(event)); });
  return page;
}

const char* EventLog::Load(paxos::BinaryReader& reader) {
  is_started_ = true;
  return LoadAs<Event>(reader);
}

}  // namespace lockservice
