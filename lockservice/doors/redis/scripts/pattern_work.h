// How much work a search with one of Lua's patterns takes. Nothing can interrupt Lua's matcher, and
// its backtracking can take years. So each search is first made here, in the same order and with a
// count of its steps. Scripts get their results from Lua, never from this code.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace lockservice::doors::redis {

// It bounds the depth of both matchers' recursion.
inline constexpr std::size_t kPatternBytesMax = 1024;

struct PatternSearch {
  std::string_view subject{};
  std::string_view pattern{};  // unless it is plain, at most kPatternBytesMax
  std::size_t from = 0;
  bool is_plain = false;
  bool may_anchor = true;  // gmatch takes "^" for a character
  std::size_t matches_max = 1;
};

struct PatternWork {
  std::size_t steps = 0;
  std::size_t matches = 0;
};

// Gives up soon after `steps_max`, and ends where Lua would raise an error.
PatternWork WorkOf(const PatternSearch& search, std::size_t steps_max);

}  // namespace lockservice::doors::redis
