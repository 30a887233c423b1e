// What the compiler knows of a type in a state: its shape [U3] without the fields of classes.
//
// Nothing here instantiates a `serialize`, since a program may have compiled it for Boost's binary
// archives only, or may save a container's elements in a way of its own. A class is in
// StateClasses if Boost has instantiated it, and is opaque otherwise.
#pragma once

#include <array>
#include <boost/serialization/extended_type_info.hpp>
#include <chrono>
#include <forward_list>
#include <map>
#include <memory>
#include <string>
#include <typeindex>
#include <vector>

#include "paxos/typed/shapes/builder.h"
#include "paxos/typed/state/orders.h"
#include "paxos/typed/state/pointers.h"

namespace paxos::detail {

using ThrowPointer = void (*)();

struct StateType;
using DescribeType = StateType (*)();

struct StateType {
  const std::type_info* type = nullptr;
  TypeShape shape{};  // a class has empty `versions`, as many as it needs
  std::vector<DescribeType> parts{};
  // For a pointer to a polymorphic class: whether it can take the pointer that is thrown.
  bool (*takes)(ThrowPointer) = nullptr;
  // Gives a number another value, and an empty container or optional an element. It may be null.
  void (*vary)(void* value) = nullptr;
};

struct StateClass {
  DescribeType describe = nullptr;
  std::size_t bytes = 0;
  void (*save)(binary_oarchive& archive, void* object, unsigned version) = nullptr;
  void (*load)(binary_iarchive& archive, void* object, unsigned version) = nullptr;
  std::shared_ptr<void> (*make)() = nullptr;  // null without a public default constructor
  ThrowPointer throw_pointer = nullptr;       // null unless it is polymorphic
  const boost::serialization::extended_type_info* exported = nullptr;  // has its key, if any
};

// Boost's serializers fill it before `main`, or when a shared library is loaded (classes.h).
inline std::map<std::type_index, StateClass>& StateClasses() {
  static auto* const classes = new std::map<std::type_index, StateClass>();  // outlives them all
  return *classes;
}

template <class T>
inline constexpr int kBoostLevel = boost::serialization::implementation_level<T>::value;
template <class T>
inline constexpr bool kHasClassInfo = kBoostLevel<T> >= boost::serialization::object_class_info;

template <class T>
inline constexpr bool kIsStdArray = false;
template <class T, std::size_t kSize>
inline constexpr bool kIsStdArray<std::array<T, kSize>> = true;

template <class T>
concept StdSequence = shape::kIs<T, std::vector> || shape::kIs<T, std::deque> ||
    shape::kIs<T, std::list> || shape::kIs<T, std::forward_list>;
template <class T>
concept StdContainer = StdSequence<T> || OrderedNodes<T> || HashedNodes<T>;
template <class T>
concept StdProduct = shape::Pair<T> || shape::kIs<T, std::tuple>;
template <class T>
concept StdTime = shape::kIs<T, std::chrono::duration> || shape::kIs<T, std::chrono::time_point>;
template <class T>
concept SmartPointer = OwningPointer<T> || shape::kIs<T, std::weak_ptr>;

// Only its `serialize` tells what it consists of.
template <class T>
concept OwnClass =
    std::is_class_v<T> && !StdContainer<T> && !StdProduct<T> && !StdTime<T> && !SmartPointer<T> &&
    !kIsStdArray<T> && !shape::Optional<T> && !shape::Variant<T> && !shape::Monostate<T>;

template <class T>
StateType Describe();
template <class T>
inline constexpr DescribeType kDescribe = &Describe<std::remove_cvref_t<T>>;

// The sign of `char` and `wchar_t` depends on the processor.
template <class T>
std::string FormOfPrimitive() {
  const std::string bits = std::to_string(8 * sizeof(T));
  if constexpr (std::is_enum_v<T>) {
    return sizeof(T) <= sizeof(int) ? "int32" : "enum of " + bits + " bits";  // see values.h
  } else if constexpr (std::same_as<T, bool>) {
    return "bool";
  } else if constexpr (std::same_as<T, char> || std::same_as<T, wchar_t>) {
    return sizeof(T) == 1 ? "char" : "wchar_t";
  } else if constexpr (std::is_integral_v<T>) {
    return (std::is_signed_v<T> ? "int" : "uint") + bits;
  } else if constexpr (std::is_floating_point_v<T>) {
    return "float" + bits;
  } else if constexpr (std::same_as<T, std::string> || std::same_as<T, std::wstring>) {
    return std::same_as<T, std::string> ? "string" : "wstring";
  } else {
    return std::to_string(sizeof(T)) + " bytes";
  }
}

// An element of a vector or an array that Boost copies as it lies in memory.
template <class T>
StateType DescribeBitwise() {
  using Bare = std::remove_const_t<T>;
  const std::type_info* const type = &typeid(std::type_identity<Bare>);
  if constexpr (shape::Pair<Bare>) {
    return {type,
            {ShapeKind::kTuple, kPlainForm + std::string("pair")},
            {&DescribeBitwise<typename T::first_type>, &DescribeBitwise<typename T::second_type>}};
  } else if constexpr (std::is_arithmetic_v<T>) {
    return Describe<Bare>();
  } else {
    return {type, {ShapeKind::kLeaf, std::to_string(sizeof(T)) + " bytes", UnqualifiedNameOf<T>()}};
  }
}

template <class T>
inline constexpr bool kIsBitwise =
    boost::serialization::is_bitwise_serializable<std::remove_const_t<T>>::value;

template <class T>
constexpr DescribeType DescriptionInArray() {
  if constexpr (kIsBitwise<T>)
    return &DescribeBitwise<T>;
  else
    return kDescribe<T>;
}

template <class T>
void Vary(void* address) {
  [[maybe_unused]] T& value = *static_cast<T*>(address);
  if constexpr (std::same_as<T, bool>) {
    value = !value;
  } else if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) {
    value = static_cast<T>(value == static_cast<T>(1) ? 0 : 1);
  } else if constexpr (std::same_as<T, std::string>) {
    value += '1';
  } else if constexpr (shape::kIs<T, std::chrono::duration>) {
    ++value;
  } else if constexpr (shape::Optional<T> || StdContainer<T>) {
    // The program may rely on its pointers not being null, also in a hash.
    using Element = typename T::value_type;
    if constexpr (!std::is_default_constructible_v<Element> || kHasAddress<Element>) {
      return;
    } else if constexpr (shape::Optional<T>) {
      if (!value) value.emplace();
    } else if constexpr (StdSequence<T>) {
      if (value.empty()) T(1, value.get_allocator()).swap(value);
    } else if constexpr (OrderedNodes<T> || std::is_arithmetic_v<typename T::key_type> ||
                         std::same_as<typename T::key_type, std::string>) {
      if (value.empty()) value.emplace_hint(value.end());
    }
  }
}

