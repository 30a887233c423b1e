#include "lockservice/doors/etcd/request.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <optional>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/http/message.h"
#include "lockservice/text/encodings.h"

namespace lockservice::doors::etcd {
namespace {

namespace json = boost::json;

// "range_end" is "rangeEnd".
std::string CamelCase(std::string_view name) {
  std::string camel;
  for (std::size_t i = 0; i < name.size(); ++i)
    camel += name[i] == '_' ? static_cast<char>(name[++i] - 'a' + 'A') : name[i];
  return camel;
}

// Reads the fields of one message. A field of the wrong type reads as zero, and sets `mistake`.
class Message {
 public:
  Message(const json::value& value, std::string& mistake)
      : object_(value.if_object()), mistake_(&mistake) {
    if (object_ == nullptr) Expected("a message", "a JSON object");
  }

  [[nodiscard]] std::string Text(std::string_view name) const {
    const json::value* field = Find(name);
    if (field != nullptr && field->is_string()) return std::string(TextOf(*field));
    if (field != nullptr) Expected(name, "a string");
    return "";
  }

  [[nodiscard]] std::string Bytes(std::string_view name) const {
    const std::optional<std::string> bytes = DecodeBase64(Text(name));
    if (!bytes) Expected(name, "Base64");
    return bytes.value_or("");
  }

  [[nodiscard]] bool Flag(std::string_view name) const {
    const json::value* field = Find(name);
    if (field != nullptr && !field->is_bool()) Expected(name, "true or false");
    return field != nullptr && field->is_bool() && field->get_bool();
  }

  [[nodiscard]] std::int64_t Number(std::string_view name) const {
    const json::value* field = Find(name);
    if (field == nullptr) return 0;
    if (field->is_int64()) return field->get_int64();
    const std::string_view text = TextOf(*field);
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{} || end != text.data() + text.size())
      Expected(name, "a whole number of 64 bits");
    return number;
  }

  // The position of the field's value among `names`.
  [[nodiscard]] std::int64_t Choice(std::string_view name,
                                    std::initializer_list<std::string_view> names) const {
    const json::value* field = Find(name);
    if (field == nullptr) return 0;
    const std::int64_t choice =
        field->is_int64() ? field->get_int64()
                          : std::find(names.begin(), names.end(), TextOf(*field)) - names.begin();
    if (choice >= 0 && choice < std::ssize(names)) return choice;
    Expected(name, "one of etcd's names for it");
    return 0;
  }

  [[nodiscard]] std::optional<Message> Part(std::string_view name) const {
    const json::value* field = Find(name);
    return field != nullptr ? std::optional(Message(*field, *mistake_)) : std::nullopt;
  }

  template <class Item>
  std::vector<Item> List(std::string_view name, Item (*read)(const Message&)) const {
    std::vector<Item> items;
    const json::value* field = Find(name);
    if (field != nullptr && field->is_array() && field->get_array().size() <= kTxnPartsMax) {
      for (const json::value& item : field->get_array()) items.push_back(read({item, *mistake_}));
    } else if (field != nullptr) {
      Expected(name, "a list of at most 128");
    }
    return items;
  }

 private:
  static std::string_view TextOf(const json::value& value) {
    if (!value.is_string()) return "";
    return {value.get_string().data(), value.get_string().size()};
  }

  [[nodiscard]] const json::value* Find(std::string_view name) const {
    if (object_ == nullptr) return nullptr;
    const json::value* field = object_->if_contains(std::string(name));
    const json::value* in_camel_case = object_->if_contains(CamelCase(name));
    if (field == nullptr) field = in_camel_case;
    if (in_camel_case != nullptr && in_camel_case != field)
      Expected(name, "given once, and not also as " + CamelCase(name));
    return field != nullptr && field->is_null() ? nullptr : field;
  }

  void Expected(std::string_view name, std::string_view what) const {
    if (mistake_->empty()) mistake_->append(name).append(" must be ").append(what);
  }

  const json::object* object_;
  std::string* mistake_;
};

Compare ReadCompare(const Message& message) {
  using Target = Compare::Target;
  const auto target =
      static_cast<Target>(message.Choice("target", {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"}));
  const char* number = target == Target::kCreate  ? "create_revision"
                       : target == Target::kMod   ? "mod_revision"
                       : target == Target::kLease ? "lease"
                                                  : "version";
  return {.key = message.Bytes("key"),
          .is_range = !message.Bytes("range_end").empty(),
          .asks_equal = message.Choice("result", {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"}) == 0,
          .target = target,
          .number = message.Number(number),
          .value = message.Bytes("value")};
}

KeyRequest ReadKeyRequest(const Message& message, KeyRequest::Kind kind) {
  bool needs_store = !message.Bytes("range_end").empty() || message.Flag("ignore_value") ||
                     message.Flag("ignore_lease");
  for (const char* name : {"revision", "min_mod_revision", "max_mod_revision",
                           "min_create_revision", "max_create_revision"})
    needs_store = needs_store || message.Number(name) > 0;
  return {.kind = kind,
          .key = message.Bytes("key"),
          .value = message.Bytes("value"),
          .lease = message.Number("lease"),
          .keys_only = message.Flag("keys_only"),
          .count_only = message.Flag("count_only"),
          .prev_kv = message.Flag("prev_kv"),
          .needs_store = needs_store};
}

KeyRequest ReadTxnPart(const Message& message) {
  using Kind = KeyRequest::Kind;
  if (const auto part = message.Part("request_range")) return ReadKeyRequest(*part, Kind::kRange);
  if (const auto part = message.Part("request_put")) return ReadKeyRequest(*part, Kind::kPut);
  if (const auto part = message.Part("request_delete_range"))
    return ReadKeyRequest(*part, Kind::kDelete);
  return {};
}

}  // namespace

paxos::Result<Request> ParseRequest(std::string_view body) {
  constexpr auto kInvalid = paxos::ErrorCode::kInvalidArgument;
  if (body.size() > kBodyBytesMax) {
    return paxos::Status(kInvalid, "etcdserver: request is too large: the limit is " +
                                       std::to_string(kBodyBytesMax) + " bytes");
  }
  if (body.empty()) return Request{};
  const paxos::Result<json::value> value = lockservice::detail::ParseStrictJson(body);
  if (!value.has_value()) return value.error().Annotate("the body must be one JSON object");
  std::string mistake;
  const Message message(*value, mistake);
  Request request{ReadKeyRequest(message, KeyRequest::Kind::kOther),
                  message.Number("ID"),
                  message.Number("TTL"),
                  message.Flag("keys"),
                  message.Text("name"),
                  message.Text("password"),
                  message.List("compare", ReadCompare),
                  message.List("success", ReadTxnPart),
                  message.List("failure", ReadTxnPart)};
  if (!mistake.empty()) return paxos::Status(kInvalid, mistake);
  return request;
}

}  // namespace lockservice::doors::etcd
