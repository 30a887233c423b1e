// JSON as people and their editors save it: UTF-8, perhaps with a byte-order mark, comments and
// trailing commas. An error says where it is.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace lockservice {

inline constexpr const char* kNotUtf8 = "this is not UTF-8 text; save the file as UTF-8";

std::string_view WithoutByteOrderMark(std::string_view text);

// kInvalidArgument: "line 3, column 9: syntax error". So is a key that stands twice in one object.
// The message is kNotUtf8 if the text has another encoding.
paxos::Result<boost::json::value> ParseJson(std::string_view text);

// "line 3, column 9": where the byte at `offset` stands.
std::string PlaceOf(std::string_view utf8, std::size_t offset);

namespace detail {

// ParseJson for what programs send: without comments and trailing commas.
paxos::Result<boost::json::value> ParseStrictJson(std::string_view utf8);

}  // namespace detail
}  // namespace lockservice
