// A long double has 16 bytes on x86-64 and on arm64, but they mean different numbers: x86-64 uses
// ten of them, and arm64 has IEEE's binary128, a "quad". Converting would not help, since servers
// that compute with different precision diverge. So each refuses the other's state.
//
// A snapshot's first record cannot say which it has. That record is written before anything is
// known of the values, and must be equal on both machines for all other states [C4]. Instead, a
// state in form 2 that has a quad ends with one more byte, kQuadsMark:
//
//   reader   with the mark   without it
//   x86-64   refuses         loads
//   arm64    loads           refuses if a value is subnormal, as x86-64's ten bytes are when read
//                            as a quad. Otherwise an earlier release has written it on arm64.
#pragma once

#include <algorithm>
#include <boost/serialization/array_wrapper.hpp>
#include <boost/serialization/is_bitwise_serializable.hpp>
#include <cmath>
#include <concepts>
#include <limits>
#include <span>
#include <type_traits>

#include "paxos/codec/shape.h"
#include "paxos/typed/state/archives.h"

namespace paxos::detail {

inline constexpr bool kLongDoubleIsQuad = std::numeric_limits<long double>::digits == 113;
inline constexpr char kQuadsMark = 'Q';

template <class T>
concept ComplexNumber = std::is_floating_point_v<typename T::value_type> &&
                            sizeof(T) == 2 * sizeof(typename T::value_type) &&
                        requires(const T& number) {
  number.real() + number.imag();
};

// For a type that Boost copies bitwise. Of a user's class, nobody can tell.
template <class T>
constexpr bool HasQuad() {
  if constexpr (shape::Pair<std::remove_const_t<T>>)
    return HasQuad<typename T::first_type>() || HasQuad<typename T::second_type>();
  else if constexpr (ComplexNumber<T>)
    return HasQuad<typename T::value_type>();
  else
    return kLongDoubleIsQuad && std::same_as<std::remove_const_t<T>, long double>;
}

template <class T>
bool HasSubnormalQuad(const T& value) {
  if constexpr (!HasQuad<T>())
    return false;
  else if constexpr (shape::Pair<T>)
    return HasSubnormalQuad(value.first) || HasSubnormalQuad(value.second);
  else if constexpr (ComplexNumber<T>)
    return HasSubnormalQuad(value.real()) || HasSubnormalQuad(value.imag());
  else
    return std::fpclassify(value) == FP_SUBNORMAL;
}

template <class T>
void LoadBitwise(binary_iarchive& archive, std::span<T> values) {
  archive.load_binary(values.data(), values.size_bytes());
  StateInput* const ours = StateInput::Of(archive);
  if (ours != nullptr && std::ranges::any_of(values, HasSubnormalQuad<T>)) ours->OnSubnormalQuad();
}

// After the state. It reads the mark, if that is next.
inline bool HasForeignLongDouble(const StateInput& archive, std::streambuf& rest) {
  const bool is_marked = archive.form() == StateForm::kExact && rest.sgetc() == kQuadsMark &&
                         rest.snextc() == std::streambuf::traits_type::eof();
  return is_marked ? !kLongDoubleIsQuad : archive.has_subnormal_quad();
}

}  // namespace paxos::detail

template <>
inline void boost::archive::load_access::load_primitive(binary_iarchive& ar, long double& t) {
  paxos::detail::LoadBitwise<long double>(ar, {&t, 1});
}

namespace boost::serialization {

template <class T>
requires(is_bitwise_serializable<T>::value&& paxos::detail::HasQuad<T>()) void serialize(
    archive::binary_iarchive& ar, array_wrapper<T>& values, const version_type& /*version*/) {
  paxos::detail::LoadBitwise<T>(ar, {values.address(), values.count()});
}

}  // namespace boost::serialization
