// Events that a state machine emits, and how subscribers read them [E1]. The servers keep the
// newest ones as part of the replicated state. A subscriber reads them page by page, each time from
// where the last page ended, and a server holds the answer back while there is nothing new. So a
// subscriber may go on at any server, writes nothing to the log, and costs no memory if it is slow.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "paxos/types.h"

namespace paxos {

// The `number`th event, from 0, of a command. Clients of a Service see that command's `index` in
// their cluster's numbering (numbering.h). EventPosition{} lies before all events.
struct EventPosition {
  CommandIndex index{};
  std::uint32_t number = 0;
  friend auto operator<=>(const EventPosition&, const EventPosition&) = default;
  friend PAXOS_SERIALIZE(EventPosition, index, number);
};

// After all events of the command.
constexpr EventPosition EndOf(CommandIndex index) {
  return {index, std::numeric_limits<std::uint32_t>::max()};
}

struct EmittedEvent {
  EventPosition position{};
  std::string name{};  // subscribers choose by its beginning
  std::string data{};
  // What clients of lower machine levels get in place of `data` [U3]. The key is the highest level
  // that gets those bytes. Servers keep it with the event, and subscribers never see it.
  std::map<std::uint32_t, std::string> older_data{};

  [[nodiscard]] const std::string& DataAt(std::uint32_t level) const {
    const auto older = older_data.lower_bound(level);
    return older == older_data.end() ? data : older->second;
  }
  friend bool operator==(const EmittedEvent& a, const EmittedEvent& b) {
    return a.position == b.position && a.name == b.name && a.data == b.data;
  }
  friend PAXOS_SERIALIZE(EmittedEvent, position, name, data);
};

// The events of a name, or of all names with that prefix. Answered by an EmittedPage.
struct ReadEmitted {
  std::string name{};
  bool is_prefix = true;
  EventPosition after{};
  std::chrono::milliseconds wait{};  // while there is no event, the answer may wait so long
  bool is_from_now = false;          // in place of `after`
  friend PAXOS_SERIALIZE(ReadEmitted, name, is_prefix, after, wait, is_from_now);
};

struct EmittedPage {
  std::vector<EmittedEvent> events{};
  EventPosition through{};  // the next page begins after it
  bool more = false;        // the page, which may be empty, ends before the newest event
  bool compacted = false;   // events that follow `after` are forgotten
  friend PAXOS_SERIALIZE(EmittedPage, events, through, more, compacted);
};

}  // namespace paxos
