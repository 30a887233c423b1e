// Makes one request from bytes, within the bounds. Only its .cc file includes Boost.Beast.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "net/http/limits.h"
#include "net/http/message.h"

namespace paxos::net::detail::http {

// What a request says about the way its response travels.
struct Framing {
  bool is_head = false;
  bool keeps_alive = false;
  bool knows_chunks = true;  // HTTP/1.0 does not
};

class RequestReader {
 public:
  explicit RequestReader(const HttpLimits& limits);
  ~RequestReader();

  // Takes what it can use off `input`. The rest must come again, with more behind it.
  void Read(std::string_view& input);

  // If there is one, the bytes are no request that we take, and the connection must close.
  [[nodiscard]] const std::optional<HttpResponse>& refusal() const;
  [[nodiscard]] bool is_done() const;
  // True once, if the client waits for "100 Continue" before it sends the body.
  bool TakeExpectation();
  [[nodiscard]] Framing framing() const;
  // About the memory that the request takes.
  [[nodiscard]] std::size_t bytes() const;
  // Once it is done.
  HttpRequest TakeRequest();

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
};

// Sets the request's path and query from "/path?query", or returns the refusal.
std::optional<HttpResponse> ReadTarget(std::string_view target, HttpRequest& request);
HttpResponse BodyIsTooLarge(const HttpLimits& limits);

}  // namespace paxos::net::detail::http
