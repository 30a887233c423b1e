// The ReadEvents that wait at this server for an event (S13). A new event costs one search for each
// length that the watched names have, however many watchers there are.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "paxos/session/requests.h"

namespace lockservice {

class Watchers {
 public:
  struct Watcher {
    paxos::Asker asker{};
    ReadEvents read{};
    paxos::Instant until{};
  };

  // `bounds` are those of other requests, and are counted apart from them.
  explicit Watchers(const paxos::RequestTableOptions& bounds) : bounds_(bounds) {}

  // `events` has nothing for it yet. It replaces one of the same asker. False: there is no room.
  bool Add(Watcher watcher, const EventLog& events);
  void OnDisconnect(paxos::ConnectionId connection);
  // Those for which there may be an event, and those whose time is over. Their `after` is moved
  // past what was looked at, so that a quiet name does not seem to have lost events.
  [[nodiscard]] std::vector<Watcher> TakeDue(paxos::Instant now, const EventLog& events);

  [[nodiscard]] paxos::Instant next_wakeup() const {
    return by_time_.empty() ? paxos::kNever : by_time_.begin()->first;
  }

 private:
  using Key = std::pair<paxos::ConnectionId, paxos::RequestId>;

  Watcher Remove(Key key);
  void TakeOf(std::string_view name, std::vector<Watcher>& due);

  paxos::RequestTableOptions bounds_;
  EventPosition seen_{};  // no watcher is owed an event up to here
  std::map<Key, Watcher> all_;
  // ---- derived from all_
  std::set<std::pair<paxos::Instant, Key>> by_time_;
  std::set<std::tuple<std::string_view, bool, Key>> by_name_;  // name, is_prefix
  std::map<std::size_t, std::size_t> of_length_;
  std::map<paxos::ConnectionId, std::size_t> of_connection_;
};

}  // namespace lockservice
