#include "lockservice/server/watchers.h"

#include <algorithm>

namespace lockservice {

bool Watchers::Add(Watcher watcher, const EventLog& events) {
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

Watchers::Watcher Watchers::Remove(Key key) {
  auto node = all_.extract(key);
  Watcher& watcher = node.mapped();
  by_time_.erase({watcher.until, key});
  by_name_.erase({watcher.read.name, watcher.read.is_prefix, key});
  if (--of_length_[watcher.read.name.size()] == 0) of_length_.erase(watcher.read.name.size());
  if (--of_connection_[key.first] == 0) of_connection_.erase(key.first);
  watcher.read.after = std::max(watcher.read.after, seen_);
  return std::move(watcher);
}

void Watchers::OnDisconnect(paxos::ConnectionId connection) {
  while (of_connection_.contains(connection)) Remove(all_.lower_bound({connection, {}})->first);
}

std::vector<Watchers::Watcher> Watchers::TakeDue(paxos::Instant now, const EventLog& events) {
  std::vector<Watcher> due;
  while (!all_.empty() && seen_ < events.forgotten()) due.push_back(Remove(all_.begin()->first));
  if (!all_.empty()) events.NamesAfter(seen_, [&](std::string_view name) { TakeOf(name, due); });
  seen_ = events.newest();
  while (!all_.empty() && next_wakeup() <= now) due.push_back(Remove(by_time_.begin()->second));
  return due;
}

void Watchers::TakeOf(std::string_view name, std::vector<Watcher>& due) {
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

}  // namespace lockservice
