#include "lockservice/doors/http/message.h"

#include <fmt/format.h>

#include <algorithm>

#include "lockservice/doors/http/json_object.h"
#include "lockservice/text/encodings.h"

namespace lockservice::doors::http {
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

HttpResponse ErrorResponse(int status, std::string_view code, std::string_view message) {
  HttpResponse response{status, JsonObject().Text("error", code).Text("message", message).Line()};
  if (status == 401) response.headers.push_back({"WWW-Authenticate", "Bearer realm=\"quorate\""});
  if (status == 503) response.headers.push_back({"Retry-After", "1"});
  return response;
}

HttpResponse GrpcError(int code, std::string_view message) {
  std::string escaped;
  for (const char c : message)
    escaped +=
        c < ' ' || c > '~' || c == '%' ? fmt::format("%{:02X}", c & 0xff) : std::string(1, c);
  return {.headers = {{"grpc-status", std::to_string(code)}, {"grpc-message", std::move(escaped)}}};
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

}  // namespace lockservice::doors::http
