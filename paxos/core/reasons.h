// Why something was refused, as a number. Programs decide by that number, and never by the sentence
// beside it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "paxos/codec/archive.h"
#include "quorate/result.h"

namespace paxos::detail {

// From this version of a description on, a refusal has its reason and a verdict its causes. The
// library's servers and clients use it. An earlier one serves to refuse clients older than 0.6.
inline constexpr unsigned kReasonsVersion = kFormatVersion + 11;

template <class Archive>
void SerializeReason(Archive& ar, ErrorReason& reason, unsigned version) {
  if (version < kReasonsVersion) return;
  auto number = static_cast<std::uint8_t>(reason);
  ar& Named("reason", number);
  if constexpr (std::is_same_v<Archive, BinaryReader>) reason = ErrorReason{number};
}

template <class T>
std::string EncodeWithReasons(const T& value) {
  std::string bytes;
  BinaryWriter(&bytes, kReasonsVersion).Write(value);
  return bytes;
}

template <class T>
Result<T> DecodeWithReasons(std::string_view bytes) {
  return Decode<T>(bytes, kReasonsVersion);
}

}  // namespace paxos::detail
