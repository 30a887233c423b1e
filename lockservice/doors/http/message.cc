#include "lockservice/doors/http/message.h"

#include <algorithm>
#include <cstdint>

#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {
namespace {

constexpr std::size_t kFormFieldsMax = 256;
constexpr std::string_view kHexDigits = "0123456789abcdef";
constexpr std::string_view kBase64Digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

char LowerLetter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Of the first two characters.
std::optional<char> ByteOfHex(std::string_view text) {
  if (text.size() < 2) return std::nullopt;
  const std::size_t high = kHexDigits.find(LowerLetter(text[0]));
  const std::size_t low = kHexDigits.find(LowerLetter(text[1]));
  if (high == std::string_view::npos || low == std::string_view::npos) return std::nullopt;
  return static_cast<char>(high * 16 + low);
}

std::optional<std::string> DecodeFormText(std::string_view text) {
  std::string spaced(text);
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  return PercentDecode(spaced);
}

}  // namespace

std::optional<std::string_view> Find(const Fields& fields, std::string_view name) {
  for (const Field& field : fields) {
    if (field.name == name) return field.value;
  }
  return std::nullopt;
}

HttpResponse ErrorResponse(int status, std::string_view code, std::string_view message) {
  HttpResponse response{status, JsonObject().Text("error", code).Text("message", message).Line()};
  if (status == 401) response.headers.push_back({"WWW-Authenticate", "Bearer realm=\"quorate\""});
  if (status == 503) response.headers.push_back({"Retry-After", "1"});
  return response;
}

paxos::Result<Fields> ParseForm(std::string_view text) {
  using paxos::ErrorCode;
  Fields fields;
  while (!text.empty()) {
    const std::string_view field = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    if (field.empty()) continue;
    if (fields.size() == kFormFieldsMax)
      return paxos::Status(ErrorCode::kInvalidArgument, "there are more than 256 parameters");
    const std::size_t equals = std::min(field.find('='), field.size());
    auto name = DecodeFormText(field.substr(0, equals));
    auto value = DecodeFormText(field.substr(std::min(equals + 1, field.size())));
    if (!name || !value) {
      return paxos::Status(ErrorCode::kInvalidArgument,
                           "a '%' needs two hexadecimal digits; write it as %25");
    }
    fields.push_back({*std::move(name), *std::move(value)});
  }
  return fields;
}

std::optional<std::string> PercentDecode(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    const bool is_escape = text.front() == '%';
    const std::optional<char> byte = is_escape ? ByteOfHex(text.substr(1)) : text.front();
    if (!byte) return std::nullopt;
    bytes += *byte;
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return bytes;
}

std::string EncodeBase64(std::string_view bytes) {
  std::string text;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char byte : bytes) {
    bits = bits << 8 | static_cast<unsigned char>(byte);
    for (count += 8; count >= 6; count -= 6) text += kBase64Digits[bits >> (count - 6) & 63];
  }
  if (count > 0) text += kBase64Digits[bits << (6 - count) & 63];
  return text.append((4 - text.size() % 4) % 4, '=');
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

std::string EncodeHex(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += kHexDigits[byte >> 4U];
    text += kHexDigits[byte & 15U];
  }
  return text;
}

std::optional<std::string> DecodeHex(std::string_view text) {
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(2)) {
    const std::optional<char> byte = ByteOfHex(text);
    if (!byte) return std::nullopt;
    bytes += *byte;
  }
  return bytes;
}

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = LowerLetter(c);
  return lower;
}

}  // namespace lockservice::doors::http
