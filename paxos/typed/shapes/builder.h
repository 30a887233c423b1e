// Collects the shapes of a program's C++ types, each once.
#pragma once

#include <boost/core/demangle.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <vector>

#include "paxos/typed/shapes/model.h"

namespace paxos::detail {

// "Put<Key>" for "shop::(anonymous namespace)::Put<shop::Key>". Empty for a type without a name,
// which compilers spell in different ways.
inline std::string UnqualifiedName(std::string_view demangled) {
  std::string name;
  std::vector<std::size_t> begins = {0};  // of the current name, inside each open bracket
  for (std::size_t at = 0; at < demangled.size(); ++at) {
    const std::string_view rest = demangled.substr(at);
    if (rest.starts_with("::")) {
      name.resize(begins.back());
      ++at;
    } else if (rest.starts_with("[abi:") && rest.find(']') != std::string_view::npos) {
      at += rest.find(']');
    } else if (rest.front() != ' ') {
      name += rest.front();
      if (rest.front() == '<' || rest.front() == '(') begins.push_back(name.size());
      if (rest.front() == ',') begins.back() = name.size();
      if ((rest.front() == '>' || rest.front() == ')') && begins.size() > 1) begins.pop_back();
    }
  }
  return name.find_first_of("${.'") == std::string::npos ? name : "";
}

template <class T>
std::string UnqualifiedNameOf() {
  return UnqualifiedName(boost::core::demangle(typeid(T).name()));
}

// One C++ type has a shape for each use, since each has an archive of its own.
enum class ShapeUse : std::uint8_t { kRequest, kReply, kState };

class ShapeBuilder {
 public:
  // Calls `describe` if the type is new. That may add further types, and also this one again.
  ShapeId Add(const std::type_info& type, ShapeUse use,
              const std::function<TypeShape()>& describe) {
    ShapeId id = 0;
    for (; id < types_.size(); ++id)
      if (uses_[id] == use && *types_[id] == type) return id;
    types_.push_back(&type);
    uses_.push_back(use);
    shapes_.types.emplace_back();
    TypeShape described = describe();
    shapes_.types[id] = std::move(described);
    return id;
  }
  // A shape that stands for no C++ type.
  ShapeId Append(TypeShape shape) {
    types_.push_back(&typeid(TypeShape));
    uses_.push_back(ShapeUse::kState);
    shapes_.types.push_back(std::move(shape));
    return static_cast<ShapeId>(types_.size() - 1);
  }
  // The field that ends a class whose `serialize` threw.
  ShapeId AddUnseen() {
    return Add(typeid(void), ShapeUse::kState,
               [] { return TypeShape{.kind = ShapeKind::kUnseen}; });
  }

  [[nodiscard]] ProgramShapes& shapes() { return shapes_; }
  // The C++ type of each shape.
  [[nodiscard]] const std::vector<const std::type_info*>& types() const { return types_; }

 private:
  ProgramShapes shapes_;
  std::vector<const std::type_info*> types_;
  std::vector<ShapeUse> uses_;
};

}  // namespace paxos::detail
