#include "lockservice/doors/etcd/json_form.h"

#include <charconv>

namespace lockservice::doors::etcd {
namespace {

// "range_end" is "rangeEnd".
std::string CamelCase(std::string_view name) {
  std::string camel;
  for (std::size_t i = 0; i < name.size(); ++i)
    camel += name[i] == '_' ? static_cast<char>(name[++i] - 'a' + 'A') : name[i];
  return camel;
}

}  // namespace

void JsonReader::Read(std::string_view name, const Json& json, bool& flag) {
  if (!json.is_bool()) return Expected(name, "true or false");
  flag = json.get_bool();
}

void JsonReader::Read(std::string_view name, const Json& json, std::int64_t& number) {
  if (json.is_int64()) {
    number = json.get_int64();
    return;
  }
  const std::string_view text = TextOf(json);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size())
    Expected(name, "a whole number of 64 bits");
}

void JsonReader::Read(std::string_view name, const Json& json, std::string& bytes) {
  std::optional<std::string> decoded = DecodeBase64(TextOf(json));
  if (!json.is_string() || !decoded) return Expected(name, "a string in Base64");
  bytes = *std::move(decoded);
}

void JsonReader::Read(std::string_view name, const Json& json, Text& text) {
  if (!json.is_string()) return Expected(name, "a string");
  text.text = TextOf(json);
}

std::string_view JsonReader::TextOf(const Json& json) {
  if (!json.is_string()) return "";
  return {json.get_string().data(), json.get_string().size()};
}

const JsonReader::Json* JsonReader::Find(std::string_view name) {
  const Json* field = object_->if_contains(std::string(name));
  const Json* in_camel_case = object_->if_contains(CamelCase(name));
  if (field == nullptr) field = in_camel_case;
  if (in_camel_case != nullptr && in_camel_case != field)
    Expected(name, "given once, and not also as " + CamelCase(name));
  return field != nullptr && field->is_null() ? nullptr : field;
}

void JsonReader::Expected(std::string_view name, std::string_view what) {
  if (!mistake_.ok()) return;
  mistake_ = {paxos::ErrorCode::kInvalidArgument,
              std::string(name).append(" must be ").append(what)};
}

}  // namespace lockservice::doors::etcd
