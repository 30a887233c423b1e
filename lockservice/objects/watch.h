// Watches and history (S13). The servers keep the newest changes of locks and values as events,
// which a watch reads as paxos/session/events.h describes.
//
//   state = read(ListValues{"jobs/"});                 after = EndOf(state.index)
//   page = read(ReadEvents{"jobs/", true, after, ..});   after = page.through, and again
//
// Each request names the position to go on from, so the same request resumes a watch after a lost
// connection. A stream would need a separate way to resume.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "lockservice/objects/exclusive.h"
#include "lockservice/objects/mode.h"
#include "paxos/session/events.h"
#include "paxos/types.h"

namespace lockservice {

using paxos::EndOf;
using paxos::EventPosition;

// A hold begins with kGranted, and ends with one of the four kinds that follow it. If another
// client has ended the hold, the `data` of that event says who (force.h). If an expiry at the Redis
// door makes no lock disputed, it says why.
enum class Change : std::uint8_t {
  kGranted,    // `data` is the note, cut to kBusyNoteBytesMax
  kReleased,   // or its session was closed
  kExpired,    // its session has expired
  kTakenOver,  // by its durable owner, or with its key by another lease; a kGranted follows
  kRemoved,    // by a break that did not have to wait for a session
  kBroken,     // `data` is the reason
  kLeft,       // a durable hold goes on without a session; `data` is its durable owner
  kCleared,    // its lock-delay or min-hold is over
  kPut,        // `data` is the value, and the index is its version
  kDeleted,
};
constexpr bool IsKnown(Change change) { return change <= Change::kDeleted; }
constexpr bool IsOfValue(Change change) { return change >= Change::kPut; }
constexpr bool EndsHold(Change change) {
  return change >= Change::kReleased && change <= Change::kRemoved;
}
const char* Name(Change change);
inline std::string ShortText(Change change) { return Name(change); }

struct Event {
  static constexpr const char* kName = "Event";
  EventPosition position{};
  std::string name{};
  Change change = Change::kGranted;
  paxos::LogTime time{};
  paxos::SessionId session{};  // the holder's, or the writer's
  std::string data{};
  // ---- of locks
  Token token{};
  Mode mode = Mode::kExclusive;
  std::chrono::milliseconds held{};  // since the grant
  friend bool operator==(const Event&, const Event&) = default;
  friend PAXOS_SERIALIZE(Event, position, name, change, time, session, data, token, mode, held);
};

inline constexpr std::chrono::milliseconds kWatchWaitMax{5000};

// The events of a name, or of all names with that prefix. Answered by an EventPage.
struct ReadEvents {
  static constexpr const char* kName = "Events";
  std::string name{};
  bool is_prefix = false;
  EventPosition after{};
  // While there is no event, the answer may wait so long, and at most kWatchWaitMax.
  std::chrono::milliseconds wait{};
  std::uint32_t limit = 0;  // 0: as many as one answer takes
  friend bool operator==(const ReadEvents&, const ReadEvents&) = default;
  friend PAXOS_SERIALIZE(ReadEvents, name, is_prefix, after, wait, limit);
};

struct EventPage {
  static constexpr const char* kName = "EventPage";
  std::vector<Event> events{};
  EventPosition through{};  // the next page begins after it
  bool more = false;        // the page, which may be empty, ends before the newest event
  // Events behind `after` are forgotten, and the page begins with the oldest one that is kept. A
  // watcher reads the state again.
  bool compacted = false;
  friend bool operator==(const EventPage&, const EventPage&) = default;
  friend PAXOS_SERIALIZE(EventPage, events, through, more, compacted);
};

}  // namespace lockservice
