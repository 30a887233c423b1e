// Collects the shapes of a program's C++ types, each once.
#pragma once

#include <boost/core/demangle.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "paxos/typed/shapes/model.h"

namespace paxos::detail {

// "Put<Key>" for "shop::(anonymous namespace)::Put<shop::Key>". Empty for a type without a name,
// which compilers spell in different ways.
std::string UnqualifiedName(std::string_view demangled);

template <class T>
std::string UnqualifiedNameOf() {
  return UnqualifiedName(boost::core::demangle(typeid(T).name()));
}

// One C++ type has a shape for each use, since each has an archive of its own.
enum class ShapeUse : std::uint8_t { kRequest, kReply, kState };

class ShapeBuilder {
 public:
  // Calls `describe` if the type is new. That may add further types, and also this one again.
  ShapeId Add(const std::type_info& type, ShapeUse use, const std::function<TypeShape()>& describe);
  // The field that ends a class whose `serialize` threw.
  ShapeId AddUnseen();

  [[nodiscard]] ProgramShapes& shapes() { return shapes_; }
  // The C++ type of each shape.
  [[nodiscard]] const std::vector<const std::type_info*>& types() const { return types_; }

 private:
  ProgramShapes shapes_;
  std::vector<const std::type_info*> types_;
  std::vector<ShapeUse> uses_;
};

}  // namespace paxos::detail
