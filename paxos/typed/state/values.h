// Values that Boost's binary archives would change, or write with uninitialised bytes.
//
// Boost saves each enum as an int. So do we, as long as the value fits, and the bytes of such
// states stay those of earlier releases. In form 2, a wider value is the lowest int and then all
// its bytes:
//
//   AccountId{7}               07 00 00 00
//   AccountId{5'000'000'000}   00 00 00 80   00 f2 05 2a 01 00 00 00
//
// Boost copies a long double, and arrays of pairs of numbers, as they lie in memory. Here their
// padding is written as zeros, which every release reads.
#pragma once

#include <array>
#include <bit>
#include <boost/serialization/array_wrapper.hpp>
#include <boost/serialization/is_bitwise_serializable.hpp>
#include <concepts>
#include <cstddef>
#include <cstring>
#include <limits>
#include <span>
#include <type_traits>
#include <utility>

#include "paxos/codec/shape.h"
#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/long_doubles.h"

namespace paxos::detail {

// ---- enums

inline constexpr int kWideEnumFollows = std::numeric_limits<int>::min();

template <class Enum>
void SaveEnum(binary_oarchive& archive, Enum value) {
  const int narrow = static_cast<int>(value);
  if constexpr (sizeof(Enum) > sizeof(int)) {
    using Wide = std::underlying_type_t<Enum>;
    const bool fits = static_cast<Wide>(narrow) == static_cast<Wide>(value);
    const StateOutput* const ours =
        fits && narrow != kWideEnumFollows ? nullptr : StateOutput::Of(archive);
    if (ours != nullptr && ours->purpose().AllowsExactForms()) {
      archive << kWideEnumFollows;
      return archive.save_binary(&value, sizeof value);
    }
    if (ours != nullptr && !fits) {  // [U1]
      throw StateRefused("a value of " + NameOfType(typeid(Enum)) +
                         " needs more than 32 bits, which release 0.5 would cut off. It is saved "
                         "once all servers are upgraded");
    }
  }
  archive << narrow;
}

template <class Enum>
void LoadEnum(binary_iarchive& archive, Enum& value) {
  int narrow = 0;
  archive >> narrow;
  value = static_cast<Enum>(narrow);
  if (sizeof(Enum) <= sizeof(int) || narrow != kWideEnumFollows) return;
  const StateInput* const ours = StateInput::Of(archive);
  if (ours != nullptr && ours->form() == StateForm::kExact)
    archive.load_binary(&value, sizeof value);
}

// ---- padding

// The extended format of x86 has ten bytes.
inline constexpr std::size_t kLongDoubleBytes =
    std::numeric_limits<long double>::digits == 64 ? 10 : sizeof(long double);

// For a type that Boost copies bitwise. Of a user's class with floating point, nobody can tell.
template <class T>
constexpr bool MayHavePadding() {
  if constexpr (std::is_floating_point_v<T>) {
    return std::same_as<std::remove_const_t<T>, long double> && kLongDoubleBytes < sizeof(T);
  } else if constexpr (shape::Pair<std::remove_const_t<T>>) {
    return sizeof(T) != sizeof(T::first) + sizeof(T::second) ||
           MayHavePadding<typename T::first_type>() || MayHavePadding<typename T::second_type>();
  } else if constexpr (ComplexNumber<T>) {
    return MayHavePadding<typename T::value_type>();
  } else {
    return std::is_class_v<T> && !std::has_unique_object_representations_v<T>;
  }
}

// In a constant expression, a class with pointers cannot be made of bytes, and padding cannot be
// read. So this finds the padding where the compiler has no function that clears it.
template <class T>
constexpr unsigned char ByteOfZeros(std::size_t index) {
  using Bytes = std::array<unsigned char, sizeof(T)>;
  return std::bit_cast<Bytes>(std::bit_cast<T>(Bytes{}))[index];
}
template <class T, std::size_t kIndex>
concept HasValueAt = requires {
  typename std::integral_constant<unsigned char, ByteOfZeros<T>(kIndex)>;
};
// The limit bounds the time to compile.
template <class T>
concept PlainData = std::is_trivially_copyable_v<T> && sizeof(T) <= 1024 && HasValueAt<T, 0>;

template <class T, std::size_t... kIndex>
constexpr std::array<bool, sizeof(T)> ValueBytesOf(std::index_sequence<kIndex...> /*all*/) {
  return {HasValueAt<T, kIndex>...};
}

// Into bytes that are zero. False: it has copied padding too.
template <class T>
bool CopyWithoutPadding(const T& value, char* to) {
  [[maybe_unused]] const auto* const from = reinterpret_cast<const char*>(std::addressof(value));
  if constexpr (!MayHavePadding<T>()) {
    std::memcpy(to, from, sizeof(T));
  } else if constexpr (std::is_floating_point_v<T>) {
    std::memcpy(to, from, kLongDoubleBytes);
  } else if constexpr (shape::Pair<T>) {
    const std::ptrdiff_t second = reinterpret_cast<const char*>(&value.second) - from;
    const bool is_first_clean = CopyWithoutPadding(value.first, to);
    return CopyWithoutPadding(value.second, to + second) && is_first_clean;
  } else if constexpr (ComplexNumber<T>) {
    CopyWithoutPadding(value.real(), to);
    CopyWithoutPadding(value.imag(), to + sizeof(T) / 2);
  } else {
#if __has_builtin(__builtin_clear_padding)
    if constexpr (std::is_trivially_copyable_v<T>) {
      alignas(T) std::array<char, sizeof(T)> copy{};
      std::memcpy(copy.data(), from, sizeof(T));
      __builtin_clear_padding(reinterpret_cast<T*>(copy.data()));
      std::memcpy(to, copy.data(), sizeof(T));
      return true;
    }
#else
    if constexpr (PlainData<T>) {
      constexpr auto kIsValue = ValueBytesOf<T>(std::make_index_sequence<sizeof(T)>());
      for (std::size_t i = 0; i < sizeof(T); ++i)
        if (kIsValue[i]) to[i] = from[i];
      return true;
    }
#endif
    std::memcpy(to, from, sizeof(T));
    return false;
  }
  return true;
}

template <class T>
void SaveBitwise(binary_oarchive& archive, std::span<const T> values) {
  StateOutput* const ours = StateOutput::Of(archive);
  if (ours != nullptr && HasQuad<T>()) ours->OnQuad();
  if (ours != nullptr && std::is_class_v<T>)
    ours->tracking().AddBitwise({values.data(), values.size_bytes()}, typeid(T));
  if (ours == nullptr || !MayHavePadding<T>())
    return archive.save_binary(values.data(), values.size_bytes());
  char* to = ours->buffer().Extend(values.size_bytes());
  bool is_clean = true;
  for (const T& value : values) {
    std::memset(to, 0, sizeof(T));
    is_clean = CopyWithoutPadding(value, std::exchange(to, to + sizeof(T)));
  }
  if (!ours->buffer().FlushIfFull())
    throw boost::archive::archive_exception(boost::archive::archive_exception::output_stream_error);
  if (!is_clean) ours->OnUnequalBytes(typeid(T), "is copied with whatever its padding holds");
  if (!ours->purpose().AllowsExactForms() && ours->purpose().is_compared) {  // [U1] [C4]
    throw StateRefused("release 0.5 saves " + NameOfType(typeid(T)) +
                           " with its padding, so upgrade all servers first",
                       ErrorReason::kNotComparable);
  }
}

}  // namespace paxos::detail

