// JSON as people and their editors save it: with a byte-order mark, in UTF-16, with comments and
// trailing commas. An error says where it is.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace lockservice {

// As UTF-8 without a byte-order mark. What is UTF-16 is told by its mark or, without one, by the
// zero byte beside its first character.
std::string ToUtf8(std::string_view bytes);

// kInvalidArgument: "line 3, column 9: syntax error". So is a key that stands twice in one object.
paxos::Result<boost::json::value> ParseJson(std::string_view utf8);

// "line 3, column 9": where the byte at `offset` stands.
std::string PlaceOf(std::string_view utf8, std::size_t offset);

namespace detail {

// ParseJson for what programs send: without comments and trailing commas.
paxos::Result<boost::json::value> ParseStrictJson(std::string_view utf8);

}  // namespace detail
}  // namespace lockservice
