#include "lockservice/doors/http/json_object.h"

#include "lockservice/doors/http/message.h"

namespace lockservice::doors::http {
namespace {

// The length of the character with which `bytes` begin, or 0 if that is none (RFC 3629, section 4).
std::size_t CharacterSize(std::string_view bytes) {
  const auto at = [bytes](std::size_t i) { return static_cast<unsigned char>(bytes[i]); };
  const unsigned first = at(0);
  if (first < 0x80) return 1;
  const std::size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || bytes.size() < size) return 0;
  // These bounds exclude overlong forms, surrogates, and what lies beyond U+10FFFF.
  const unsigned least = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  const unsigned most = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  if (at(1) < least || at(1) > most) return 0;
  for (std::size_t i = 2; i < size; ++i) {
    if ((at(i) & 0xc0U) != 0x80) return 0;
  }
  return size;
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t size = CharacterSize(bytes);
    if (size == 0) return false;
    bytes.remove_prefix(size);
  }
  return true;
}

std::string AsUtf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t size = CharacterSize(bytes);
    text += size == 0 ? "\xef\xbf\xbd" : bytes.substr(0, size);
    bytes.remove_prefix(size == 0 ? 1 : size);
  }
  return text;
}

std::string JsonString(std::string_view bytes) {
  std::string json = "\"";
  while (!bytes.empty()) {
    const std::size_t size = CharacterSize(bytes);
    const auto first = static_cast<unsigned char>(bytes.front());
    if (size == 0) {
      json += "\\ufffd";
    } else if (first < 0x20 || first == 0x7f) {
      json += "\\u00" + EncodeHex(bytes.substr(0, 1));
    } else {
      if (first == '"' || first == '\\') json += '\\';
      json += bytes.substr(0, size);
    }
    bytes.remove_prefix(size == 0 ? 1 : size);
  }
  return json += '"';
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
  members_.append(members_.empty() ? "\"" : ",\"").append(key).append("\":").append(json);
  return *this;
}

JsonObject& JsonObject::List(std::string_view key, const std::vector<std::string>& items) {
  Json(key, "[");
  for (const std::string& item : items)
    members_.append(&item == items.data() ? "" : ",").append(item);
  members_ += ']';
  return *this;
}

}  // namespace lockservice::doors::http
