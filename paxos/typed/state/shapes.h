// Finds the shape of a typed machine's state [U3]. It runs the `serialize` of each class on a
// default-constructed object, once for each class version, with an archive that takes note of the
// fields (fields.h). The types of the standard library need no object (types.h).
//
// Where going on could crash the program or depend on a default value, the rest of a class is
// *unseen*, and no change there is refused.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "paxos/typed/shapes/builder.h"
#include "paxos/typed/state/classes.h"
#include "paxos/typed/state/fields.h"
#include "paxos/typed/state/layout.h"

namespace paxos::detail {

class StateShapeFinder {
 public:
  // It also finds the `change` of each class in `layout`, which may be null.
  StateShapeFinder(ShapeBuilder& builder, StateLayout* layout)
      : builder_(builder), layout_(layout) {}

  template <class State>
  ShapeId AddState() {
    const auto state = std::make_unique<State>();
    return Add(Describe<State>(), {state.get(), Origin::kOfEmptyState});
  }

  // Empty unless the state has a field that no level of this program would save.
  [[nodiscard]] const std::string& mistake() const { return mistake_; }

 private:
  using Origin = SavedFields::Object;
  struct Object {
    void* address = nullptr;  // null: there is none yet
    Origin origin = Origin::kMadeUp;
  };
  struct Field {
    NotedField noted;  // its address is null unless it is a member
    ShapeId shape = 0;
    bool operator==(const Field& other) const {
      return noted.address == other.noted.address && *noted.type == *other.noted.type;
    }
  };
  struct Fields {
    std::vector<Field> seen{};
    bool is_whole = true;
    bool operator==(const Fields&) const = default;
  };

  // NOLINTBEGIN(misc-no-recursion): the builder describes each type once
  ShapeId Add(const StateType& type, Object object) {
    // First, since only a derived class has an object of an abstract base.
    if (type.takes != nullptr) AddExports(type);
    return builder_.Add(*type.type, ShapeUse::kState, [&] {
      TypeShape shape = type.shape;
      for (const DescribeType part : type.parts) shape.parts.push_back(Add(part(), Object()));
      if (shape.kind == ShapeKind::kClass) FindVersions(type, object, shape);
      return shape;
    });
  }

  void AddExports(const StateType& pointer) {
    std::map<std::string, DescribeType> by_key;
    for (const auto& [type, known] : StateClasses()) {
      const char* const key = known.exported == nullptr ? nullptr : known.exported->get_key();
      if (key != nullptr && pointer.takes(known.throw_pointer)) by_key[key] = known.describe;
    }
    for (const auto& [key, describe] : by_key) {
      if (!exports_.insert(key).second) continue;
      const ShapeId exported = Add(describe(), Object());
      builder_.Append(
          {.kind = ShapeKind::kPointer, .form = kExportForm + key, .parts = {exported}});
    }
  }

  void FindVersions(const StateType& type, Object object, TypeShape& shape) {
    const StateClass* const known = Find(*type.type);
    std::shared_ptr<void> made;
    try {
      if (object.address == nullptr && known != nullptr && known->make != nullptr)
        object.address = (made = known->make()).get();
    } catch (...) {  // then it stays unseen
    }
    if (known == nullptr || object.address == nullptr) {
      std::ranges::fill(shape.versions, std::vector{builder_.AddUnseen()});
      return;
    }

    const auto newest_version = static_cast<unsigned>(shape.versions.size() - 1);
    const Fields newest = FindSaved(*known, object, newest_version, nullptr);
    shape.versions.back() = ShapesOf(newest);
    Fields next = newest;
    for (unsigned version = newest_version; version-- > 0;) {
      const Fields saved = FindSaved(*known, object, version, &newest);
      // Code that only saves need not look at the version.
      const Fields read = saved == next ? FindLoaded(*known, object, version, saved) : saved;
      shape.versions[version] = ShapesOf(read);
      FormerClass* const former = FormerOf(*type.type, version);
      if (former != nullptr && saved.is_whole && saved.seen == read.seen &&
          former->field_count == CountInForce(saved)) {
        former->change = OnlyAddsFields(*known, object, version, {saved, newest})
                             ? FormerClass::Change::kAddsFields
                             : FormerClass::Change::kConverts;
        if (former->change == FormerClass::Change::kAddsFields)
          NoteNewMembers(object, {saved, newest}, *former);
      }
      next = saved;
    }
  }

  // `newest` is null for the newest version itself.
  Fields FindSaved(const StateClass& known, Object object, unsigned version, const Fields* newest) {
    Fields fields;
    bool follows_local_number = false;
    SavedFields archive(object.origin, [&](const NotedField& noted) {
      if (noted.since > builder_.shapes().level) return NoteMistake(known, noted.since);
      const bool is_member = Tracking::Extent(object.address, known.bytes).Contains(noted.address);
      // After a count come the elements that the constructor happens to have made.
      if ((!is_member && follows_local_number) ||
          *noted.type == typeid(boost::serialization::collection_size_type))
        throw RestIsUnseen();
      const StateType type = noted.describe();
      // What is no member may be a constant, or belong to the running program.
      const Object own = is_member ? Object{noted.address, object.origin} : Object();
      Field& field = fields.seen.emplace_back(Field{noted, AddField(type, noted, own)});
      // Which fields follow a flag must not depend on the flag's default value.
      if (is_member && *noted.type == typeid(bool)) *static_cast<bool*>(noted.address) = false;
      if (is_member) return;
      field.noted.address = nullptr;
      follows_local_number = type.shape.kind == ShapeKind::kLeaf && type.shape.form != "string";
      // A variable that only an older version reads has no value, and is about to be converted.
      if (newest != nullptr && !BeginsWith(newest->seen, fields.seen)) throw RestIsUnseen();
    });
    try {
      known.save(archive, object.address, version);
    } catch (...) {
      fields.is_whole = false;
    }
    return fields;
  }

