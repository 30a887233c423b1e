#include "lockservice/cluster_file/json_text.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/stream_parser.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <boost/system/error_code.hpp>

#include "lockservice/cluster_file/json_places.h"

namespace lockservice {

namespace json = boost::json;

namespace {

// UTF-16 of plain ASCII is valid UTF-8 with zero bytes, which no text has.
bool IsUtf8Text(std::string_view bytes) {
  return !bytes.contains('\0') &&
         boost::locale::conv::utf_to_utf<char>(std::string(bytes)) == bytes;
}

paxos::Status Wrong(std::string_view text, std::size_t offset, const std::string& why) {
  return {paxos::ErrorCode::kInvalidArgument, PlaceOf(text, offset) + ": " + why};
}

// In quotes, and short enough for a message. A character that was cut in two is left out.
std::string QuotedKey(const std::string& key) {
  constexpr std::size_t kQuotedKeyBytesMax = 80;
  const std::string shown =
      boost::locale::conv::utf_to_utf<char>(key.substr(0, kQuotedKeyBytesMax));
  return json::serialize(json::string_view(shown.data(), shown.size()));
}

paxos::Result<json::value> ParseWith(const json::parse_options& options, std::string_view utf8) {
  json::stream_parser parser({}, options);
  boost::system::error_code error;
  const std::size_t read = parser.write_some(utf8.data(), utf8.size(), error);
  if (error) return Wrong(utf8, read, error.message());
  if (read < utf8.size()) return Wrong(utf8, read, "nothing may follow the closing bracket");
  parser.finish(error);
  if (error) return Wrong(utf8, utf8.size(), "the text ends too early");
  if (const auto repeated = detail::FindRepeatedKey(utf8)) {
    return Wrong(utf8, repeated->offset,
                 "the key " + QuotedKey(repeated->key) + " stands twice in one object");
  }
  return parser.release();
}

}  // namespace

std::string_view WithoutByteOrderMark(std::string_view text) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

paxos::Result<json::value> ParseJson(std::string_view text) {
  json::parse_options options;
  options.allow_comments = true;
  options.allow_trailing_commas = true;
  paxos::Result<json::value> value = ParseWith(options, WithoutByteOrderMark(text));
  if (value.has_value() || IsUtf8Text(text)) return value;
  return paxos::Status(paxos::ErrorCode::kInvalidArgument, kNotUtf8);
}

paxos::Result<json::value> detail::ParseStrictJson(std::string_view utf8) {
  return ParseWith({}, utf8);
}

// A column is a character, of one byte or more.
std::string PlaceOf(std::string_view utf8, std::size_t offset) {
  const std::string_view before = utf8.substr(0, offset);
  const std::size_t line_begin = before.rfind('\n') + 1;  // 0 on the first line
  const auto is_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; };
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const auto column = std::count_if(before.begin() + static_cast<std::ptrdiff_t>(line_begin),
                                    before.end(), is_character) +
                      1;
  return "line " + std::to_string(line) + ", column " + std::to_string(column);
}

}  // namespace lockservice
