// Finds the shape of a typed machine's state [U3].
#pragma once

#include "paxos/typed/shapes/builder.h"

namespace paxos::detail {

// For a machine in memory. It adds types as ShapeUse::kState, and sets `builder.shapes().state`.
// A field that is Since<N> (since.h) is a ShapeKind::kSince.
template <class Logic>
void AddStateShape(ShapeBuilder& builder) {
  builder.shapes().state = builder.Add(typeid(Logic), ShapeUse::kState, [] {
    return TypeShape{.kind = ShapeKind::kOpaque, .name = UnqualifiedNameOf<Logic>()};
  });
}

}  // namespace paxos::detail