namespace boost::archive {

namespace detail {

template <std::same_as<binary_oarchive> Archive>
struct save_enum_type<Archive> {
  template <class Enum>
  static void invoke(Archive& archive, const Enum& value) {
    paxos::detail::SaveEnum(archive, value);
  }
};

template <std::same_as<binary_iarchive> Archive>
struct load_enum_type<Archive> {
  template <class Enum>
  static void invoke(Archive& archive, Enum& value) {
    paxos::detail::LoadEnum(archive, value);
  }
};

}  // namespace detail

template <>
inline void save_access::save_primitive(binary_oarchive& ar, const long double& t) {
  paxos::detail::SaveBitwise<long double>(ar, {&t, 1});
}

}  // namespace boost::archive

namespace boost::serialization {

template <class T, class Bare = std::remove_const_t<T>>
requires(is_bitwise_serializable<Bare>::value &&
         (std::is_class_v<Bare> || paxos::detail::MayHavePadding<Bare>() ||
          paxos::detail::HasQuad<Bare>())) void serialize(archive::binary_oarchive& ar,
                                                          array_wrapper<T>& values,
                                                          const version_type& /*version*/) {
  paxos::detail::SaveBitwise<Bare>(ar, {values.address(), values.count()});
}

}  // namespace boost::serialization
