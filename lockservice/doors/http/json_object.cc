#include "lockservice/doors/http/json_object.h"

#include <algorithm>

#include "lockservice/doors/encodings.h"

namespace lockservice::doors::http {

std::string AsUtf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const Character next = TakeCharacter(bytes);
    text += next.point ? next.bytes : "\xef\xbf\xbd";
  }
  return text;
}

JsonObject& JsonObject::Text(std::string_view key, std::string_view text) {
  return Json(key, JsonString(text));
}

JsonObject& JsonObject::Bytes(std::string_view key, std::string_view bytes) {
  Text(key, bytes);
  return IsUtf8(bytes) ? *this : Text(std::string(key) + "_hex", EncodeHex(bytes));
}

JsonObject& JsonObject::Number(std::string_view key, std::uint64_t number) {
  return Json(key, std::to_string(number));
}

JsonObject& JsonObject::Flag(std::string_view key, bool flag) {
  return Json(key, flag ? "true" : "false");
}

JsonObject& JsonObject::Seconds(std::string_view key, paxos::Duration duration) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  const auto size = ms < 0 ? -ms : ms;
  std::string text = (ms < 0 ? "-" : "") + std::to_string(size / 1000);
  if (size % 1000 != 0) {
    text += "." + std::to_string(1000 + size % 1000).substr(1);
    while (text.ends_with('0')) text.pop_back();
  }
  return Json(key, text);
}

JsonObject& JsonObject::Json(std::string_view key, std::string_view json) {
  text_.reserve(text_.size() + json.size() + 128);  // so that the next member moves no long value
  text_.append(text_.size() == 1 ? "\"" : ",\"").append(key).append("\":").append(json);
  return *this;
}

JsonObject& JsonObject::List(std::string_view key, const std::vector<std::string>& items) {
  Json(key, "[");
  for (const std::string& item : items) text_.append(&item == items.data() ? "" : ",").append(item);
  text_ += ']';
  return *this;
}

}  // namespace lockservice::doors::http
