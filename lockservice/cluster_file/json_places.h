// Where in a JSON text its fields stand, for errors about what a field says.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace lockservice {

// The offset of each member's name, by path ("nodes[1].peer"); for an object ("nodes[1]"), that of
// its first. `utf8` must be JSON as ParseJson takes it.
std::map<std::string, std::size_t> PlacesOfFields(std::string_view utf8);

namespace detail {

struct RepeatedKey {
  std::string key{};
  std::size_t offset = 0;
};
// The first key that its object already has. Boost.JSON would keep only the last of the two.
std::optional<RepeatedKey> FindRepeatedKey(std::string_view utf8);

}  // namespace detail
}  // namespace lockservice
