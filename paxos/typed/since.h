// Says in a `serialize` that a field exists from a machine level on [U1]. It is the same for calls,
// questions, replies, events and the state:
//
//   void serialize(auto& archive, unsigned) { archive & amount & quorate::Since<2>(times); }
//
// Below that level the field is neither written nor read, and keeps its default value. In a call,
// reply or event it gives its class the version 1, so the bytes are those of BOOST_CLASS_VERSION 1
// with `if (version >= 1)` (call_archive.h). A snapshot has the field if it records level 2 or
// more.
#pragma once

#include <cstdint>

namespace paxos {
namespace detail {

template <std::uint32_t kFirstLevel, class T>
struct FieldSince {
  static constexpr std::uint32_t kLevel = kFirstLevel;
  T& value;
};

template <class T>
inline constexpr bool kIsFieldSince = false;
template <std::uint32_t kLevel, class T>
inline constexpr bool kIsFieldSince<FieldSince<kLevel, T>> = true;

}  // namespace detail

// A const object, as Boost's archives demand of what they are handed by value.
template <std::uint32_t kLevel, class T>
constexpr const detail::FieldSince<kLevel, T> Since(T& field) {
  static_assert(kLevel >= 2 && kLevel <= 128, "Since takes a machine level from 2 to 128");
  return {field};
}

}  // namespace paxos
