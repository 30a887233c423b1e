#include "paxos/typed/state/layout.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace paxos::detail {
namespace {

struct StateTypePair {
  ShapeId own = 0;
  ShapeId agreed = 0;
  auto operator<=>(const StateTypePair&) const = default;
};

bool IsExport(const TypeShape& type) {
  return type.kind == ShapeKind::kPointer && type.form.starts_with(kExportForm);
}

std::optional<ShapeId> FindExport(const ProgramShapes& shapes, const std::string& form) {
  for (const TypeShape& type : shapes.types)
    if (IsExport(type) && type.form == form) return type.parts[0];
  return std::nullopt;
}

// The classes that both programs export under one key.
std::vector<StateTypePair> PairExports(const ProgramShapes& own, const ProgramShapes& agreed) {
  std::vector<StateTypePair> pairs;
  for (const TypeShape& type : own.types) {
    if (!IsExport(type)) continue;
    if (const auto other = FindExport(agreed, type.form)) pairs.push_back({type.parts[0], *other});
  }
  return pairs;
}

bool EndsUnseen(const ProgramShapes& shapes, const std::vector<ShapeId>& fields) {
  return !fields.empty() && shapes.types[fields.back()].kind == ShapeKind::kUnseen;
}

// The types that stand at the same places of the two states.
std::set<StateTypePair> PairStateTypes(const ProgramShapes& own, const ProgramShapes& agreed) {
  if (!own.state || !agreed.state) return {};
  std::vector<StateTypePair> pending = PairExports(own, agreed);
  pending.push_back({*own.state, *agreed.state});
  const auto pair_up = [&](std::vector<ShapeId> ours, const std::vector<ShapeId>& theirs) {
    std::erase_if(ours, [&](ShapeId id) {
      return own.types[id].kind == ShapeKind::kSince && own.types[id].number > agreed.level;
    });
    for (std::size_t i = 0; i < std::min(ours.size(), theirs.size()); ++i)
      pending.push_back({ours[i], theirs[i]});
  };
  std::set<StateTypePair> pairs;
  while (!pending.empty()) {
    const StateTypePair pair = pending.back();
    pending.pop_back();
    const TypeShape& ours = own.types[pair.own];
    const TypeShape& theirs = agreed.types[pair.agreed];
    if (ours.kind != theirs.kind || !pairs.insert(pair).second) continue;
    pair_up(ours.parts, theirs.parts);
    for (std::size_t i = 0; i < std::min(ours.versions.size(), theirs.versions.size()); ++i)
      pair_up(ours.versions[i], theirs.versions[i]);
  }
  return pairs;
}

bool IsWrittenAbout(const TypeShape& type) {
  const bool is_compound = type.kind != ShapeKind::kLeaf && type.kind <= ShapeKind::kPointer;
  return is_compound && !type.form.starts_with(kPlainForm);
}

Status RefuseTypes(const std::string& change) {
  return {ErrorCode::kForeign,
          "this program would misread the cluster's data: " + change +
              ". Boost writes a header before the first value of each type, so keep one type for "
              "each former type. The former version can still run"};
}

Status CheckOneToOne(const ProgramShapes& own, const ProgramShapes& agreed) {
  std::map<ShapeId, ShapeId> agreed_of;
  std::map<ShapeId, ShapeId> own_of;
  for (const auto [ours, theirs] : PairStateTypes(own, agreed)) {
    if (!IsWrittenAbout(own.types[ours])) continue;
    if (const auto [first, is_new] = agreed_of.emplace(ours, theirs); !is_new) {
      return RefuseTypes("the state has the two types " + NameOfShape(agreed, first->second) +
                         " and " + NameOfShape(agreed, theirs) + " in the cluster, and only " +
                         NameOfShape(own, ours) + " in this program");
    }
    if (const auto [first, is_new] = own_of.emplace(theirs, ours); !is_new) {
      return RefuseTypes("the state has the one type " + NameOfShape(agreed, theirs) +
                         " in the cluster, and both " + NameOfShape(own, first->second) + " and " +
                         NameOfShape(own, ours) + " in this program");
    }
  }
  return Status::Ok();
}

}  // namespace

void ConversionWatch::Load(const std::type_info& type, const void* object,
                           const std::function<void()>& load) {
  const auto former = layout_.classes.find(type);
  if (former == layout_.classes.end()) return load();
  const auto memory = [&] {
    std::string bytes;
    for (const auto& [offset, size] : former->second.new_members)
      bytes.append(static_cast<const char*>(object) + offset, size);
    return bytes;
  };
  const std::string before = memory();
  load();
  if (memory() != before) found_.insert(type);
}

Status CheckReadsState(const OwnShapes& own, const ProgramShapes& agreed) {
  ProgramShapes ours{.level = own.shapes.level, .types = own.shapes.types};
  ProgramShapes theirs{.level = agreed.level, .types = agreed.types};
  for (const StateTypePair pair : PairExports(own.shapes, agreed)) {
    ours.state = pair.own;
    theirs.state = pair.agreed;
    if (Status reads = CheckReads(ours, theirs); !reads.ok()) return reads;
  }
  return CheckOneToOne(own.shapes, agreed);
}

StateLayout LayoutFor(const OwnShapes& own, const ProgramShapes& agreed) {
  StateLayout layout{.level = agreed.level};
  for (const StateTypePair pair : PairStateTypes(own.shapes, agreed)) {
    const TypeShape& ours = own.shapes.types[pair.own];
    const TypeShape& theirs = agreed.types[pair.agreed];
    if (ours.kind == ShapeKind::kVariant && ours.parts.size() > theirs.parts.size())
      layout.alternative_counts[*own.types[pair.own]] = theirs.parts.size();
    if (ours.versions.size() <= theirs.versions.size()) continue;
    FormerClass& former = layout.classes[*own.types[pair.own]];
    former.version = static_cast<unsigned>(theirs.versions.size() - 1);
    if (!EndsUnseen(agreed, theirs.versions.back()))
      former.field_count = theirs.versions.back().size();
  }
  for (const TypeShape& type : own.shapes.types) {
    if (IsExport(type) && !FindExport(agreed, type.form))
      layout.new_exports.insert(*own.types[type.parts[0]]);
  }
  return layout;
}

bool HasOnlyFirstVersions(const ProgramShapes& shapes) {
  return std::ranges::all_of(PairStateTypes(shapes, shapes), [&](StateTypePair pair) {
    const TypeShape& type = shapes.types[pair.own];
    const bool is_opaque = type.kind == ShapeKind::kOpaque && type.form.empty();
    return type.versions.size() <= 1 && type.kind != ShapeKind::kUnseen && !is_opaque;
  });
}

}  // namespace paxos::detail
