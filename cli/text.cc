#include "cli/text.h"

#include <cstdint>
#include <cstdio>

#include "net/encodings.h"

namespace paxos::cli {
namespace {

using net::detail::Character;
using net::detail::EncodeHex;
using net::detail::TakeCharacter;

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

// `text` with each control character, and each byte that is no character, in this form.
std::string EscapeControls(std::string_view text, const char* format) {
  std::string out;
  while (!text.empty()) {
    const Character next = TakeCharacter(text);
    const bool is_shown = next.point && !IsControl(*next.point);
    out += is_shown ? std::string(next.bytes) : Escaped(next.bytes, format);
  }
  return out;
}

std::string Replaced(std::string_view text, char wanted, std::string_view by) {
  std::string out;
  for (char c : text) out += c == wanted ? std::string(by) : std::string(1, c);
  return out;
}

}  // namespace

std::string Printable(std::string_view text) {
  return EscapeControls(Replaced(text, '\\', "\\\\"), "\\x%02x");
}

std::string WithoutControls(std::string_view text) { return EscapeControls(text, "\\x%02x"); }

std::string ShellQuoted(std::string_view text) { return "'" + Replaced(text, '\'', "'\\''") + "'"; }

std::string ShellQuotedForTerminal(std::string_view text) {
  if (WithoutControls(text) == text) return ShellQuoted(text);
  return "$'" + EscapeControls(Replaced(Replaced(text, '\\', "\\\\"), '\'', "\\'"), "\\%03o") + "'";
}

std::string Joined(const std::vector<std::string>& words, std::string_view between) {
  std::string all;
  for (const std::string& word : words) all += (all.empty() ? "" : std::string(between)) + word;
  return all;
}

std::string AsUtf8(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character next = TakeCharacter(text);
    out += next.point ? std::string(next.bytes) : "\xef\xbf\xbd" + EncodeHex(next.bytes);
  }
  return out;
}

}  // namespace paxos::cli
