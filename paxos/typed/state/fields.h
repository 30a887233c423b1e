// Each value that a `serialize` hands to a binary archive passes through here first. Two archives
// only take note of it, and neither read nor write it: that is how the fields of a class are found.
// `quorate::Since` takes effect here too.
#pragma once

#include <boost/serialization/split_free.hpp>
#include <boost/serialization/split_member.hpp>
#include <cstdint>
#include <functional>
#include <streambuf>
#include <utility>

#include "paxos/typed/since.h"
#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/types.h"

namespace paxos::detail {

// Ends a `serialize` whose further fields cannot be found safely.
struct RestIsUnseen {};

struct NotedField {
  void* address = nullptr;
  std::size_t bytes = 0;
  const std::type_info* type = nullptr;
  DescribeType describe = nullptr;  // null if it is being loaded
  std::uint32_t since = 0;          // its level, if `Since` names it
};

// Boost throws if code writes or reads bytes past this file, as `save_binary` does, and a source
// file without quorate/typed.h.
struct NoBytes {
  struct : std::streambuf {
  } buffer;
};

template <class Archive>
class FieldNotes final : NoBytes, public Archive {
 public:
  // A made-up object is one that no state need ever have, such as a default-constructed element of
  // a container. A `save` may rely on what only `load` or another constructor sets up, so it is not
  // called for such an object.
  enum class Object : std::uint8_t { kOfEmptyState, kMadeUp };

  FieldNotes(Object object, std::function<void(const NotedField&)> note)
      : Archive(buffer, boost::archive::no_codecvt | boost::archive::no_header),
        object_(object),
        note_(std::move(note)) {}

  // Null for all other archives. It compares addresses only, since it is asked for every value.
  static FieldNotes* Of(Archive& archive) {
    return &typeid(archive) == &typeid(FieldNotes) ? static_cast<FieldNotes*>(&archive) : nullptr;
  }

  [[gnu::noinline]] void Note(const void* address, std::size_t bytes, const std::type_info& type,
                              DescribeType describe) {
    note_({const_cast<void*>(address), bytes, &type, describe, since_});
  }
  void set_since(std::uint32_t level) { since_ = level; }
  void BeforeSave() const {
    if (object_ == Object::kMadeUp) throw RestIsUnseen();
  }

 private:
  const Object object_;
  const std::function<void(const NotedField&)> note_;
  std::uint32_t since_ = 0;
};
using SavedFields = FieldNotes<binary_oarchive>;
using LoadedFields = FieldNotes<binary_iarchive>;

// Boost writes nothing of its own for such a class, so its fields count as those of its owner.
template <class T>
concept Wrapper = OwnClass<T> && kBoostLevel<T>
== boost::serialization::object_serializable&& boost::serialization::tracking_level<T>::value ==
    boost::serialization::track_never;

// What Boost writes besides the values, as far as it may differ between two equal states.
template <class T>
concept Bookkeeping = std::same_as<T, boost::serialization::collection_size_type> ||
    std::same_as<T, boost::archive::class_id_type> ||
    std::same_as<T, boost::archive::class_id_reference_type> ||
    std::same_as<T, boost::archive::object_id_type>;

// True: Boost has nothing left to do for the value.
template <class T>
bool TakesOverSave([[maybe_unused]] binary_oarchive& archive, [[maybe_unused]] const T& value) {
  if constexpr (!Wrapper<T>) {
    if (SavedFields* const notes = SavedFields::Of(archive)) {
      // NOLINTNEXTLINE(bugprone-sizeof-expression): a field may be a pointer
      notes->Note(std::addressof(value), sizeof(T), typeid(T), kDescribe<T>);
      return true;
    }
  }
  if constexpr (Bookkeeping<T>) {
    const StateOutput* const ours = StateOutput::Of(archive);
    return ours != nullptr && ours->is_for_digest();
  } else if constexpr (std::same_as<T, boost::serialization::item_version_type>) {
    StateOutput* const ours = StateOutput::Of(archive);
    if (ours == nullptr) return false;
    archive << ours->VersionOf(ours->tracking().innermost().element, value);
    return true;
  }
  return false;
}

template <class T>
bool TakesOverLoad([[maybe_unused]] binary_iarchive& archive, [[maybe_unused]] const T& value) {
  if constexpr (!Wrapper<T>) {
    if (LoadedFields* const notes = LoadedFields::Of(archive)) {
      // NOLINTNEXTLINE(bugprone-sizeof-expression): a field may be a pointer
      notes->Note(std::addressof(value), sizeof(T), typeid(T), nullptr);
      return true;
    }
  }
  return false;
}

template <class T>
void BeforeSplitSave([[maybe_unused]] binary_oarchive& archive) {
  if constexpr (!boost::serialization::is_wrapper<T>::type::value) {
    if (const SavedFields* const notes = SavedFields::Of(archive)) notes->BeforeSave();
  }
}

// A program's own archives always have the field.
template <class Archive, std::uint32_t kLevel, class T>
void serialize(Archive& ar, FieldSince<kLevel, T>& field, unsigned /*version*/) {
  if constexpr (std::same_as<Archive, binary_oarchive>) {
    if (StateOutput* const ours = StateOutput::Of(ar); ours && !ours->WritesFieldOf(kLevel)) return;
    SavedFields* const notes = SavedFields::Of(ar);
    if (notes != nullptr) notes->set_since(kLevel);
    ar << field.value;
    if (notes != nullptr) notes->set_since(0);
  } else if constexpr (std::same_as<Archive, binary_iarchive>) {
    const StateInput* const ours = StateInput::Of(ar);
    if (ours == nullptr || ours->level() >= kLevel) ar >> field.value;
  } else {
    ar& boost::serialization::make_nvp("since", field.value);
  }
}

}  // namespace paxos::detail

namespace boost::archive::detail {

template <>
template <class T>
void common_oarchive<binary_oarchive>::save_override(T& t) {
  if (!paxos::detail::TakesOverSave<std::remove_const_t<T>>(*This(), t)) archive::save(*This(), t);
}

template <>
template <class T>
void common_iarchive<binary_iarchive>::load_override(T& t) {
  if (!paxos::detail::TakesOverLoad<std::remove_const_t<T>>(*This(), t)) archive::load(*This(), t);
}

}  // namespace boost::archive::detail

namespace boost::serialization {

template <class T>
struct detail::member_saver<archive::binary_oarchive, T> {
  static void invoke(archive::binary_oarchive& ar, const T& t, unsigned version) {
    paxos::detail::BeforeSplitSave<T>(ar);
    access::member_save(ar, t, version);
  }
};

template <class T>
struct free_saver<archive::binary_oarchive, T> {
  static void invoke(archive::binary_oarchive& ar, const T& t, unsigned version) {
    paxos::detail::BeforeSplitSave<T>(ar);
    const version_type passed(version);
    save(ar, t, passed);
  }
};

template <std::uint32_t kLevel, class T>
struct is_wrapper<paxos::detail::FieldSince<kLevel, T>> : mpl::true_ {};
template <std::uint32_t kLevel, class T>
struct is_wrapper<const paxos::detail::FieldSince<kLevel, T>> : mpl::true_ {};
template <std::uint32_t kLevel, class T>
struct implementation_level_impl<const paxos::detail::FieldSince<kLevel, T>>
    : mpl::int_<object_serializable> {};
template <std::uint32_t kLevel, class T>
struct tracking_level_impl<const paxos::detail::FieldSince<kLevel, T>> : mpl::int_<track_never> {};

}  // namespace boost::serialization