template <class T>
StateType DescribeContainer() {
  using Element = typename T::value_type;
  if constexpr (shape::kIs<T, std::vector> && kIsBitwise<Element>) {
    return {.shape = {ShapeKind::kContainer, "vector"}, .parts = {&DescribeBitwise<Element>}};
  } else if constexpr (StdSequence<T> || shape::Optional<T>) {
    return {.shape = {ShapeKind::kContainer, StdSequence<T> ? "sequence" : "optional"},
            .parts = {kDescribe<Element>}};
  } else {
    constexpr bool kIsUnique = requires { typename T::insert_return_type; };
    constexpr bool kIsMap = requires { typename T::mapped_type; };
    const std::string form = std::string(HashedNodes<T> ? "hashed " : "") +
                             (kIsUnique ? "" : "multi") + (kIsMap ? "map" : "set");
    return {.shape = {ShapeKind::kContainer, form}, .parts = {kDescribe<Element>}};
  }
}

template <class Pointee>
bool TakesPointer(ThrowPointer throw_pointer) {
  try {
    throw_pointer();
  } catch (const Pointee*) {  // only a handler can ask for the bases of an unknown class
    return true;
  } catch (...) {
  }
  return false;
}

template <class Pointee>
StateType DescribePointer(const char* form) {
  StateType pointer{.shape = {ShapeKind::kPointer, form}, .parts = {kDescribe<Pointee>}};
  if constexpr (std::is_polymorphic_v<Pointee>) pointer.takes = &TakesPointer<Pointee>;
  return pointer;
}

