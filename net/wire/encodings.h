// Names and notes are any bytes. These functions bring them into text, and back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace paxos::net::detail {

struct Character {
  std::string_view bytes{};
  std::optional<std::uint32_t> point{};  // none: `bytes` is one byte that is no part of UTF-8
};

// Removes the first character from `text`, which must not be empty. Overlong forms, surrogates and
// what lies beyond U+10FFFF are no UTF-8.
Character TakeCharacter(std::string_view& text);
bool IsUtf8(std::string_view bytes);
// `text` with each byte of a control character, and each that is no UTF-8, in this format of
// printf.
std::string EscapeControls(std::string_view text, const char* format = "\\x%02x");
// `text` with each byte that is no UTF-8 as in "\xfc".
std::string WithUtf8Only(std::string_view text);

// In lower case.
std::string EncodeHex(std::string_view bytes);
// Takes both cases. None: the text is not two hexadecimal digits for each byte.
std::optional<std::string> DecodeHex(std::string_view text);

// With padding.
std::string EncodeBase64(std::string_view bytes);
// Takes both alphabets, with padding or without. None: it is no Base64.
std::optional<std::string> DecodeBase64(std::string_view text);

}  // namespace paxos::net::detail
