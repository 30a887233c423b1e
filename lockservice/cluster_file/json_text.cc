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

enum class ByteOrder { kLittleEndian, kBigEndian };

std::string FromUtf16(std::string_view bytes, ByteOrder order) {
  const std::size_t high = order == ByteOrder::kBigEndian ? 0 : 1;
  std::u16string units;
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[i + at]); };
    units.push_back(static_cast<char16_t>(byte(high) << 8 | byte(1 - high)));
  }
  return boost::locale::conv::utf_to_utf<char>(units);
}

std::string WithoutMark(std::string text) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  return text.starts_with(kMark) ? text.substr(kMark.size()) : text;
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

std::string ToUtf8(std::string_view bytes) {
  using namespace std::string_view_literals;
  const bool has_unit = bytes.size() >= 2;
  if (bytes.starts_with("\xff\xfe"sv) || (has_unit && bytes[1] == '\0'))
    return WithoutMark(FromUtf16(bytes, ByteOrder::kLittleEndian));
  if (bytes.starts_with("\xfe\xff"sv) || (has_unit && bytes[0] == '\0'))
    return WithoutMark(FromUtf16(bytes, ByteOrder::kBigEndian));
  return WithoutMark(std::string(bytes));
}

paxos::Result<json::value> ParseJson(std::string_view utf8) {
  json::parse_options options;
  options.allow_comments = true;
  options.allow_trailing_commas = true;
  return ParseWith(options, utf8);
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
