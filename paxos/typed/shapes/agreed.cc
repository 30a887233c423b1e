#include "paxos/typed/shapes/agreed.h"

#include "paxos/check.h"

namespace paxos::detail {

Status CheckAgreedShapes(const OwnShapes& own, std::string_view agreed) {
  if (own.encoded.size() > kShapesBytesMax)
    return {ErrorCode::kForeign, "the shapes of this program's types take more than 1 MiB"};
  if (agreed.empty() || agreed == own.encoded) return Status::Ok();
  const Result<ProgramShapes> shapes = DecodeShapes(agreed);
  if (!shapes) return {ErrorCode::kForeign, shapes.error().message()};
  return CheckReads(own.shapes, *shapes);
}

void AgreedShapes::Use(const OwnShapes& own, std::string_view agreed) {
  *this = {};
  if (agreed.empty()) return;
  Result<ProgramShapes> shapes = DecodeShapes(agreed);
  PAXOS_CHECK("U3", shapes.has_value(), shapes.error().message());
  shapes_ = std::make_shared<const ProgramShapes>(*std::move(shapes));
  if (agreed != own.encoded) newer_ = &own;
}

bool AgreedShapes::Admit(std::size_t kind, std::uint32_t level) const {
  if (shapes_ == nullptr) return true;
  return Have(&ProgramShapes::calls, kind) && shapes_->calls[kind].level <= level;
}

bool AgreedShapes::Have(KindList list, std::size_t kind) const {
  const std::vector<KindShape>& kinds = (*shapes_).*list;
  return kind < kinds.size() && !kinds[kind].is_retired;
}

std::optional<ShapeCursor> AgreedShapes::CursorFor(KindList list,
                                                   const std::type_info& type) const {
  for (std::size_t kind = 0; HoldBack() && kind < (newer_->shapes.*list).size(); ++kind) {
    if (Have(list, kind) && *newer_->types[(newer_->shapes.*list)[kind].reply] == type)
      return CursorAt(list, kind, &KindShape::reply);
  }
  return std::nullopt;
}

}  // namespace paxos::detail
