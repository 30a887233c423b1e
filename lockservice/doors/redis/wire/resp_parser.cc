#include "lockservice/doors/redis/wire/resp_parser.h"

#include <algorithm>
#include <charconv>

namespace lockservice::doors::redis {
namespace {

constexpr std::size_t kNumberLineBytesMax = 32;
constexpr std::size_t kKeptWordBytes = 4096;  // a larger buffer is given back
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kInlineSpaces = " \t\r\n\v\f";

char LowerLetter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

char TakeByte(std::string_view& text) {
  const char first = text.front();
  text.remove_prefix(1);
  return first;
}

// `text` is what follows a backslash between double quotes.
char TakeEscaped(std::string_view& text) {
  const char letter = TakeByte(text);
  unsigned char byte = 0;
  if (letter == 'x' && text.size() >= 2 &&
      std::from_chars(text.data(), text.data() + 2, byte, 16).ptr == text.data() + 2) {
    text.remove_prefix(2);
    return static_cast<char>(byte);
  }
  const std::size_t at = std::string_view("nrtba").find(letter);
  return at == std::string_view::npos ? letter : "\n\r\t\b\a"[at];
}

// False: the quote does not end, or the word goes on behind it.
bool TakeQuoted(std::string_view& text, char quote, std::string& word) {
  while (!text.empty()) {
    const char c = TakeByte(text);
    if (c == quote) return text.empty() || kInlineSpaces.find(text[0]) != std::string_view::npos;
    const bool escapes = c == '\\' && !text.empty() && (quote == '"' || text.front() == quote);
    word += escapes ? TakeEscaped(text) : c;
  }
  return false;
}

bool TakeInlineWord(std::string_view& text, std::string& word) {
  while (!text.empty() && kInlineSpaces.find(text.front()) == std::string_view::npos) {
    const char c = TakeByte(text);
    if (c == '"' || c == '\'') return TakeQuoted(text, c, word);
    word += c;
  }
  return true;
}

}  // namespace

RespParser::Progress RespParser::Feed(std::string_view& input) {
  if (!words_.empty()) Begin();
  while (error_.empty() && words_.empty() && !input.empty()) {
    switch (part_) {
      case Part::kFirstByte:
        part_ = input.front() == '*' ? Part::kCount : Part::kInline;
        break;
      case Part::kInline:
        ReadInline(input);
        break;
      case Part::kCount:
        ReadCount(input);
        break;
      case Part::kLength:
        ReadLength(input);
        break;
      case Part::kWord:
        ReadWord(input);
        break;
      case Part::kWordEnd:
        ReadWordEnd(input);
        break;
    }
  }
  if (!error_.empty()) return Progress::kError;
  return words_.empty() ? Progress::kNeedsMore : Progress::kCommand;
}

void RespParser::Begin() {
  words_.clear();
  ends_.clear();
  for (std::string* buffer : {&bytes_, &line_}) {
    buffer->clear();
    if (buffer->capacity() > kKeptWordBytes) buffer->shrink_to_fit();
  }
}

void RespParser::ReadInline(std::string_view& input) {
  std::string_view rest =
      ReadLine(input, kInlineBytesMax, "too big inline request: at most 64 KiB");
  if (rest.empty()) return;
  while (error_.empty()) {
    rest.remove_prefix(std::min(rest.find_first_not_of(kInlineSpaces), rest.size()));
    if (rest.empty()) return End();
    if (ends_.size() == kWordsMax) error_ = "a command has at most 4096 words";
    if (!TakeInlineWord(rest, bytes_)) error_ = "unbalanced quotes in request";
    ends_.push_back(bytes_.size());
  }
}

void RespParser::ReadCount(std::string_view& input) {
  const std::optional<std::int64_t> count = ReadNumber(input, "invalid multibulk length");
  if (!count) return;
  if (*count <= 0) return End();
  words_left_ = static_cast<std::size_t>(*count);
  if (words_left_ > kWordsMax) error_ = "a command has at most 4096 words";
  part_ = Part::kLength;
  while (error_.empty() && ReadWholeWord(input)) {
    if (--words_left_ == 0) return End();
  }
}

// Most commands come in one piece. False: the word is not whole or is unusual, and nothing was
// read.
bool RespParser::ReadWholeWord(std::string_view& input) {
  constexpr std::size_t kDigitsMax = 6;
  if (!input.starts_with('$')) return false;
  std::size_t at = 1;
  std::size_t length = 0;
  for (; at < input.size() && at <= kDigitsMax && input[at] >= '0' && input[at] <= '9'; ++at)
    length = 10 * length + static_cast<std::size_t>(input[at] - '0');
  const std::size_t end = at + kLineEnd.size() + length;
  const auto ends_line = [input](std::size_t i) {
    return input[i] == '\r' && input[i + 1] == '\n';
  };
  if (at == 1 || end + kLineEnd.size() > input.size() || !ends_line(at) || !ends_line(end) ||
      length > kCommandBytesMax - bytes_.size())
    return false;
  bytes_.append(&input[end - length], length);
  ends_.push_back(bytes_.size());
  input.remove_prefix(end + kLineEnd.size());
  return true;
}

void RespParser::ReadLength(std::string_view& input) {
  if (line_.empty() && input.front() != '$') {
    error_ = "expected '$'";
    return;
  }
  const std::optional<std::int64_t> length = ReadNumber(input, "invalid bulk length");
  if (!length) return;
  bytes_left_ = static_cast<std::size_t>(*length);
  if (bytes_left_ > kCommandBytesMax - bytes_.size())
    error_ = *length < 0 ? "invalid bulk length" : "a command has at most 128 KiB";
  part_ = Part::kWord;
}

void RespParser::ReadWord(std::string_view& input) {
  const std::string_view piece = input.substr(0, bytes_left_);
  bytes_ += piece;
  input.remove_prefix(piece.size());
  bytes_left_ -= piece.size();
  if (bytes_left_ > 0) return;
  ends_.push_back(bytes_.size());
  bytes_left_ = kLineEnd.size();
  part_ = Part::kWordEnd;
}

void RespParser::ReadWordEnd(std::string_view& input) {
  for (; bytes_left_ > 0 && error_.empty(); --bytes_left_) {
    if (input.empty()) return;
    if (TakeByte(input) != kLineEnd[kLineEnd.size() - bytes_left_])
      error_ = "a word is longer than its length says";
  }
  if (--words_left_ == 0) return End();
  part_ = Part::kLength;
}

// A line such as "*3\r\n". None: it is not whole yet, or wrong.
std::optional<std::int64_t> RespParser::ReadNumber(std::string_view& input,
                                                   std::string_view if_wrong) {
  const std::string_view line = ReadLine(input, kNumberLineBytesMax, if_wrong);
  if (line.empty()) return std::nullopt;
  const auto number =
      line.ends_with(kLineEnd) ? IntegerOf(line.substr(1, line.size() - 3)) : std::nullopt;
  if (!number) error_ = if_wrong;
  line_.clear();
  return number;
}

// With its end. Empty: it is not whole yet.
std::string_view RespParser::ReadLine(std::string_view& input, std::size_t most,
                                      std::string_view if_too_long) {
  const std::string_view fitting = input.substr(0, most - line_.size());
  const std::size_t end = fitting.find('\n');
  const bool is_whole = end != std::string_view::npos;
  const std::string_view piece = is_whole ? fitting.substr(0, end + 1) : fitting;
  input.remove_prefix(piece.size());
  if (is_whole && line_.empty()) return piece;
  line_ += piece;
  if (!is_whole && line_.size() == most) error_ = if_too_long;
  return is_whole ? line_ : std::string_view{};
}

// A command without words is skipped, as Redis does.
void RespParser::End() {
  part_ = Part::kFirstByte;
  line_.clear();
  std::size_t begin = 0;
  for (const std::size_t end : ends_) {
    words_.emplace_back(&bytes_[begin], end - begin);
    begin = end;
  }
}

bool IsWord(std::string_view word, std::string_view lower) {
  return std::equal(word.begin(), word.end(), lower.begin(), lower.end(),
                    [](char any, char small) { return LowerLetter(any) == small; });
}

std::string LowerCase(std::string_view word) {
  std::string lower(word);
  for (char& c : lower) c = LowerLetter(c);
  return lower;
}

std::optional<std::int64_t> IntegerOf(std::string_view word) {
  std::int64_t number = 0;
  const char* end = word.data() + word.size();
  const auto [stop, error] = std::from_chars(word.data(), end, number);
  return error == std::errc{} && stop == end ? std::optional(number) : std::nullopt;
}

}  // namespace lockservice::doors::redis
