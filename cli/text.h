// Texts of other people (names, notes) on their way to a terminal, a shell or a program.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace paxos::cli {

// For people: control characters, bytes that are not UTF-8 and what no terminal shows as \xNN, a
// backslash as \\. Two texts that differ look different.
std::string Printable(std::string_view text);
// A message that may hold such texts. Backslashes stay as they are, so it may be used again.
std::string WithoutControls(std::string_view text);
// Quoted for a shell: 'it'\''s'.
std::string ShellQuoted(std::string_view text);
// The same, but a terminal gets no control character: $'a\033b', which bash, zsh and ksh read.
std::string ShellQuotedForTerminal(std::string_view text);

// "a, b, c", if `between` is ", ".
std::string Joined(const std::vector<std::string>& words, std::string_view between);
// The parts between the separators. An empty text has none.
std::vector<std::string> SplitAt(char separator, std::string_view text);

// Each byte that is no part of UTF-8 as U+FFFD and its two hexadecimal digits.
std::string AsUtf8(std::string_view text);

}  // namespace paxos::cli
