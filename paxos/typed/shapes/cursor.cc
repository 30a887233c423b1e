#include "paxos/typed/shapes/cursor.h"

#include <algorithm>
#include <limits>

namespace paxos::detail {

ShapeCursor::ShapeCursor(const OwnShapes& own, const ProgramShapes& other, KindList list,
                         std::size_t kind, ShapeId KindShape::*part)
    : own_(own),
      other_(other),
      root_(PlaceOf((own.shapes.*list).at(kind).*part, (other.*list).at(kind).*part)) {}

ShapeCursor::Place ShapeCursor::PlaceOf(ShapeId own, ShapeId other) const {
  const Place place{&own_.shapes.types[own], &other_.types[other]};
  return place.own->kind == place.other->kind ? place : Place{};
}

void ShapeCursor::Enter(const std::type_info& type) {
  const Place place = places_.empty() ? root_ : NextIn(places_.back(), type);
  places_.push_back(place);
}

ShapeCursor::Place ShapeCursor::NextIn(Place& whole, const std::type_info& type) const {
  if (whole.own == nullptr) return {};
  const ShapeKind kind = whole.own->kind;
  const bool is_class = kind == ShapeKind::kClass;
  const auto& own = is_class ? whole.own->versions[whole.version] : whole.own->parts;
  const auto& other = is_class ? whole.other->versions[whole.version] : whole.other->parts;
  const std::size_t at = is_class || kind == ShapeKind::kTuple ? whole.next++ : whole.next;
  if (at < own.size() && at < other.size() && (!is_class || *own_.types[own[at]] == type))
    return PlaceOf(own[at], other[at]);
  whole = {};
  return {};
}

unsigned ShapeCursor::NewestVersion() const {
  const Place& place = places_.back();
  if (place.own == nullptr || place.own->versions.size() <= place.other->versions.size())
    return std::numeric_limits<unsigned>::max();
  return static_cast<unsigned>(place.other->versions.size() - 1);
}

void ShapeCursor::ChooseVersion(unsigned version) {
  Place& place = places_.back();
  if (place.own == nullptr || place.own->kind != ShapeKind::kClass) return;
  place.version = std::min(
      {std::size_t{version}, place.own->versions.size() - 1, place.other->versions.size() - 1});
}

bool ShapeCursor::ChooseAlternative(std::size_t index) {
  Place& place = places_.back();
  place.next = index;
  return place.own == nullptr || index < place.other->parts.size();
}

}  // namespace paxos::detail
