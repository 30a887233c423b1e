// Finds the shapes of calls, questions and replies, as call_archive.h encodes them. It runs each
// class's `serialize` on a new object, once for each class version: as a reader for what a server
// reads, and as a writer for what a server writes.
//
// Which fields a `serialize` visits may depend on the values of earlier fields. So each visited
// field is set to zero or emptied, and a changed default value changes no shape. The fields of
// other branches are not seen.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/typed/call_archive.h"
#include "paxos/typed/shapes/builder.h"

namespace paxos::detail {

template <class T>
std::string FormOfLeaf() {
  if constexpr (shape::Boolean<T>) {
    return "bool";
  } else if constexpr (std::same_as<T, char>) {
    return "char";
  } else if constexpr (std::is_integral_v<T>) {
    return (std::is_signed_v<T> ? "int" : "uint") + std::to_string(8 * sizeof(T));
  } else if constexpr (Floating<T>) {
    return "float" + std::to_string(8 * sizeof(T));
  } else if constexpr (std::is_enum_v<T>) {
    return FormOfLeaf<std::underlying_type_t<T>>();
  } else if constexpr (shape::Id<T>) {
    return FormOfLeaf<typename T::rep>();
  } else if constexpr (shape::Duration<T>) {
    return FormOfLeaf<typename T::rep>() + " of " + std::to_string(T::period::num) + "/" +
           std::to_string(T::period::den) + " s";
  } else if constexpr (shape::TimePoint<T>) {
    return "time in " + FormOfLeaf<typename T::duration>();
  } else {
    return shape::Bytes<T> ? "string" : "nothing";
  }
}

// A set in place of a vector would drop and reorder elements.
template <class T>
std::string FormOfCollection() {
  if constexpr (requires { typename T::key_type; }) {
    constexpr bool kIsUnique = requires(T & all, typename T::value_type element) {
      all.insert(std::move(element)).second;
    };
    constexpr bool kIsMap = requires { typename T::mapped_type; };
    return std::string(kIsUnique ? "" : "multi") + (kIsMap ? "map" : "set");
  } else {
    return "sequence";
  }
}

template <class T>
concept LeafValue = PlainValue<T> || std::same_as<T, char> || std::is_enum_v<T> || Floating<T>;

template <ShapeUse kUse>
class FieldProbe {
 public:
  using is_loading = std::bool_constant<kUse == ShapeUse::kRequest>;
  using is_saving = std::bool_constant<kUse != ShapeUse::kRequest>;

  template <class T>
  static ShapeId AddShape(ShapeBuilder& builder) {
    using Bare = std::remove_cv_t<T>;
    return builder.Add(typeid(Bare), kUse, [&builder] { return Describe<Bare>(builder); });
  }

  template <class T>
  FieldProbe& operator&(T&& value) {
    using Bare = std::remove_cvref_t<T>;
    if constexpr (shape::kIs<Bare, boost::serialization::nvp>) {
      *this& value.value();
    } else if constexpr (shape::kIs<Bare, NamedValue>) {
      *this& value.value;
    } else if constexpr (kIsFieldSince<Bare>) {
      newest_version_ = std::max(newest_version_, Bare::kLevel - 1);
      if (version_ >= Bare::kLevel - 1) *this& value.value;
    } else {
      if (builder_ != nullptr) fields_.push_back(AddShape<Bare>(*builder_));
      Clear(value);
    }
    return *this;
  }
  template <class T>
  FieldProbe& operator<<(const T& value) {
    return *this & value;
  }
  template <class T>
  FieldProbe& operator>>(T&& value) {
    return *this & value;
  }

 private:
  // Without a `builder` it only clears the fields.
  FieldProbe(ShapeBuilder* builder, unsigned version) : builder_(builder), version_(version) {}

  template <class T>
  static TypeShape Describe(ShapeBuilder& builder) {
    if constexpr (LeafValue<T>) {
      const bool has_name = std::is_enum_v<T> || shape::Id<T>;
      return {ShapeKind::kLeaf, FormOfLeaf<T>(), has_name ? UnqualifiedNameOf<T>() : ""};
    } else if constexpr (kIsArray<T>) {
      using Element = std::remove_reference_t<decltype(std::declval<T&>()[0])>;
      return {.kind = ShapeKind::kArray,
              .number = sizeof(T) / sizeof(Element),
              .parts = {AddShape<Element>(builder)}};
    } else if constexpr (TupleValue<T> || shape::Variant<T>) {
      return {.kind = TupleValue<T> ? ShapeKind::kTuple : ShapeKind::kVariant,
              .parts = AddParts(builder, std::type_identity<T>{})};
    } else if constexpr (shape::Optional<T>) {
      return {.kind = ShapeKind::kContainer,
              .form = "optional",
              .parts = {AddShape<typename T::value_type>(builder)}};
    } else if constexpr (Collection<T>) {
      return {.kind = ShapeKind::kContainer,
              .form = FormOfCollection<T>(),
              .parts = {AddShape<typename ElementOf<T>::type>(builder)}};
    } else if constexpr (Serializable<T> && !shape::Pointer<T> &&
                         std::is_default_constructible_v<T>) {
      return {.kind = ShapeKind::kClass,
              .name = UnqualifiedNameOf<T>(),
              .versions = VersionsOf<T>(builder)};
    } else {
      return {.kind = ShapeKind::kOpaque};  // or the archive says that it cannot encode the type
    }
  }

  template <template <class...> class Whole, class... Parts>
  static std::vector<ShapeId> AddParts([[maybe_unused]] ShapeBuilder& builder,
                                       std::type_identity<Whole<Parts...>> /*whole*/) {
    return {AddShape<std::remove_reference_t<Parts>>(builder)...};
  }

  template <class T>
  static std::vector<std::vector<ShapeId>> VersionsOf(ShapeBuilder& builder) {
    std::vector<std::vector<ShapeId>> versions;
    unsigned newest = boost::serialization::version<T>::value;
    for (unsigned version = 0; version <= newest; ++version) {
      FieldProbe probe(&builder, version);
      try {
        probe.Visit(*std::make_unique<T>());
      } catch (...) {
        probe.fields_.push_back(builder.AddUnseen());
      }
      newest = std::max(newest, probe.newest_version_);
      versions.push_back(std::move(probe.fields_));
    }
    return versions;
  }

  template <class T>
  void Visit(T& value) {
    constexpr unsigned kVersion = boost::serialization::version<T>::value;
    boost::serialization::serialize_adl(*this, value, std::min(version_, kVersion));
  }

  template <class T>
  static void Clear([[maybe_unused]] T& value) {
    if constexpr (std::is_const_v<T>) {
      return;
    } else if constexpr (LeafValue<T>) {
      value = T{};
    } else if constexpr (kIsArray<T>) {
      for (auto& element : value) Clear(element);
    } else if constexpr (TupleValue<T>) {
      std::apply([](auto&... element) { (Clear(element), ...); }, value);
    } else if constexpr (shape::Optional<T>) {
      value.reset();
    } else if constexpr (shape::Variant<T>) {
      if constexpr (std::is_default_constructible_v<T>) Clear(value.template emplace<0>());
    } else if constexpr (Collection<T>) {
      value.clear();
    } else if constexpr (Serializable<T> && !shape::Pointer<T>) {
      FieldProbe(nullptr, kAnyLevel).Visit(value);
    }
  }

  ShapeBuilder* builder_;
  unsigned version_;
  unsigned newest_version_ = 0;  // that a field has asked for
  std::vector<ShapeId> fields_;
};

}  // namespace paxos::detail
