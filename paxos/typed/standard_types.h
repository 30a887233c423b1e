// Lets Boost.Serialization's own archives take the usual types of the standard library, and the
// types that describe themselves as paxos/codec/archive.h says.
#pragma once

#include <boost/serialization/array.hpp>
#include <boost/serialization/deque.hpp>
#include <boost/serialization/level.hpp>
#include <boost/serialization/list.hpp>
#include <boost/serialization/map.hpp>
#include <boost/serialization/nvp.hpp>
#include <boost/serialization/set.hpp>
#include <boost/serialization/shared_ptr.hpp>
#include <boost/serialization/string.hpp>
#include <boost/serialization/tracking.hpp>
#include <boost/serialization/unique_ptr.hpp>
#include <boost/serialization/unordered_map.hpp>
#include <boost/serialization/unordered_set.hpp>
#include <boost/serialization/utility.hpp>
#include <boost/serialization/vector.hpp>
#include <boost/serialization/version.hpp>
#include <boost/serialization/wrapper.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "paxos/base/named.h"
#include "paxos/codec/shape.h"

namespace paxos {

// A named value is what Boost calls a name-value pair: it passes through to the value.
template <class Archive, class T>
void serialize(Archive& ar, NamedValue<T>& named, unsigned /*version*/) {
  ar& boost::serialization::make_nvp(named.name, named.value);
}

namespace detail {

template <class T>
concept OrderedNodes = shape::kIs<T, std::set> || shape::kIs<T, std::multiset> ||
    shape::kIs<T, std::map> || shape::kIs<T, std::multimap>;

template <class T>
concept HashedNodes = shape::kIs<T, std::unordered_set> || shape::kIs<T, std::unordered_multiset> ||
    shape::kIs<T, std::unordered_map> || shape::kIs<T, std::unordered_multimap>;

}  // namespace detail
}  // namespace paxos

namespace boost::serialization {

template <class T>
struct is_wrapper<paxos::NamedValue<T>> : mpl::true_ {};
template <class T>
struct is_wrapper<const paxos::NamedValue<T>> : mpl::true_ {};

template <class T>
struct implementation_level<paxos::NamedValue<T>> {
  using tag = mpl::integral_c_tag;
  using type = mpl::int_<object_serializable>;
  static constexpr int value = object_serializable;
};

template <class T>
struct tracking_level<paxos::NamedValue<T>> {
  using tag = mpl::integral_c_tag;
  using type = mpl::int_<track_never>;
  static constexpr int value = track_never;
};

// ---- what Boost 1.81 lacks of the standard library ------------------------------------------
// The constraint lets these stand beside those of a later Boost, or of the program, and be
// preferred.

template <class Archive, class Rep, class Period>
requires std::is_class_v<Archive>
void serialize(Archive& ar, std::chrono::duration<Rep, Period>& duration, unsigned /*version*/) {
  Rep count = duration.count();
  ar& make_nvp("count", count);
  duration = std::chrono::duration<Rep, Period>(count);
}

template <class Archive, class Clock, class Duration>
requires std::is_class_v<Archive>
void serialize(Archive& ar, std::chrono::time_point<Clock, Duration>& point, unsigned /*version*/) {
  // Not through a copy: where Boost tracks durations, it would take the next copy for the same one.
  static_assert(std::is_standard_layout_v<std::chrono::time_point<Clock, Duration>>);
  ar& make_nvp("since", reinterpret_cast<Duration&>(point));
}

template <class Archive, class T>
requires std::is_class_v<Archive>
void serialize(Archive& ar, std::optional<T>& optional, unsigned /*version*/) {
  bool has_value = optional.has_value();
  ar& make_nvp("has_value", has_value);
  if constexpr (Archive::is_loading::value) {
    optional.reset();
    if (has_value) optional.emplace();
  }
  if (has_value) ar& make_nvp("value", *optional);
}

template <std::size_t index = 0, class... Alternatives>
void EmplaceAlternative(std::variant<Alternatives...>& variant, std::size_t which) {
  if constexpr (index == sizeof...(Alternatives)) {
    throw std::runtime_error("a variant has no such alternative");
  } else if (which == index) {
    variant.template emplace<index>();
  } else {
    EmplaceAlternative<index + 1>(variant, which);
  }
}

template <class Archive, class... Alternatives>
requires std::is_class_v<Archive>
void serialize(Archive& ar, std::variant<Alternatives...>& variant, unsigned /*version*/) {
  std::size_t which = variant.index();
  ar& make_nvp("which", which);
  if constexpr (Archive::is_loading::value) EmplaceAlternative(variant, which);
  std::visit([&ar](auto& alternative) { ar& make_nvp("value", alternative); }, variant);
}

template <class Archive>
requires std::is_class_v<Archive>
void serialize(Archive& /*ar*/, std::monostate& /*nothing*/, unsigned /*version*/) {}

template <class Archive, class... Elements>
requires std::is_class_v<Archive>
void serialize(Archive& ar, std::tuple<Elements...>& tuple, unsigned /*version*/) {
  std::apply([&ar](auto&... element) { (static_cast<void>(ar & make_nvp("item", element)), ...); },
             tuple);
}

}  // namespace boost::serialization
