// Messages as protobuf, which gRPC carries. Unknown fields are ignored.
#pragma once

#include <concepts>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <string>
#include <string_view>
#include <type_traits>

#include "lockservice/doors/etcd/messages.h"
#include "lockservice/doors/http/json_object.h"
#include "quorate/result.h"

namespace lockservice::doors::etcd {

template <class Message>
std::string ToProto(const Message& message);

class ProtoWriter {
 public:
  explicit ProtoWriter(std::string& bytes) : bytes_(bytes), writer_(bytes) {}

  template <class Value>
  void operator()(protozero::pbf_tag_type number, std::string_view /*name*/, const Value& value) {
    if constexpr (requires { *value; }) {
      if (value) Add(number, *value);
    } else if constexpr (std::same_as<Value, Text>) {
      if (!value.text.empty()) Add(number, value);
    } else if constexpr (std::equality_comparable<Value>) {
      if (value != Value{}) Add(number, value);
    } else {
      Add(number, value);
    }
  }
  template <class Item>
  void operator()(protozero::pbf_tag_type number, std::string_view /*name*/,
                  const std::vector<Item>& list) {
    for (const Item& item : list) Add(number, item);
  }
  void Append(std::string_view /*name*/, const EncodedItems& items) { bytes_ += items.bytes; }

 private:
  // protozero's nested writer would drop an empty message, which differs from none.
  template <class Value>
  void Add(protozero::pbf_tag_type number, const Value& value) {
    if constexpr (std::is_scalar_v<Value>) {
      writer_.add_uint64(number, static_cast<std::uint64_t>(value));
    } else if constexpr (std::same_as<Value, std::string>) {
      writer_.add_bytes(number, value);
    } else if constexpr (std::same_as<Value, Text>) {
      writer_.add_string(number, http::AsUtf8(value.text));
    } else {
      writer_.add_message(number, ToProto(value));
    }
  }

  std::string& bytes_;
  protozero::pbf_writer writer_;
};

template <class Message>
std::string ToProto(const Message& message) {
  std::string bytes;
  ProtoWriter writer(bytes);
  Message::Fields(message, writer);
  return bytes;
}

class ProtoReader {
 public:
  // kInvalidArgument, with what is wrong.
  template <class Message>
  paxos::Status ReadAll(std::string_view bytes, Message& message) {
    try {
      ReadFields({bytes.data(), bytes.size()}, message);
    } catch (const protozero::exception& error) {
      Refuse(std::string("the message is no protobuf: ") + error.what());
    }
    return mistake_;
  }

  template <class Value>
  void operator()(protozero::pbf_tag_type number, std::string_view name, Value& value) {
    if (is_read_ || number != in_.tag()) return;
    Read(name, value);
    is_read_ = true;
  }

 private:
  using Wire = protozero::pbf_wire_type;

  template <class Message>
  void ReadFields(protozero::pbf_reader fields, Message& message) {
    if (++messages_ > kInnerMessagesMax || ++depth_ > kNestingMax)
      return Refuse("the request has too many parts, or they are nested too deeply");
    const protozero::pbf_reader outer = std::exchange(in_, fields);
    while (mistake_.ok() && in_.next()) {
      is_read_ = false;
      Message::Fields(message, *this);
      if (!is_read_) in_.skip();
    }
    in_ = outer;
    --depth_;
  }

  template <class Item>
  void Read(std::string_view name, std::vector<Item>& list) {
    if constexpr (std::is_enum_v<Item>) {
      if (in_.wire_type() == Wire::length_delimited) {
        for (const std::uint64_t number : in_.get_packed_uint64()) {
          if (list.size() >= kListItemsMax) return Refuse(std::string(name) + " are too many");
          Choose(name, number, list.emplace_back());
        }
        return;
      }
    }
    if (list.size() >= kListItemsMax)
      return Refuse("etcdserver: too many operations in txn request");
    Read(name, list.emplace_back());
  }
  template <class Message>
  void Read(std::string_view name, std::optional<Message>& message) {
    Read(name, message.emplace());
  }
  template <class Message>
  void Read(std::string_view name, std::shared_ptr<Message>& message) {
    message = std::make_shared<Message>();
    Read(name, *message);
  }
  template <class Value>
  void Read(std::string_view name, Value& value) {
    if (in_.wire_type() != (std::is_scalar_v<Value> ? Wire::varint : Wire::length_delimited))
      return Refuse(std::string(name) + " has the wrong type");
    if constexpr (std::is_enum_v<Value>) {
      Choose(name, in_.get_uint64(), value);
    } else if constexpr (std::is_scalar_v<Value>) {
      value = static_cast<Value>(in_.get_uint64());
    } else if constexpr (std::same_as<Value, std::string>) {
      value = in_.get_bytes();
    } else if constexpr (std::same_as<Value, Text>) {
      value.text = in_.get_string();
    } else {
      ReadFields(in_.get_message(), value);
    }
  }
  template <class Enum>
  void Choose(std::string_view name, std::uint64_t number, Enum& value) {
    if (number >= NamesOf(value).size()) return Refuse(std::string(name) + " has an unknown value");
    value = static_cast<Enum>(number);
  }

  void Refuse(std::string why) {
    if (mistake_.ok()) mistake_ = {paxos::ErrorCode::kInvalidArgument, std::move(why)};
  }

  protozero::pbf_reader in_;  // at a field of the innermost message
  bool is_read_ = false;      // that field
  std::size_t messages_ = 0;
  int depth_ = 0;
  paxos::Status mistake_{};  // the first
};

}  // namespace lockservice::doors::etcd
