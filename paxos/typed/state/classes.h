// Each object of a class passes through these two, which take the place of Boost's for its binary
// archives. They list the program's classes for shapes.h, tell tracking.h what is being saved,
// write the class versions that the log has agreed on, and refuse to load one that the program
// lacks.
//
// They have the layout and the virtual functions of Boost's, since a source file without
// quorate/typed.h compiles those under the same names, and the linker may keep either.
#pragma once

#include <concepts>
#include <string>
#include <typeinfo>

#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/orders.h"
#include "paxos/typed/state/types.h"

namespace paxos::detail {

template <class T>
const auto& BoostTypeInfo() {
  using Info = typename boost::serialization::type_info_implementation<T>::type;
  return boost::serialization::singleton<Info>::get_const_instance();
}

template <class T>
void AddSavedClass() {
  StateClass& known = StateClasses()[typeid(T)];
  known.describe = kDescribe<T>;
  known.bytes = sizeof(T);
  known.save = [](binary_oarchive& archive, void* object, unsigned version) {
    boost::serialization::serialize_adl(archive, *static_cast<T*>(object), version);
  };
  if constexpr (std::is_default_constructible_v<T>)
    known.make = []() -> std::shared_ptr<void> { return std::make_shared<T>(); };
  if constexpr (std::is_polymorphic_v<T>) {
    known.throw_pointer = [] { throw static_cast<T*>(nullptr); };
    known.exported = &BoostTypeInfo<T>();
  }
}

template <class T>
void AddLoadedClass() {
  StateClasses()[typeid(T)].load = [](binary_iarchive& archive, void* object, unsigned version) {
    boost::serialization::serialize_adl(archive, *static_cast<T*>(object), version);
  };
}

template <class T>
bool IsTracked(const auto& serializer) {
  constexpr int kTracking = boost::serialization::tracking_level<T>::value;
  return kTracking == boost::serialization::track_always ||
         (kTracking == boost::serialization::track_selectively &&
          serializer.serialized_as_pointer());
}

// Returns the class version to save. It is not inlined, since each byte of its caller's frame is
// needed once for each link of a chain.
template <class T>
[[gnu::noinline]] unsigned BeforeClass(binary_oarchive& archive, const T* object,
                                       const boost::archive::detail::basic_oserializer& saver) {
  constexpr unsigned kVersion = boost::serialization::version<T>::value;
  StateOutput* const ours = StateOutput::Of(archive);
  if (ours == nullptr) return kVersion;
  const std::type_info* element = nullptr;
  // NOLINTNEXTLINE(bugprone-sizeof-expression): an element may be a pointer
  if constexpr (requires { sizeof(typename T::value_type); })
    element = &typeid(typename T::value_type);
  if constexpr (OrderedNodes<T> || HashedNodes<T>) NoteOrder(*ours, *object);
  if constexpr (shape::Variant<T>) ours->OnAlternative(typeid(T), object->index());
  ours->tracking().Enter(object, sizeof(T), element, IsTracked<T>(saver) ? &saver : nullptr);
  return kVersion == 0 ? 0 : ours->OnClass(typeid(T), kVersion);
}

inline void AfterClass(binary_oarchive& archive) {
  if (StateOutput* const ours = StateOutput::Of(archive)) ours->tracking().Leave();
}

[[noreturn, gnu::noinline]] inline void RefuseNewerVersion(const std::type_info& type,
                                                           unsigned version) {
  throw StateRefused("it has version " + std::to_string(version) + " of " + NameOfType(type) +
                     ", which is above this program's BOOST_CLASS_VERSION: upgrade this server");
}

template <class T>
[[gnu::noinline]] void LoadFormerVersion(binary_iarchive& archive, T& object, unsigned version) {
  const auto load = [&] { boost::serialization::serialize_adl(archive, object, version); };
  const StateInput* const ours = StateInput::Of(archive);
  if (ours == nullptr || ours->watch() == nullptr) return load();
  ours->watch()->Load(typeid(T), std::addressof(object), load);
}

}  // namespace paxos::detail

namespace boost::archive::detail {

template <class T>
class oserializer<binary_oarchive, T> : public basic_oserializer {
 public:
  oserializer() : basic_oserializer(paxos::detail::BoostTypeInfo<T>()) {
    if constexpr (paxos::detail::OwnClass<T>) paxos::detail::AddSavedClass<T>();
  }

  BOOST_DLLEXPORT void save_object_data(basic_oarchive& ar,
                                        const void* x) const override BOOST_USED {
    auto& archive = static_cast<binary_oarchive&>(ar);
    T* const object = static_cast<T*>(const_cast<void*>(x));
    serialization::serialize_adl(archive, *object,
                                 paxos::detail::BeforeClass(archive, object, *this));
    paxos::detail::AfterClass(archive);
  }
  [[nodiscard]] bool class_info() const override { return paxos::detail::kHasClassInfo<T>; }
  [[nodiscard]] bool tracking(unsigned /*flags*/) const override {
    return paxos::detail::IsTracked<T>(*this);
  }
  [[nodiscard]] version_type version() const override {
    paxos::detail::class_of_next_version = &typeid(T);
    return version_type(serialization::version<T>::value);
  }
  [[nodiscard]] bool is_polymorphic() const override { return std::is_polymorphic_v<T>; }
  // The shared library that has the class may be about to be unloaded.
  ~oserializer() override { paxos::detail::StateClasses().erase(typeid(T)); }
};

template <class T>
class iserializer<binary_iarchive, T> : public basic_iserializer {
 public:
  iserializer() : basic_iserializer(paxos::detail::BoostTypeInfo<T>()) {
    if constexpr (serialization::version<T>::value > 0 && paxos::detail::OwnClass<T>)
      paxos::detail::AddLoadedClass<T>();
  }

  BOOST_DLLEXPORT void load_object_data(basic_iarchive& ar, void* x,
                                        unsigned file_version) const override BOOST_USED {
    auto& archive = static_cast<binary_iarchive&>(ar);
    if constexpr (serialization::version<T>::value > 0) {
      if (file_version < serialization::version<T>::value)
        return paxos::detail::LoadFormerVersion(archive, *static_cast<T*>(x), file_version);
    }
    if (file_version > serialization::version<T>::value && paxos::detail::StateInput::Of(archive))
      paxos::detail::RefuseNewerVersion(typeid(T), file_version);
    serialization::serialize_adl(archive, *static_cast<T*>(x), file_version);
  }
  [[nodiscard]] bool class_info() const override { return paxos::detail::kHasClassInfo<T>; }
  [[nodiscard]] bool tracking(unsigned /*flags*/) const override {
    return paxos::detail::IsTracked<T>(*this);
  }
  [[nodiscard]] version_type version() const override {
    return version_type(serialization::version<T>::value);
  }
  [[nodiscard]] bool is_polymorphic() const override { return std::is_polymorphic_v<T>; }
  ~iserializer() override = default;

 private:
  void destroy(void* address) const override {
    serialization::access::destroy(static_cast<T*>(address));
  }
};

}  // namespace boost::archive::detail
