// Writes a JSON object straight into text, which is valid whatever bytes it is given. Boost.JSON
// would pass bytes on that are not UTF-8, and it writes 1.5 seconds as 1.5E0.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/doors/http/message.h"
#include "paxos/time.h"

namespace lockservice::doors::http {

// What a client reads from JsonString(bytes).
std::string AsUtf8(std::string_view bytes);

// Keys are ours, and are not escaped.
class JsonObject {
 public:
  JsonObject& Text(std::string_view key, std::string_view text);
  // As Text; if they are not UTF-8, the exact bytes follow under `key`_hex.
  JsonObject& Bytes(std::string_view key, std::string_view bytes);
  JsonObject& Number(std::string_view key, std::uint64_t number);
  JsonObject& Flag(std::string_view key, bool flag);
  // Cut to whole milliseconds.
  JsonObject& Seconds(std::string_view key, paxos::Duration duration);
  // These two take JSON text.
  JsonObject& Json(std::string_view key, std::string_view json);
  JsonObject& List(std::string_view key, const std::vector<std::string>& items);

  [[nodiscard]] std::string Close() const& { return text_ + "}"; }
  [[nodiscard]] std::string Close() && { return std::move(text_) + "}"; }
  [[nodiscard]] std::string Line() const { return text_ + "}\n"; }

 private:
  std::string text_ = "{";
};

}  // namespace lockservice::doors::http