template <template <class...> class Whole, class... Parts>
std::vector<DescribeType> PartsOf(std::type_identity<Whole<Parts...>> /*whole*/) {
  return {kDescribe<Parts>...};
}

template <class T>
StateType DescribeCompound() {
  if constexpr (std::is_array_v<T> || kIsStdArray<T>) {
    using Element = std::remove_reference_t<decltype(std::declval<T&>()[0])>;
    return {.shape = {ShapeKind::kArray, "array", "", sizeof(T) / sizeof(Element)},
            .parts = {DescriptionInArray<Element>()}};
  } else if constexpr (StdContainer<T> || shape::Optional<T>) {
    return DescribeContainer<T>();
  } else if constexpr (StdProduct<T> || shape::Variant<T>) {
    return {.shape = {StdProduct<T> ? ShapeKind::kTuple : ShapeKind::kVariant},
            .parts = PartsOf(std::type_identity<T>{})};
  } else if constexpr (shape::Monostate<T>) {
    return {.shape = {ShapeKind::kTuple, "nothing"}};
  } else if constexpr (shape::kIs<T, std::chrono::time_point>) {
    return {.shape = {ShapeKind::kTuple, "time"}, .parts = {kDescribe<typename T::duration>}};
  } else if constexpr (StdTime<T>) {
    const std::string unit = std::to_string(T::period::num) + "/" + std::to_string(T::period::den);
    return {.shape = {ShapeKind::kTuple, "duration of " + unit + " s"},
            .parts = {kDescribe<typename T::rep>}};
  } else if constexpr (std::is_pointer_v<T>) {
    if constexpr (requires { sizeof(std::remove_pointer_t<T>); })
      return DescribePointer<std::remove_pointer_t<T>>("pointer");
  } else if constexpr (SmartPointer<T>) {
    if constexpr (!OwningPointer<T>)
      return DescribePointer<typename T::element_type>("weak_ptr");
    else if constexpr (!save_probe::IsSavedByProgram<T>)
      return DescribePointer<typename T::element_type>(
          shape::kIs<T, std::shared_ptr> ? "shared_ptr" : "unique_ptr");
  } else if constexpr (OwnClass<T>) {
    StateType described{.shape = {.kind = ShapeKind::kClass, .name = UnqualifiedNameOf<T>()}};
    described.shape.versions.resize(boost::serialization::version<T>::value + 1);
    return described;
  }
  return {};
}

template <class T>
StateType Describe() {
  StateType described;
  if constexpr (std::is_enum_v<T>) {
    described.shape = {ShapeKind::kLeaf, FormOfPrimitive<T>(), UnqualifiedNameOf<T>()};
  } else if constexpr (!std::is_pointer_v<T> &&
                       kBoostLevel<T> == boost::serialization::primitive_type) {
    described.shape = {ShapeKind::kLeaf, FormOfPrimitive<T>()};
  } else {
    described = DescribeCompound<T>();
    TypeShape& shape = described.shape;
    if (shape.kind != ShapeKind::kOpaque && (!std::is_class_v<T> || !kHasClassInfo<T>))
      shape.form = kPlainForm + (shape.form.empty() ? Name(shape.kind) : shape.form);
  }
  described.type = &typeid(T);
  described.vary = &Vary<T>;
  return described;
}

}  // namespace paxos::detail
