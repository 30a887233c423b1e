#include "cli/text.h"

#include <cstdint>
#include <cstdio>
#include <ranges>

#include "net/wire/encodings.h"

namespace paxos::cli {
namespace {

using net::detail::Character;
using net::detail::EncodeHex;
using net::detail::EscapeControls;
using net::detail::TakeCharacter;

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

std::vector<std::string> SplitAt(char separator, std::string_view text) {
  return std::ranges::to<std::vector<std::string>>(std::views::split(text, separator));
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
