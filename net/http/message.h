// HTTP requests and responses as handlers see them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"

namespace paxos::net::detail::http {

// A header, or a parameter of a query or a form.
struct Field {
  std::string name{};
  std::string value{};
  friend bool operator==(const Field&, const Field&) = default;
};
using Fields = std::vector<Field>;

// The value of the first field with exactly this name.
std::optional<std::string_view> Find(const Fields& fields, std::string_view name);

// The path and the query are percent-decoded, so they may hold any bytes.
struct HttpRequest {
  std::string method{};  // "GET" also for HEAD, whose response the server cuts behind the headers
  std::string path{};    // begins with '/'; dots and double slashes are left as they came
  Fields query{};        // "?consistent" has an empty value
  Fields headers{};      // the names are in lower case
  std::string body{};
};

// The server adds Content-Length, Connection, Date and the security headers, and "Cache-Control:
// no-store" unless `headers` has that name. It replaces control characters in header values.
struct HttpResponse {
  int status = 200;
  std::string body{};
  std::string content_type = "application/json";
  Fields headers{};
};

// A JSON string. Each byte that is not part of UTF-8 becomes U+FFFD.
std::string JsonString(std::string_view bytes);

// {"error": code, "message": message}. A 401 gets WWW-Authenticate, and a 503 Retry-After.
HttpResponse ErrorResponse(int status, std::string_view code, std::string_view message);

// "a=1&b=x+y%21". kInvalidArgument: a '%' without two hexadecimal digits, or too many fields.
Result<Fields> ParseForm(std::string_view text);
// None: a '%' without two hexadecimal digits. A '+' stays.
std::optional<std::string> PercentDecode(std::string_view text);

// Of ASCII letters.
std::string LowerCase(std::string_view text);

}  // namespace paxos::net::detail::http
