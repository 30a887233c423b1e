#include "net/http/message.h"

#include <algorithm>

#include "net/wire/encodings.h"

namespace paxos::net::detail::http {
namespace {

constexpr std::size_t kFormFieldsMax = 256;

char LowerLetter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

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

std::string JsonString(std::string_view bytes) {
  std::string json = "\"";
  json.reserve(bytes.size() + 2);
  const auto is_plain = [](unsigned char c) {
    return c >= 0x20 && c < 0x7f && c != '"' && c != '\\';
  };
  for (;;) {
    const std::string_view plain(bytes.begin(), std::ranges::find_if_not(bytes, is_plain));
    json += plain;
    bytes.remove_prefix(plain.size());
    if (bytes.empty()) break;
    const Character next = TakeCharacter(bytes);
    if (!next.point) {
      json += "\\ufffd";
    } else if (*next.point < 0x20 || *next.point == 0x7f) {
      json += "\\u00" + EncodeHex(next.bytes);
    } else {
      if (*next.point == '"' || *next.point == '\\') json += '\\';
      json += next.bytes;
    }
  }
  json += '"';
  return json;
}

HttpResponse ErrorResponse(int status, std::string_view code, std::string_view message) {
  HttpResponse response{
      status, "{\"error\":" + JsonString(code) + ",\"message\":" + JsonString(message) + "}\n"};
  if (status == 401) response.headers.push_back({"WWW-Authenticate", "Bearer realm=\"quorate\""});
  if (status == 503) response.headers.push_back({"Retry-After", "1"});
  return response;
}

Result<Fields> ParseForm(std::string_view text) {
  Fields fields;
  while (!text.empty()) {
    const std::string_view field = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    if (field.empty()) continue;
    if (fields.size() == kFormFieldsMax)
      return Status(ErrorCode::kInvalidArgument, "there are more than 256 parameters");
    const std::size_t equals = std::min(field.find('='), field.size());
    auto name = DecodeFormText(field.substr(0, equals));
    auto value = DecodeFormText(field.substr(std::min(equals + 1, field.size())));
    if (!name || !value) {
      return Status(ErrorCode::kInvalidArgument,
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
    const auto byte = is_escape ? DecodeHex(text.substr(1, 2)) : std::string(1, text.front());
    if (!byte || byte->empty()) return std::nullopt;
    bytes += *byte;
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return bytes;
}

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = LowerLetter(c);
  return lower;
}

}  // namespace paxos::net::detail::http
