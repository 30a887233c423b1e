// Whether a type describes itself in one of Boost.Serialization's ways, and what the compiler says
// if it does not.
#pragma once

#include <boost/serialization/serialization.hpp>
#include <type_traits>

namespace paxos::detail {

namespace member_probe {

struct HasTheName {
  void serialize();
};
// The name is ambiguous here if T has it too, which also finds a private one.
template <class T>
struct Both : T, HasTheName {};

template <class T>
constexpr bool HasSerialize() {
  if constexpr (!std::is_class_v<T>) {
    return false;
  } else if constexpr (std::is_final_v<T>) {
    return true;  // nobody can tell
  } else {
    return !requires { &Both<T>::serialize; };
  }
}

}  // namespace member_probe

namespace free_probe {

struct Archive {
  using is_saving = std::true_type;
  using is_loading = std::false_type;
};
// It ties with Boost's default, which takes any type. So a call compiles only if a third is better.
template <class Any, class T>
void serialize(Any& ar, T& value, unsigned version);

template <class T>
concept HasSerialize = requires(Archive& ar, T& value) {
  serialize(ar, value, boost::serialization::version_type(0));
};

}  // namespace free_probe

template <class T>
concept Serializable = member_probe::HasSerialize<T>() || free_probe::HasSerialize<T>;

template <class T>
struct CannotBeEncoded {
  static_assert(
      !std::is_same_v<T, T>,
      "Quorate cannot encode the type named above. Give it `template <class Archive> void "
      "serialize(Archive& ar, unsigned version)`, or use a number, enum, std::string, "
      "optional, variant, pair, tuple or container. Calls and replies hold no pointers");
};

}  // namespace paxos::detail
