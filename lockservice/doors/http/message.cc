#include "lockservice/doors/http/message.h"

#include <fmt/format.h>

namespace lockservice::doors::http {

HttpResponse GrpcError(int code, std::string_view message) {
  std::string escaped;
  for (const char c : message)
    escaped +=
        c < ' ' || c > '~' || c == '%' ? fmt::format("%{:02X}", c & 0xff) : std::string(1, c);
  return {.headers = {{"grpc-status", std::to_string(code)}, {"grpc-message", std::move(escaped)}}};
}

}  // namespace lockservice::doors::http
