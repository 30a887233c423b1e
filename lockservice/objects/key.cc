#include "lockservice/objects/key.h"

#include <algorithm>
#include <utility>

namespace lockservice {

KeySpan KeySpan::OfPrefix(std::string prefix) {
  std::string end = prefix;
  while (end.ends_with('\xff')) end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {std::move(prefix), std::move(end)};
}

std::string_view KeySpan::prefix() const {
  if (!end) return first;
  auto length = static_cast<std::size_t>(std::ranges::mismatch(first, *end).in1 - first.begin());
  // From "ab" up to "ac", every name begins with "ab".
  const bool is_followed_by_end =
      end->size() == length + 1 && length < first.size() &&
      static_cast<unsigned char>(first[length]) + 1 == static_cast<unsigned char>(end->back());
  if (is_followed_by_end) ++length;
  if (is_followed_by_end || end->empty())
    length = std::min(first.find_first_not_of('\xff', length), first.size());
  return std::string_view(first).substr(0, length);
}

}  // namespace lockservice
