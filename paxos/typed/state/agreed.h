// Saves a state so that the program of the agreed shapes can load it [U3]: at that program's level,
// and in its class versions. An operator can then go back until the log agrees on the new shapes.
//
// Such a snapshot drops the new fields. Servers that were upgraded or restarted at different times
// have different values in them, so all servers drop them once more at the agreement.
//
// A `serialize` may change the state when it is given an older version. So it gets only a copy, and
// what it has written is loaded again and compared before it counts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "paxos/typed/state/layout.h"
#include "paxos/typed/state/shapes.h"
#include "paxos/typed/state_archive.h"

namespace paxos::detail {

template <class State, std::uint32_t kLevel>
class AgreedState {
 public:
  using Restored = std::unique_ptr<State>;

  // In addition to CheckAgreedShapes, which `agreed` has passed.
  static Status Check(const OwnShapes& own, std::string_view agreed) {
    static const std::string& mistake = *new std::string(Inspect(nullptr));  // outlives globals
    if (!mistake.empty()) return {ErrorCode::kForeign, mistake};
    if (agreed.empty() || agreed == own.encoded) return Status::Ok();
    return CheckReadsState(own, *DecodeShapes(agreed));
  }

  // `agreed` is null in a log without shapes.
  void Use(const OwnShapes& own, const ProgramShapes* agreed) {
    layout_.reset();
    if (agreed == nullptr) return;
    layout_ = LayoutFor(own, *agreed);
    if (!layout_->classes.empty()) Inspect(&*layout_);
  }

  Result<Restored> Load(StateSource& snapshot) {
    StateSource head = snapshot;
    const Result<StateHeading> heading = CheckWriter(head, {.level = kLevel});
    Result<Restored> state = LoadState<State>(kLevel, snapshot);
    if (state) log_level_ = heading->level;  // so it is saved as the original would be [C4]
    return state;
  }

  Status Save(const OwnShapes& own, const State& state, StateOutput::Terms terms,
              const FrozenState::Sink& sink) const {
    terms.program_level = kLevel;
    if (!layout_) {
      // Nothing says which class versions the former program has.
      const std::uint32_t level = log_level_.value_or(terms.purpose.machine_level);
      const bool is_safe = level < kLevel && HasOnlyFirstVersions(own.shapes);
      return SaveState(state, is_safe ? level : kLevel, terms, sink);
    }
    terms.layout = &*layout_;
    if (layout_->classes.empty()) return SaveState(state, level(), terms, sink);
    StateLayout added = AddedFieldsOnly();
    const Result<Former> former = ToFormerVersions(state, terms, added);
    return former ? sink(former->bytes) : former.error();
  }

  // Before new shapes take effect. Null: the state has nothing that a snapshot would drop.
  [[nodiscard]] Restored WithoutNewFields(const State& state) const {
    if (StateLayout added = AddedFieldsOnly(); !added.classes.empty()) {
      Result<Former> former = ToFormerVersions(state, {.layout = &added}, added);
      if (former) return std::move(former->state);
    }
    if (level() >= kLevel) return nullptr;
    const Result<StateNotes> notes = WriteState(state, level(), {}, Discard);
    if (!notes || !notes->has_dropped_field) return nullptr;
    Result<Restored> copy = CopyState(state, level(), LoadPurpose::kRestore);
    return copy ? *std::move(copy) : nullptr;
  }

  // Before each command. In a log without shapes, the level decides which fields a snapshot has, so
  // its rise is like an agreement.
  [[nodiscard]] Restored OnLogLevel(const State& state, std::uint32_t level) {
    const bool rises = !layout_ && log_level_ && *log_level_ < level;
    Restored settled = rises ? WithoutNewFields(state) : nullptr;
    log_level_ = level;
    return settled;
  }

 private:
  struct Former {
    std::string bytes;
    Restored state;  // as it comes back from the bytes
  };

  // Returns the finder's mistake.
  static std::string Inspect(StateLayout* layout) {
    ShapeBuilder builder;
    builder.shapes().level = kLevel;
    StateShapeFinder finder(builder, layout);
    finder.AddState<State>();
    return finder.mistake();
  }

  [[nodiscard]] std::uint32_t level() const {
    return std::min(kLevel, layout_ ? layout_->level : log_level_.value_or(kLevel));
  }

  // Saving in this layout drops only what may be dropped.
  [[nodiscard]] StateLayout AddedFieldsOnly() const {
    StateLayout added;
    if (layout_) added.classes = layout_->classes;
    std::erase_if(added.classes, [](const auto& each) {
      return each.second.change != FormerClass::Change::kAddsFields;
    });
    return added;
  }

  // It does not depend on the order of the values, which an unordered container does not keep.
  Result<std::size_t> DigestOf(const State& state, const StateLayout& layout) const {
    std::size_t digest = 0;
    const auto add = [&digest](std::string_view value) {
      digest += value.empty() ? 0 : std::hash<std::string_view>()(value);
      return Status::Ok();
    };
    const auto notes = WriteState(state, level(), {.layout = &layout, .is_for_digest = true}, add);
    if (!notes) return notes.error();
    return digest;
  }

  // It takes the classes out of `added` that turn out to be converted.
  Result<Former> ToFormerVersions(const State& state, const StateOutput::Terms& terms,
                                  StateLayout& added) const {
    for (;;) {
      ConversionWatch watch(added);
      Result<Former> former = SaveAndLoad(state, terms, added, watch);
      if (watch.found().empty()) return former;
      for (const std::type_index& type : watch.found()) added.classes.erase(type);
    }
  }

  Result<Former> SaveAndLoad(const State& state, const StateOutput::Terms& terms,
                             const StateLayout& added, ConversionWatch& watch) const {
    Result<Restored> copy = CopyState(state, level(), LoadPurpose::kRestore);
    if (!copy) return copy.error();
    const Result<std::size_t> expected = DigestOf(**copy, added);
    Result<std::string> bytes = ReadAll(
        [&](const FrozenState::Sink& sink) { return SaveState(**copy, level(), terms, sink); });
    if (!bytes) return bytes.error();
    copy->reset();
    StateSource source(*bytes);
    Result<Restored> loaded = LoadState<State>(kLevel, source, LoadPurpose::kRestore, &watch);
    const Result<std::size_t> found = loaded ? DigestOf(**loaded, added) : loaded.error();
    if (expected && found && *expected == *found)
      return Former{*std::move(bytes), *std::move(loaded)};
    std::string names;
    for (const auto& [type, former] : terms.layout->classes)
      names += (names.empty() ? "" : " and ") + boost::core::demangle(type.name());
    const StateRefused refused =
        NotAgreed(terms.purpose, "it would not come back from the former class version of " +
                                     names + ", which serialize converts");
    return Status(ErrorCode::kInternal, refused.what()).WithReason(refused.reason);
  }

  std::optional<StateLayout> layout_;       // none: the log has no shapes
  std::optional<std::uint32_t> log_level_;  // at the last command since the state was restored
};

}  // namespace paxos::detail
