#include "net/wire/encodings.h"

#include <boost/locale/utf.hpp>
#include <charconv>
#include <cstdio>

#include "paxos/codec/text_writer.h"

namespace paxos::net::detail {
namespace {

constexpr std::string_view kBase64Digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

}  // namespace

Character TakeCharacter(std::string_view& text) {
  namespace utf = boost::locale::utf;
  auto end = text.begin();
  const utf::code_point point = utf::utf_traits<char>::decode(end, text.end());
  const Character first = utf::is_valid_codepoint(point) ? Character{{text.begin(), end}, point}
                                                         : Character{text.substr(0, 1)};
  text.remove_prefix(first.bytes.size());
  return first;
}

bool IsUtf8(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!TakeCharacter(bytes).point) return false;
  }
  return true;
}

namespace {

// It moves the cursor, turns the direction of writing, or cannot be seen. (Joiners can: they change
// their neighbours, in Persian and in emoji.)
bool IsControl(std::uint32_t point) {
  const auto is_in = [point](std::uint32_t first, std::uint32_t last) {
    return first <= point && point <= last;
  };
  return point < 0x20 || is_in(0x7f, 0x9f) || point == 0xad || point == 0x61c || point == 0x200b ||
         is_in(0x200e, 0x200f) || is_in(0x2028, 0x202e) || is_in(0x2060, 0x206f) ||
         point == 0xfeff || is_in(0xfff9, 0xfffb) || is_in(0xe0000, 0xe0fff);
}

std::string Escaped(std::string_view bytes, const char* format) {
  std::string out;
  for (char c : bytes) {
    char escaped[8];
    std::snprintf(escaped, sizeof escaped, format, static_cast<unsigned char>(c));
    out += escaped;
  }
  return out;
}

}  // namespace

std::string EscapeControls(std::string_view text, const char* format) {
  std::string out;
  while (!text.empty()) {
    const Character next = TakeCharacter(text);
    const bool is_shown = next.point && !IsControl(*next.point);
    out += is_shown ? std::string(next.bytes) : Escaped(next.bytes, format);
  }
  return out;
}

std::string WithUtf8Only(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character next = TakeCharacter(text);
    out += next.point ? std::string(next.bytes) : Escaped(next.bytes, "\\x%02x");
  }
  return out;
}

std::string EncodeHex(std::string_view bytes) {
  std::string text;
  paxos::AppendHex(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size(), &text);
  return text;
}

std::optional<std::string> DecodeHex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(2)) {
    std::uint8_t byte = 0;
    const char* const end = text.data() + 2;
    if (std::from_chars(text.data(), end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string EncodeBase64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '=');
  char* next = text.data();
  std::uint32_t bits = 0;
  int count = 0;
  for (const char byte : bytes) {
    bits = bits << 8 | static_cast<unsigned char>(byte);
    for (count += 8; count >= 6; count -= 6) *next++ = kBase64Digits[bits >> (count - 6) & 63];
  }
  if (count > 0) *next++ = kBase64Digits[bits << (6 - count) & 63];
  return text;
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  if (text.size() % 4 == 1) return std::nullopt;
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char c : text) {
    const std::size_t digit = c == '-' ? 62 : c == '_' ? 63 : kBase64Digits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    bits = bits << 6 | static_cast<std::uint32_t>(digit);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 255);
  }
  return bytes;
}

}  // namespace paxos::net::detail
