// The shapes that are in force for one machine [U3]: what it may take, and how it must reply, so
// that it does what each other member's program does.
//
// Every answer depends only on the agreed shapes and on the call, and not on what else this program
// has, since later versions replay the call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <typeinfo>

#include "paxos/typed/shapes/cursor.h"

namespace paxos::detail {

// As SessionStateMachine::CheckShapes.
Status CheckAgreedShapes(const OwnShapes& own, std::string_view agreed);

class AgreedShapes {
 public:
  // `agreed` has passed CheckAgreedShapes. `own` must outlive this object.
  void Use(const OwnShapes& own, std::string_view agreed);

  // Null in a log that has no shapes yet.
  [[nodiscard]] const ProgramShapes* shapes() const { return shapes_.get(); }
  // False: this program has nothing beyond the agreed shapes, so nothing need be checked.
  [[nodiscard]] bool HoldBack() const { return newer_ != nullptr; }

  [[nodiscard]] bool Admit(std::size_t kind, std::uint32_t level) const;

  // Each gives none if nothing is held back there.
  [[nodiscard]] std::optional<ShapeCursor> CursorAt(KindList list, std::size_t kind,
                                                    ShapeId KindShape::*part) const {
    if (!HoldBack() || !Have(list, kind)) return std::nullopt;
    return ShapeCursor(*newer_, *shapes_, list, kind, part);
  }
  // For a late reply or an event, whose kind is not at hand: the first kind with that type.
  [[nodiscard]] std::optional<ShapeCursor> CursorFor(KindList list,
                                                     const std::type_info& type) const;

 private:
  [[nodiscard]] bool Have(KindList list, std::size_t kind) const;

  std::shared_ptr<const ProgramShapes> shapes_;
  const OwnShapes* newer_ = nullptr;
};

}  // namespace paxos::detail
