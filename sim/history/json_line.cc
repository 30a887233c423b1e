#include "sim/history/json_line.h"

#include <boost/json/parse.hpp>
#include <cstddef>
#include <stdexcept>

namespace paxos::sim::detail {
namespace {

// Outside its strings, JSON has one colon for each key.
std::size_t CountKeysAsWritten(std::string_view json) {
  std::size_t keys = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') is_in_string = !is_in_string;
    if (json[at] == ':' && !is_in_string) ++keys;
    if (json[at] == '\\') ++at;
  }
  return keys;
}

// Of a key that stands twice, Boost.JSON keeps only the last.
std::size_t CountKeysAsParsed(const boost::json::value& value) {
  std::size_t keys = 0;
  if (const auto* object = value.if_object()) {
    for (const auto& field : *object) keys += 1 + CountKeysAsParsed(field.value());
  } else if (const auto* array = value.if_array()) {
    for (const auto& element : *array) keys += CountKeysAsParsed(element);
  }
  return keys;
}

}  // namespace

boost::json::value ParseJsonLine(std::string_view line) {
  boost::json::value value = boost::json::parse({line.data(), line.size()});
  if (CountKeysAsParsed(value) != CountKeysAsWritten(line))
    throw std::invalid_argument("a key stands twice in one object");
  return value;
}

}  // namespace paxos::sim::detail
