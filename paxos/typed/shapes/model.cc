#include "paxos/typed/shapes/model.h"

#include <algorithm>
#include <array>

namespace paxos::detail {
namespace {

constexpr char kShapesFormat = 1;
constexpr std::size_t kShapeNameBytesMax = 200;

bool HasPartsOfItsKind(const TypeShape& type) {
  if (type.versions.empty() == (type.kind == ShapeKind::kClass)) return false;
  switch (type.kind) {
    case ShapeKind::kContainer:
    case ShapeKind::kArray:
    case ShapeKind::kPointer:
    case ShapeKind::kSince:
      return type.parts.size() == 1;
    case ShapeKind::kTuple:
    case ShapeKind::kVariant:
      return true;
    default:
      return type.parts.empty();
  }
}

bool AreWellFormed(const ProgramShapes& shapes) {
  const auto is_id = [&](ShapeId id) { return id < shapes.types.size(); };
  const auto are_ids = [&](const auto& ids) { return std::ranges::all_of(ids, is_id); };
  const auto is_type = [&](const TypeShape& type) {
    return HasPartsOfItsKind(type) && are_ids(type.parts) &&
           std::ranges::all_of(type.versions, are_ids);
  };
  const auto is_kind = [&](const KindShape& kind) {
    return is_id(kind.request) && is_id(kind.reply);
  };
  return shapes.level >= 1 && std::ranges::all_of(shapes.types, is_type) &&
         std::ranges::all_of(shapes.calls, is_kind) &&
         std::ranges::all_of(shapes.questions, is_kind) &&
         std::ranges::all_of(shapes.events, is_kind) && (!shapes.state || is_id(*shapes.state));
}

// Each step adds a byte, so it also ends in a graph that a stranger has made.
void AppendShapeName(const ProgramShapes& shapes, ShapeId id, std::string& out) {
  const TypeShape& type = shapes.types[id];
  const std::string& word = type.name.empty() ? type.form : type.name;
  out += word.empty() ? Name(type.kind) : word.substr(0, kShapeNameBytesMax);
  if (type.parts.empty() || !type.name.empty()) return;
  char separator = '<';
  for (const ShapeId part : type.parts) {
    if (out.size() >= kShapeNameBytesMax) return;
    out += std::exchange(separator, ',');
    AppendShapeName(shapes, part, out);
  }
  if (type.number != 0) out += "," + std::to_string(type.number);
  out += '>';
}

}  // namespace

const char* Name(ShapeKind kind) {
  static constexpr std::array kNames = {"leaf",  "container", "array",  "tuple", "variant",
                                        "class", "pointer",   "opaque", "Since", "unseen"};
  return kNames.at(static_cast<std::size_t>(kind));
}

std::string EncodeShapes(const ProgramShapes& shapes) { return kShapesFormat + Encode(shapes); }

Result<ProgramShapes> DecodeShapes(std::string_view bytes) {
  if (bytes.empty() || bytes.size() > kShapesBytesMax)
    return Status(ErrorCode::kDamaged, "the shapes of the program are empty, or over 1 MiB");
  if (bytes.front() != kShapesFormat) {
    return Status(ErrorCode::kForeign,
                  "the shapes of the program are in the format of a newer release of Quorate");
  }
  Result<ProgramShapes> shapes = Decode<ProgramShapes>(bytes.substr(1));
  if (!shapes) return shapes.error().Annotate("the shapes of the program");
  if (AreWellFormed(*shapes)) return shapes;
  return Status(ErrorCode::kDamaged, "the shapes of the program name a type that they lack");
}

std::string NameOfShape(const ProgramShapes& shapes, ShapeId id) {
  std::string name;
  AppendShapeName(shapes, id, name);
  return name;
}

}  // namespace paxos::detail
