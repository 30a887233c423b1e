// The body of a call, as etcd's JSON gateway reads it: bytes are Base64, 64-bit numbers and
// enumerations may be strings or numbers, a field has its own name or that in camel case, and what
// is missing or null is zero. Unknown fields are ignored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/result.h"

namespace lockservice::doors::etcd {

inline constexpr std::size_t kBodyBytesMax = 256 * 1024;
inline constexpr std::size_t kTxnPartsMax = 128;  // of each list, as in etcd

struct Compare {
  enum class Target : std::uint8_t { kVersion, kCreate, kMod, kValue, kLease };

  std::string key{};
  bool is_range = false;
  bool asks_equal = true;
  Target target = Target::kVersion;
  std::int64_t number = 0;  // unless the target is the value
  std::string value{};
};

// A range, a put or a delete: alone, or as a part of a transaction.
struct KeyRequest {
  enum class Kind : std::uint8_t { kOther, kRange, kPut, kDelete };

  Kind kind = Kind::kOther;
  std::string key{};
  std::string value{};
  std::int64_t lease = 0;
  bool keys_only = false;
  bool count_only = false;
  bool prev_kv = false;
  // It needs a store of keys: it has a range's end, a past revision, a filter or the like.
  bool needs_store = false;
};

// The fields of all calls.
struct Request : KeyRequest {
  std::int64_t id = 0;
  std::int64_t ttl = 0;
  bool keys = false;
  std::string name{};  // of a lock in Base64, or of a user
  std::string password{};
  std::vector<Compare> compare{};
  std::vector<KeyRequest> success{};
  std::vector<KeyRequest> failure{};
};

// kInvalidArgument, with what is wrong.
paxos::Result<Request> ParseRequest(std::string_view body);

}  // namespace lockservice::doors::etcd
