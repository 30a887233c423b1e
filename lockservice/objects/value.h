// Values: bytes under a name, with a version that never repeats (S27). Transactions write them
// (transaction.h). A value and a lock may have the same name, and the lock then protects the value.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "paxos/base/session_id.h"
#include "paxos/codec/archive.h"
#include "paxos/types.h"

namespace lockservice {

// The index of the command that wrote the value. 0: there is no value.
using Version = paxos::CommandIndex;

inline constexpr std::size_t kValueBytesMax = 64 * 1024;

struct PutValue {
  static constexpr const char* kName = "Put";
  std::string name{};
  std::string bytes{};
  bool ends_with_session = false;
  friend bool operator==(const PutValue&, const PutValue&) = default;
  friend PAXOS_SERIALIZE(PutValue, name, bytes, ends_with_session);
};

// Does nothing if there is no such value.
struct DeleteValue {
  static constexpr const char* kName = "Delete";
  std::string name{};
  friend bool operator==(const DeleteValue&, const DeleteValue&) = default;
  friend PAXOS_SERIALIZE(DeleteValue, name);
};

// None: it is no number, as AddToValue means it.
inline std::optional<std::int64_t> NumberInValue(std::string_view bytes) {
  std::int64_t number = 0;
  const char* end = bytes.data() + bytes.size();
  const auto [stop, error] = std::from_chars(bytes.data(), end, number);
  return error == std::errc{} && stop == end ? std::optional(number) : std::nullopt;
}

// The value is a decimal number of 64 bits with a sign; a missing one counts as 0. If it ends with
// a session, it still does afterwards.
struct AddToValue {
  static constexpr const char* kName = "Add";
  std::string name{};
  std::int64_t amount = 1;
  friend bool operator==(const AddToValue&, const AddToValue&) = default;
  friend PAXOS_SERIALIZE(AddToValue, name, amount);
};

using ValueWrite = std::variant<PutValue, DeleteValue, AddToValue>;

inline const std::string& NameOf(const ValueWrite& write) {
  return std::visit([](const auto& each) -> const std::string& { return each.name; }, write);
}

// ---- reading

// Answered by a ValueView, with version 0 if there is no such value.
struct GetValue {
  static constexpr const char* kName = "GetValue";
  std::string name{};
  friend bool operator==(const GetValue&, const GetValue&) = default;
  friend PAXOS_SERIALIZE(GetValue, name);
};

// As ListLocks. Answered by ValueViews.
struct ListValues {
  static constexpr const char* kName = "ListValues";
  std::string prefix{};
  std::string after{};
  std::uint32_t limit = 1000;
  friend bool operator==(const ListValues&, const ListValues&) = default;
  friend PAXOS_SERIALIZE(ListValues, prefix, after, limit);
};

struct ValueView {
  static constexpr const char* kName = "Value";
  std::string name{};
  std::string bytes{};
  Version version{};
  paxos::SessionId session{};  // with which it ends; 0: none
  friend bool operator==(const ValueView&, const ValueView&) = default;
  friend PAXOS_SERIALIZE(ValueView, name, bytes, version, session);
};

struct ValueViews {
  static constexpr const char* kName = "Values";
  std::vector<ValueView> values{};
  bool more = false;  // ask again with `after` = the last name
  friend bool operator==(const ValueViews&, const ValueViews&) = default;
  friend PAXOS_SERIALIZE(ValueViews, values, more);
};

}  // namespace lockservice
