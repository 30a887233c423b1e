// Shortcuts for standard containers that calls pass through in order, many in each turn.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace paxos::detail {

// Gives what std::map::find gives. The least and the greatest key, and those beyond them, need no
// search.
template <class Map>
auto FindFromEnds(Map& map, const typename Map::key_type& key) {
  if (map.empty() || key < map.begin()->first) return map.end();
  if (key == map.begin()->first) return map.begin();
  const auto last = --map.end();
  if (key < last->first) return map.find(key);
  return key == last->first ? last : map.end();
}

// Empties `list`, and reserves as many places for the next turn, since growing moves all elements.
template <class T>
std::vector<T> TakeLeavingRoom(std::vector<T>& list) {
  constexpr std::size_t kRoomMax = 1024;
  if (list.empty()) return {};
  std::vector<T> taken = std::exchange(list, {});
  list.reserve(std::min(taken.size(), kRoomMax));
  return taken;
}

}  // namespace paxos::detail
