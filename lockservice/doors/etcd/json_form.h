// Messages as etcd's JSON gateway has them. Bytes are Base64, and what is zero or empty is left
// out. In a request, numbers and enumerations may be strings or numbers, a field has its own name
// or that in camel case, and unknown fields are ignored.
#pragma once

#include <algorithm>
#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/encodings.h"
#include "lockservice/doors/etcd/messages.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::etcd {

template <class Message>
std::string ToJson(const Message& message);

class JsonWriter {
 public:
  template <class Value>
  void operator()(int /*number*/, std::string_view name, const Value& value) {
    if constexpr (requires { *value; }) {
      if (value) object.Json(name, ToJson(*value));
    } else if (const std::string json = JsonOf(value); !IsZero(value)) {
      object.Json(name, json);
    }
  }
  template <class Item>
  void operator()(int /*number*/, std::string_view name, const std::vector<Item>& list) {
    std::vector<std::string> items;
    items.reserve(list.size());
    for (const Item& item : list) items.push_back(JsonOf(item));
    if (!items.empty()) object.List(name, items);
  }
  void Append(std::string_view name, const EncodedItems& items) {
    if (!items.bytes.empty()) object.Json(name, items.bytes);
  }

  http::JsonObject object;

 private:
  template <class Value>
  static bool IsZero(const Value& value) {
    if constexpr (std::same_as<Value, Text>) return value.text.empty();
    if constexpr (std::equality_comparable<Value>) return value == Value{};
    return false;
  }
  template <class Value>
  static std::string JsonOf(const Value& value) {
    if constexpr (std::same_as<Value, bool>) {
      return value ? "true" : "false";
    } else if constexpr (std::integral<Value>) {
      return http::JsonString(std::to_string(value));
    } else if constexpr (std::is_enum_v<Value>) {
      return http::JsonString(NamesOf(value).at(static_cast<std::size_t>(value)));
    } else if constexpr (std::same_as<Value, std::string>) {
      return http::JsonString(EncodeBase64(value));
    } else if constexpr (std::same_as<Value, Text>) {
      return http::JsonString(value.text);
    } else {
      return ToJson(value);
    }
  }
};

template <class Message>
std::string ToJson(const Message& message) {
  JsonWriter writer;
  Message::Fields(message, writer);
  return std::move(writer.object).Close();
}

class JsonReader {
 public:
  // kInvalidArgument, with what is wrong.
  template <class Message>
  paxos::Status ReadAll(std::string_view body, Message& message) {
    if (body.empty()) return paxos::Status::Ok();
    const paxos::Result<boost::json::value> value = lockservice::detail::ParseStrictJson(body);
    if (!value.has_value()) return value.error().Annotate("the body must be one JSON object");
    Read("a message", *value, message);
    return mistake_;
  }

  template <class Value>
  void operator()(int /*number*/, std::string_view name, Value& value) {
    if (const Json* field = Find(name)) Read(name, *field, value);
  }

 private:
  using Json = boost::json::value;

  void Read(std::string_view name, const Json& json, bool& flag);
  void Read(std::string_view name, const Json& json, std::int64_t& number);
  void Read(std::string_view name, const Json& json, std::string& bytes);
  void Read(std::string_view name, const Json& json, Text& text);

  template <class Item>
  void Read(std::string_view name, const Json& json, std::vector<Item>& list) {
    if (!json.is_array() || json.get_array().size() > kListItemsMax)
      return Expected(name, "a list of at most " + std::to_string(kListItemsMax));
    for (const Json& item : json.get_array()) {
      if (mistake_.ok()) Read(name, item, list.emplace_back());
    }
  }
  template <class Message>
  void Read(std::string_view name, const Json& json, std::optional<Message>& message) {
    Read(name, json, message.emplace());
  }
  template <class Message>
  void Read(std::string_view name, const Json& json, std::shared_ptr<Message>& message) {
    message = std::make_shared<Message>();
    Read(name, json, *message);
  }
  template <class Value>
  void Read(std::string_view name, const Json& json, Value& value) {
    if constexpr (std::is_enum_v<Value>) {
      const auto names = NamesOf(value);
      const std::int64_t at =
          json.is_int64() ? json.get_int64()
                          : std::find(names.begin(), names.end(), TextOf(json)) - names.begin();
      if (at < 0 || at >= std::ssize(names)) return Expected(name, "one of etcd's names for it");
      value = static_cast<Value>(at);
    } else {
      if (!json.is_object()) return Expected(name, "a JSON object");
      if (++messages_ > kInnerMessagesMax) return Expected("a request", "made of fewer parts");
      const boost::json::object* const outer = std::exchange(object_, &json.get_object());
      Value::Fields(value, *this);
      object_ = outer;
    }
  }

  static std::string_view TextOf(const Json& json);
  // Null also if the field is null.
  const Json* Find(std::string_view name);
  void Expected(std::string_view name, std::string_view what);

  const boost::json::object* object_ = nullptr;
  std::size_t messages_ = 0;
  paxos::Status mistake_{};  // the first
};

}  // namespace lockservice::doors::etcd
