#include "lockservice/guard/marks.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <optional>

#include "paxos/codec/crc32c.h"

namespace lockservice {
namespace {

std::string WithChecksumLine(const std::string& text) {
  char line[32];
  std::snprintf(line, sizeof line, "checksum %08x\n", paxos::Crc32c(text));
  return text + line;
}

std::optional<Token> TokenInLine(std::string_view text, const char* label) {
  const std::string begin = '\n' + std::string(label) + ' ';
  const std::size_t at = text.find(begin);
  if (at == std::string_view::npos) return std::nullopt;
  std::uint64_t number = 0;
  std::from_chars(text.data() + at + begin.size(), text.data() + text.size(), number);
  return Token(number);
}

paxos::Status NoGuardFile() {
  return {paxos::ErrorCode::kDamaged, "not the file of a guard, or damaged"};
}

}  // namespace

bool IsOnlyExclusive(const GuardMarks& marks) {
  return marks.size() == 1 && marks.contains(Mode::kExclusive);
}

Token MarkAgainst(const GuardMarks& marks, Mode mode) {
  Token highest;
  for (const auto& [other, mark] : marks)
    if (!AreCompatible(mode, other)) highest = std::max(highest, mark);
  return highest;
}

std::string GuardFileText(Token token) {
  return WithChecksumLine("quorate guard, format 1\ntoken " + ShortText(token) + "\n");
}

std::string GuardMarksText(const GuardMarks& marks) {
  if (IsOnlyExclusive(marks)) return GuardFileText(marks.begin()->second);
  std::string text = "quorate guard, format 2\n";
  for (const auto& [mode, mark] : marks) text += ShortText(mode) + ' ' + ShortText(mark) + '\n';
  return WithChecksumLine(text);
}

// Marks have exactly one text, so a comparison checks all of it.
paxos::Result<Token> ParseGuardFile(std::string_view text) {
  const std::optional<Token> mark = TokenInLine(text, "token");
  if (!mark || text != GuardFileText(*mark)) return NoGuardFile();
  return *mark;
}

paxos::Result<GuardMarks> ParseGuardMarks(std::string_view text) {
  GuardMarks marks;
  if (const auto mark = TokenInLine(text, "token")) marks[Mode::kExclusive] = *mark;
  for (const Mode mode : kModes)
    if (const auto mark = TokenInLine(text, Name(mode))) marks[mode] = *mark;
  if (marks.empty() || text != GuardMarksText(marks)) return NoGuardFile();
  return marks;
}

}  // namespace lockservice