  ShapeId AddField(const StateType& type, const NotedField& noted, Object object) {
    const ShapeId shape = Add(type, object);
    if (noted.since == 0) return shape;
    const auto [place, is_new] = since_.try_emplace({noted.since, shape});
    if (is_new) {
      place->second =
          builder_.Append({.kind = ShapeKind::kSince, .number = noted.since, .parts = {shape}});
    }
    return place->second;
  }

  // Gives each of the fields another value.
  void VaryFields(const Fields& fields) {
    for (const Field& field : fields.seen) {
      if (field.noted.address == nullptr) continue;
      const StateType type = field.noted.describe();
      type.vary(field.noted.address);
      if (const StateClass* const known = Find(*type.type)) {
        const auto version = static_cast<unsigned>(type.shape.versions.size() - 1);
        VaryFields(FindSaved(*known, {field.noted.address}, version, nullptr));
      }
    }
  }
  // NOLINTEND(misc-no-recursion)

  // As far as they are among `saved`. It stops at the last of these, since what a program does
  // after it has loaded its fields may rely on their values.
  static Fields FindLoaded(const StateClass& known, Object object, unsigned version,
                           const Fields& saved) {
    if (known.load == nullptr || saved.seen.empty()) return {.is_whole = false};
    Fields fields;
    LoadedFields archive(LoadedFields::Object::kMadeUp, [&](const NotedField& noted) {
      const auto field = std::ranges::find(saved.seen, Field{noted});
      if (field == saved.seen.end()) throw RestIsUnseen();
      fields.seen.push_back(*field);
      if (*field == saved.seen.back()) throw RestIsUnseen();
    });
    try {
      known.load(archive, object.address, version);
    } catch (...) {
      fields.is_whole = false;
    }
    return fields;
  }

  // Boost never saves an older version, so a `serialize` may convert one without asking whether it
  // loads. That shows once the older fields have values other than their defaults.
  struct TwoVersions {
    const Fields& former;
    const Fields& newest;
  };
  bool OnlyAddsFields(const StateClass& known, Object object, unsigned version,
                      const TwoVersions& fields) {
    const auto& newest = fields.newest.seen;
    const auto is_kept = [&](const Field& field) { return std::ranges::count(newest, field) > 0; };
    const auto is_member = [](const Field& field) { return field.noted.address != nullptr; };
    if (!std::ranges::all_of(fields.former.seen, is_kept) ||
        !std::ranges::all_of(newest, is_member))
      return false;
    const auto memory = [&] {
      std::string bytes;
      for (const Field& field : newest)
        bytes.append(static_cast<const char*>(field.noted.address), field.noted.bytes);
      return bytes;
    };
    try {
      VaryFields(fields.former);
      const std::string before = memory();
      SavedFields archive(object.origin, [](const NotedField& /*noted*/) {});
      known.save(archive, object.address, version);
      return memory() == before;
    } catch (...) {
      return false;
    }
  }

  static void NoteNewMembers(Object object, const TwoVersions& fields, FormerClass& former) {
    for (const Field& field : fields.newest.seen) {
      if (std::ranges::count(fields.former.seen, field) > 0) continue;
      former.new_members.emplace_back(
          static_cast<char*>(field.noted.address) - static_cast<char*>(object.address),
          field.noted.bytes);
    }
  }

  static const StateClass* Find(const std::type_info& type) {
    const auto known = StateClasses().find(type);
    return known == StateClasses().end() || known->second.save == nullptr ? nullptr
                                                                          : &known->second;
  }
  static bool BeginsWith(const std::vector<Field>& all, const std::vector<Field>& first) {
    return std::ranges::mismatch(first, all).in1 == first.end();
  }
  [[nodiscard]] FormerClass* FormerOf(const std::type_info& type, unsigned version) const {
    if (layout_ == nullptr) return nullptr;
    const auto former = layout_->classes.find(type);
    const bool is_it = former != layout_->classes.end() && former->second.version == version;
    return is_it ? &former->second : nullptr;
  }
  [[nodiscard]] std::size_t CountInForce(const Fields& fields) const {
    const auto is_in_force = [&](const Field& each) { return each.noted.since <= layout_->level; };
    return static_cast<std::size_t>(std::ranges::count_if(fields.seen, is_in_force));
  }
  std::vector<ShapeId> ShapesOf(const Fields& fields) {
    std::vector<ShapeId> shapes;
    for (const Field& field : fields.seen) shapes.push_back(field.shape);
    if (!fields.is_whole) shapes.push_back(builder_.AddUnseen());
    return shapes;
  }
  void NoteMistake(const StateClass& known, std::uint32_t level) {
    mistake_ = known.describe().shape.name + " " + WhyFieldIsNeverSaved(level);
  }

  ShapeBuilder& builder_;
  StateLayout* const layout_;
  std::set<std::string> exports_;
  std::map<std::pair<std::uint32_t, ShapeId>, ShapeId> since_;
  std::string mistake_;
};

// For a machine in memory. It adds types as ShapeUse::kState, and sets `builder.shapes().state`.
template <class Logic>
void AddStateShape(ShapeBuilder& builder) {
  const ShapeId state = StateShapeFinder(builder, nullptr).AddState<Logic>();
  builder.shapes().state = state;
}

}  // namespace paxos::detail
