// Smart pointers that would not come back are refused when they are saved: one that points into
// another object (archives.h), and one to a derived class that Boost cannot make, at which Boost
// itself may fail an assertion.
#pragma once

#include <boost/archive/detail/archive_serializer_map.hpp>
#include <boost/serialization/singleton.hpp>
#include <boost/serialization/tracking.hpp>
#include <boost/serialization/type_info_implementation.hpp>
#include <memory>
#include <type_traits>

#include "paxos/codec/shape.h"
#include "paxos/typed/state/archives.h"

namespace paxos::detail {

template <class T>
concept OwningPointer = shape::kIs<T, std::shared_ptr> || shape::kIs<T, std::unique_ptr>;

namespace save_probe {

// These tie with Boost's. So a call compiles only if the program has a better one.
template <class Archive, class T>
void save(Archive& ar, const std::shared_ptr<T>& pointer, unsigned version);
template <class Archive, class T>
void save(Archive& ar, const std::unique_ptr<T>& pointer, unsigned version);

template <class Pointer>
concept IsSavedByProgram = requires(binary_oarchive& archive, const Pointer& pointer) {
  save(archive, pointer, boost::serialization::QuoratePassedVersion{});
};

}  // namespace save_probe

template <class Base>
void CheckExported(StateOutput& archive, const Base& object) {
  if (typeid(object) == typeid(Base) || !archive.IsNewDerivedClass(typeid(object))) return;
  using Info = typename boost::serialization::type_info_implementation<Base>::type;
  const auto* const derived =
      boost::serialization::singleton<Info>::get_const_instance().get_derived_extended_type_info(
          object);
  if (derived == nullptr ||
      boost::archive::detail::archive_serializer_map<binary_oarchive>::find(*derived) == nullptr)
    throw StateRefused("a pointer has an object of " + NameOfType(typeid(object)) +
                       ", which needs BOOST_CLASS_EXPORT");
  archive.OnExported(typeid(object));
}

// Not inlined, since each byte of its caller's frame is needed once for each link of a chain.
template <class Pointer, class T = typename Pointer::element_type>
[[gnu::noinline]] void BeforeOwner(binary_oarchive& archive, const Pointer& pointer) {
  const T* const object = pointer.get();
  StateOutput* const ours = StateOutput::Of(archive);
  if (ours == nullptr || object == nullptr) return;
  if constexpr (std::is_polymorphic_v<T>) CheckExported(*ours, *object);
  using Tracked = boost::serialization::tracking_level<std::remove_const_t<T>>;
  if (Tracked::value == boost::serialization::track_never) return;
  if constexpr (shape::kIs<Pointer, std::shared_ptr>) {
    // The object may be a copy that `serialize` has made.
    if (pointer.use_count() == 1 && ours->IsLocalVariable(&pointer)) ours->Keep(pointer);
    ours->OnOwner(typeid(*object), StateOutput::Owner::kShared);
  } else {
    ours->OnOwner(typeid(*object), StateOutput::Owner::kSole);
  }
}

}  // namespace paxos::detail

namespace boost::serialization {

template <paxos::detail::OwningPointer Pointer>
void save(archive::binary_oarchive& ar, const Pointer& pointer, const version_type& version) {
  if constexpr (!paxos::detail::save_probe::IsSavedByProgram<Pointer>)
    paxos::detail::BeforeOwner(ar, pointer);
  save(ar, pointer, QuoratePassedVersion{version});
}

}  // namespace boost::serialization
