// A shortcut for lists that calls pass through in order, many in each turn.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace paxos::detail {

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
