// The events of locks and values (S13), as `watch`, `history` and `why` read and show them.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {

struct PastEvents {
  std::deque<Event> events{};  // the oldest first
  bool is_cut = false;         // the servers may have forgotten earlier ones
};
// The newest `count` events that are wanted.
Answer<PastEvents> AskForPast(Cluster& cluster, ReadEvents read, std::uint64_t count,
                              const std::function<bool(const Event&)>& is_wanted);

// "48.0" is the first event of command 48, and "48" is behind all of its events.
std::string PositionText(EventPosition position);
Reader PositionInto(std::optional<EventPosition>& position);

// "session 5, token 3, exclusive, note: nightly backup"
std::string EventDetails(const Event& event);
boost::json::object EventToJson(const Event& event);

}  // namespace lockservice
