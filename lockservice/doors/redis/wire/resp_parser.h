// Reads the commands that Redis clients send, in RESP (the Redis serialization protocol):
//
//   *2\r\n$3\r\nGET\r\n$1\r\nk\r\n     an array of strings with their lengths, as libraries send it
//   GET "k"\r\n                        an inline command, as people type it
//
// The bytes may come in any pieces, and each is looked at twice at most. Memory grows only with the
// bytes that have come, never with a length that was announced.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockservice::doors::redis {

inline constexpr std::size_t kWordsMax = 4096;  // a watchdog names each thread that reads
inline constexpr std::size_t kCommandBytesMax = std::size_t{128} * 1024;  // of all its words
inline constexpr std::size_t kInlineBytesMax = std::size_t{64} * 1024;

// A command: its name, and then its arguments.
using Words = std::span<const std::string_view>;

class RespParser {
 public:
  enum class Progress : std::uint8_t { kNeedsMore, kCommand, kError };

  // Takes bytes off the front of `input` until a command is whole. kError is final.
  Progress Feed(std::string_view& input);

  // After kCommand: at least one. They are alive until the next Feed.
  [[nodiscard]] Words words() const { return words_; }
  // Of their bytes.
  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  // Ends the life of the words, and gives their memory back.
  void Drop() { Begin(); }
  // After kError.
  [[nodiscard]] std::string_view error() const { return error_; }

 private:
  enum class Part : std::uint8_t { kFirstByte, kInline, kCount, kLength, kWord, kWordEnd };

  void Begin();
  void ReadInline(std::string_view& input);
  void ReadCount(std::string_view& input);
  bool ReadWholeWord(std::string_view& input);
  void ReadLength(std::string_view& input);
  void ReadWord(std::string_view& input);
  void ReadWordEnd(std::string_view& input);
  std::optional<std::int64_t> ReadNumber(std::string_view& input, std::string_view if_wrong);
  std::string_view ReadLine(std::string_view& input, std::size_t most,
                            std::string_view if_too_long);
  void End();

  Part part_ = Part::kFirstByte;
  std::string line_;               // that comes in pieces
  std::string bytes_;              // of the words, one behind the other
  std::vector<std::size_t> ends_;  // of each word in `bytes_`
  std::size_t words_left_ = 0;
  std::size_t bytes_left_ = 0;  // of a word, or of the line end behind it
  std::vector<std::string_view> words_;
  std::string_view error_;
};

// Whether `word` is `lower` in any case.
bool IsWord(std::string_view word, std::string_view lower);
std::string LowerCase(std::string_view word);
// Decimal, and nothing else.
std::optional<std::int64_t> IntegerOf(std::string_view word);

}  // namespace lockservice::doors::redis
