// Which objects a save has met. Boost *tracks* a class once any pointer to that class is saved: it
// numbers the objects by their addresses, and writes only the number when an address comes again.
// That is wrong where a second copy lies at the address of the first, as a local variable in a loop
// does. So a snapshot has numbers of its own, which are Boost's until such a copy comes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <typeinfo>
#include <vector>

namespace boost::archive::detail {
class basic_oserializer;
}

namespace paxos::detail {

class Tracking {
 public:
  struct Extent {
    Extent() = default;
    Extent(const void* address, std::size_t bytes)
        : begin(reinterpret_cast<std::uintptr_t>(address)), end(begin + bytes) {}
    [[nodiscard]] bool Contains(const void* address) const {
      const auto number = reinterpret_cast<std::uintptr_t>(address);
      return begin <= number && number < end;
    }
    std::uintptr_t begin = 0;
    std::uintptr_t end = 0;
  };
  struct Object {
    std::uint32_t number = 0;  // in the snapshot
    bool is_on_heap = false;   // a pointer has saved it, so a load allocates it
    bool has_sole_owner = false;
    // Null if a source file without quorate/typed.h has saved it.
    const void* address = nullptr;
    const boost::archive::detail::basic_oserializer* serializer = nullptr;
  };
  // An object whose `serialize` is running.
  struct Open {
    Extent extent;
    const std::type_info* element = nullptr;  // of a container
    std::uint32_t first_number = 0;           // of the object itself, or of what it saves
    bool is_in_tracked = false;               // this object or one around it is tracked
  };

  // Boost has met a new address. The object's Enter follows.
  Object& Add() {
    Object& object = objects_.emplace_back();
    Renumber(object);
    return object;
  }
  void Renumber(Object& object) {
    object.number = numbers_++;
    entering_ = &object;
  }
  Object& at(std::uint32_t id_of_boost) { return objects_.at(id_of_boost); }

  void Enter(const void* address, std::size_t bytes, const std::type_info* element,
             const boost::archive::detail::basic_oserializer* if_tracked) {
    const bool is_numbered = if_tracked != nullptr && entering_ != nullptr;
    open_.push_back({Extent(address, bytes), element, is_numbered ? entering_->number : numbers_,
                     is_numbered || innermost().is_in_tracked});
    if (!is_numbered) return;
    entering_->address = address;
    entering_->serializer = if_tracked;
    entering_ = nullptr;
  }
  void Leave() { open_.pop_back(); }
  [[nodiscard]] const Open& innermost() const { return open_.back(); }

  // A value comes again at the address of `object`. It is surely the same one if it is a part of
  // an open object, and was saved since that was opened, as a virtual base class is.
  [[nodiscard]] bool MayBeAnother(const Object& object) const {
    return object.address != nullptr && std::ranges::none_of(open_, [&](const Open& open) {
             return open.extent.Contains(object.address) && object.number >= open.first_number;
           });
  }

  // Boost copies these objects as a whole, and does not number them.
  void AddBitwise(const Extent& extent, const std::type_info& type) {
    bitwise_.push_back({extent, &type});
  }
  // After the save: the type of such objects to which a pointer leads, or null.
  const std::type_info* FindBitwiseTarget() {
    if (bitwise_.empty() || objects_.empty()) return nullptr;
    const auto begin_of = [](const Bitwise& each) { return each.extent.begin; };
    std::ranges::sort(bitwise_, {}, begin_of);
    for (const Object& object : objects_) {
      if (!object.is_on_heap) continue;
      auto after =
          std::ranges::upper_bound(bitwise_, Extent(object.address, 0).begin, {}, begin_of);
      if (after != bitwise_.begin() && (--after)->extent.Contains(object.address))
        return after->type;
    }
    return nullptr;
  }

 private:
  struct Bitwise {
    Extent extent;
    const std::type_info* type;
  };

  std::vector<Object> objects_;  // by Boost's id
  std::uint32_t numbers_ = 0;
  Object* entering_ = nullptr;
  std::vector<Open> open_{1};  // the first is no object
  std::vector<Bitwise> bitwise_;
};

}  // namespace paxos::detail
