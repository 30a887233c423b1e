#include "paxos/typed/shapes/builder.h"

#include <utility>

namespace paxos::detail {

std::string UnqualifiedName(std::string_view demangled) {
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

ShapeId ShapeBuilder::Add(const std::type_info& type, ShapeUse use,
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

ShapeId ShapeBuilder::AddUnseen() {
  return Add(typeid(void), ShapeUse::kState, [] { return TypeShape{.kind = ShapeKind::kUnseen}; });
}

}  // namespace paxos::detail
