// The reads of events that wait at this server for one [E1]. A new event costs one search for each
// length that the watched names have, however many watchers there are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "paxos/session/kept_events.h"
#include "paxos/session/requests.h"

namespace paxos::detail {

// `Read` is like a ReadEmitted.
template <class Read>
class Watchers {
 public:
  struct Watcher {
    Asker asker{};
    Read read{};
    Instant until{};
  };

  // `bounds` are those of other requests, and are counted apart from them.
  explicit Watchers(const RequestTableOptions& bounds) : bounds_(bounds) {}

  // `events` has nothing for it yet. It replaces one of the same asker. False: there is no room.
  bool Add(Watcher watcher, const KeptEvents& events);
  void OnDisconnect(ConnectionId connection);
  // Those for which there may be an event, and those whose time is over. Their `after` is moved
  // past what was looked at, so that a quiet name does not seem to have lost events.
  [[nodiscard]] std::vector<Watcher> TakeDue(Instant now, const KeptEvents& events);

  [[nodiscard]] Instant next_wakeup() const {
    return by_time_.empty() ? kNever : by_time_.begin()->first;
  }

 private:
  using Key = std::pair<ConnectionId, RequestId>;

  Watcher Remove(Key key);
  void TakeOf(std::string_view name, std::vector<Watcher>& due);

  RequestTableOptions bounds_;
  EventPosition seen_{};  // no watcher is owed an event up to here
  std::map<Key, Watcher> all_;
  // ---- derived from all_
  std::set<std::pair<Instant, Key>> by_time_;
  std::set<std::tuple<std::string_view, bool, Key>> by_name_;  // name, is_prefix
  std::map<std::size_t, std::size_t> of_length_;
  std::map<ConnectionId, std::size_t> of_connection_;
};

template <class Read>
bool Watchers<Read>::Add(Watcher watcher, const KeptEvents& events) {
  const Key key{watcher.asker.connection, watcher.asker.request};
  if (all_.contains(key)) Remove(key);
  if (all_.size() >= bounds_.requests_max) return false;
  std::size_t& of_connection = of_connection_[key.first];
  if (of_connection >= bounds_.requests_per_connection_max) return false;
  ++of_connection;
  if (all_.empty()) seen_ = events.newest();
  const Watcher& added = all_.emplace(key, std::move(watcher)).first->second;
  by_time_.emplace(added.until, key);
  by_name_.emplace(added.read.name, added.read.is_prefix, key);
  ++of_length_[added.read.name.size()];
  return true;
}

template <class Read>
auto Watchers<Read>::Remove(Key key) -> Watcher {
  auto node = all_.extract(key);
  Watcher& watcher = node.mapped();
  by_time_.erase({watcher.until, key});
  by_name_.erase({watcher.read.name, watcher.read.is_prefix, key});
  if (--of_length_[watcher.read.name.size()] == 0) of_length_.erase(watcher.read.name.size());
  if (--of_connection_[key.first] == 0) of_connection_.erase(key.first);
  watcher.read.after = std::max(watcher.read.after, seen_);
  return std::move(watcher);
}

template <class Read>
void Watchers<Read>::OnDisconnect(ConnectionId connection) {
  while (of_connection_.contains(connection)) Remove(all_.lower_bound({connection, {}})->first);
}

template <class Read>
auto Watchers<Read>::TakeDue(Instant now, const KeptEvents& events) -> std::vector<Watcher> {
  std::vector<Watcher> due;
  while (!all_.empty() && seen_ < events.forgotten()) due.push_back(Remove(all_.begin()->first));
  if (!all_.empty()) events.NamesAfter(seen_, [&](std::string_view name) { TakeOf(name, due); });
  seen_ = events.newest();
  while (!all_.empty() && next_wakeup() <= now) due.push_back(Remove(by_time_.begin()->second));
  return due;
}

template <class Read>
void Watchers<Read>::TakeOf(std::string_view name, std::vector<Watcher>& due) {
  std::vector<Key> keys;
  for (const auto& [length, count] : of_length_) {
    if (length > name.size()) break;
    const std::string_view watched = name.substr(0, length);
    auto at = by_name_.lower_bound({watched, length < name.size(), Key{}});
    for (; at != by_name_.end() && std::get<0>(*at) == watched; ++at)
      keys.push_back(std::get<Key>(*at));
  }
  for (const Key& key : keys) due.push_back(Remove(key));
}

}  // namespace paxos::detail
