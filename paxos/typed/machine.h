// Makes a ServiceMachine of a class that takes and returns structs. docs/embed/guide.md explains
// it, and quorate/typed.h calls it.
//
//   struct Counter {
//     using Call = int;                      // or a std::variant, with an Apply for each type
//     using Question = std::monostate;       // the same; it may be left out
//     long Apply(int amount) { return sum += amount; }
//     long Answer(std::monostate) const { return sum; }
//     template <class Archive> void serialize(Archive& ar, unsigned) { ar & sum; }
//     long sum = 0;
//   };
//   Service::Start(options, std::make_unique<paxos::Typed<Counter>>());
//
// The rules of quorate/machine.h hold. The state is what `serialize` names, and is
// restored into a default-constructed object. A class that derives from DiskState has its state in
// that database instead. A server refuses to start with types that would misread the cluster's
// data, and holds back what the program of another member lacks (shapes/).
//
// These members are optional. One that is private or has a wrong signature does not compile.
//   Apply(const T&, Context&)               the log's time, the caller, events and late replies
//   std::optional<LogTime> NextTickDue() const   and   void OnTick(Context&)        a timer
//   void OnCancel(const CallKey&, Context&)                         a waiting call is withdrawn
//   void OnSessionsEnd(const std::vector<SessionId>&, Context&)     their waiting calls are gone
//     A machine with an Apply that returns MayWait needs these two.
//   using Emitted = std::variant<...>       the types of its events, which then have shapes [U3]
//   static constexpr std::uint32_t kLevel   the program's machine level [U1]. A type of call or
//                                           question with a kLevel is refused below that level.
//   static constexpr bool kHasEqualSnapshots     whether Verify may compare the state [C4].
//                                                Unset: unless it has an unordered container
#pragma once

#include <boost/core/demangle.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/session/migrating_state.h"
#include "paxos/typed/calls.h"
#include "paxos/typed/hooks.h"
#include "paxos/typed/shapes/program.h"
#include "paxos/typed/state/agreed.h"
#include "paxos/typed/state_archive.h"
#include "quorate/machine.h"

namespace paxos {

template <class Logic>
class Typed final : public ServiceMachine {
  static_assert(
      requires { typename Logic::Call; },
      "the machine needs `using Call = ...;`, a type or a std::variant of types");
  static constexpr bool kIsOnDisk = std::is_base_of_v<DiskState, Logic>;
  static constexpr std::uint32_t kLevel = detail::LevelOfType<Logic>();
  using Calls = detail::AsVariant<typename Logic::Call>;
  using Form = detail::AgreedState<Logic, kLevel>;
  using Hooks = detail::HooksOf<Logic>;

 public:
  Typed() requires std::is_default_constructible_v<Logic> : logic_(std::make_unique<Logic>()) {
    Hooks::WatchMembers(*logic_);
  }
  // A machine in memory has nothing but its state, so only one on disk takes arguments.
  template <class... Arguments>
  requires kIsOnDisk explicit Typed(std::in_place_t /*tag*/, Arguments&&... arguments)
      : logic_(std::make_unique<Logic>(std::forward<Arguments>(arguments)...)) {
    Hooks::WatchMembers(*logic_);
  }

  // For tests and the simulator's checks.
  [[nodiscard]] const Logic& logic() const { return *logic_; }

  CallOutcome Apply(const CallContext& where, std::string_view bytes) override {
    const Result<Calls> call = detail::DecodeAt<Calls, kLevel>(bytes, where.levels.machine);
    if (!call) return {NotUnderstood()};
    Context context(where, kLevel, agreed_, events_);
    const auto execute = [&]<class Call>(const Call& each) -> std::optional<std::string> {
      if (!Admits<Call>(call->index(), bytes, where.levels.machine)) return NotUnderstood();
      return Execute(each, call->index(), context);
    };
    std::optional<std::string> reply = std::visit(execute, *call);
    if (kIsOnDisk && !disk_state()->EndCall().ok()) {
      events_.clear();
      return {std::string{detail::kUndone}};
    }
    return {std::move(reply), TakeLate(context)};
  }

  [[nodiscard]] std::string Answer(std::string_view bytes) const override {
    return AnswerAtLevels({.machine = kLevel}, bytes);
  }
  // [U1] During an upgrade, the client may be an older program.
  [[nodiscard]] std::string AnswerAtLevels([[maybe_unused]] const Levels& levels,
                                           [[maybe_unused]] std::string_view bytes) const override {
    if constexpr (requires { typename Logic::Question; }) {
      using Questions = detail::AsVariant<typename Logic::Question>;
      const std::uint32_t level = levels.machine < kLevel ? levels.machine : detail::kAnyLevel;
      const auto question = detail::DecodeAt<Questions, detail::kAnyLevel>(bytes, level);
      const auto answer = [&]<class Asked>([[maybe_unused]] const Asked& each) {
        if (detail::IsRetired<Asked>() || level < detail::LevelOfType<Asked>())
          return NotUnderstood();
        std::string written{detail::kUnderstood};
        auto cursor = agreed_.CursorAt(&detail::ProgramShapes::questions, question->index(),
                                       &detail::KindShape::reply);
        detail::CallWriter<kLevel> writer(&written, level, cursor ? &*cursor : nullptr);
        if constexpr (!detail::IsRetired<Asked>()) writer << logic().Answer(each);
        return written;
      };
      if (question) return std::visit(answer, *question);
    }
    return NotUnderstood();
  }

  // ---- the optional members
  void BeforeCommand([[maybe_unused]] const ApplyContext& where) override {
    if constexpr (kIsOnDisk)
      disk_state()->EnterCommand(where);
    else if (auto settled = form_.OnLogLevel(*logic_, where.levels.machine))
      logic_ = std::move(settled);
  }
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override {
    if constexpr (Hooks::kHasTimer) return logic().NextTickDue();
    return std::nullopt;
  }
  std::vector<LateReply> OnTick(const ApplyContext& where) override {
    Context context = Without(where);
    if constexpr (Hooks::kHasTimer) logic_->OnTick(context);
    return TakeLate(context);
  }
  std::vector<LateReply> OnCancel(const CallContext& where, std::uint64_t target) override {
    Context context = Without({where.index, where.log_time, where.levels, where.time_of_day});
    awaited_.erase({where.session, target});
    if constexpr (Hooks::kHasOnCancel) logic_->OnCancel(CallKey{where.session, target}, context);
    return TakeLate(context);
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& where,
                                       const std::vector<SessionId>& ended) override {
    Context context = Without(where);
    for (const SessionId id : ended)
      awaited_.erase(awaited_.lower_bound({id, 0}), awaited_.upper_bound({id, UINT64_MAX}));
    if constexpr (Hooks::kHasOnSessionsEnd) logic_->OnSessionsEnd(ended, context);
    return TakeLate(context);
  }

  [[nodiscard]] bool MayRevoke() const override { return false; }
  [[nodiscard]] bool MeansUnreadable(std::string_view reply) const override {
    return reply.starts_with(detail::kNotUnderstood);
  }
  [[nodiscard]] std::optional<bool> CanRead(std::uint32_t level,
                                            std::string_view bytes) const override {
    std::size_t kind = SIZE_MAX;
    if (!bytes.empty()) BinaryReader(bytes).Read(kind);
    const std::vector<detail::KindShape>& kinds = own().shapes.calls;
    if (kind < kinds.size() && kinds[kind].is_retired) return std::nullopt;
    const Result<Calls> call = detail::DecodeAt<Calls, kLevel>(bytes, level);
    const auto needed = []<class Call>(const Call&) { return detail::LevelOfType<Call>(); };
    return call && std::visit(needed, *call) <= level;
  }
  void TellMistakesTo(const std::function<void(const std::string&)>& tell) override {
    tell_ = tell;
  }
  [[nodiscard]] bool NeedsUsers(const Levels& /*levels*/) const override { return true; }
  [[nodiscard]] std::uint32_t UnderstoodLevel() const override { return kLevel; }
  void TakeEvents(std::vector<EmittedEvent>& events) override {
    if constexpr (kIsOnDisk) disk_state()->LeaveCommand();
    for (EmittedEvent& event : events_) events.push_back(std::move(event));
    events_.clear();
  }

  // ---- the shapes [U3]
  [[nodiscard]] std::string Shapes() const override { return own().encoded; }
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    Status reads = detail::CheckAgreedShapes(own(), agreed);
    if constexpr (!kIsOnDisk) return reads.ok() ? Form::Check(own(), agreed) : reads;
    return reads;
  }
  void UseShapes(std::string_view agreed) override {
    agreed_.Use(own(), agreed);
    if constexpr (!kIsOnDisk) form_.Use(own(), agreed_.shapes());
  }
  void OnNewShapes(std::string_view agreed) override {
    if constexpr (!kIsOnDisk) {
      if (auto settled = form_.WithoutNewFields(*logic_)) logic_ = std::move(settled);
    }
    UseShapes(agreed);
  }
  [[nodiscard]] const detail::OwnShapes* own_shapes() const override { return &own(); }

  // ---- the state
  [[nodiscard]] bool HasEqualSnapshots() const override {
    if constexpr (requires { Logic::kHasEqualSnapshots; }) return Logic::kHasEqualSnapshots;
    return true;
  }
  [[nodiscard]] bool StreamsState() const override { return true; }
  [[nodiscard]] DiskState* disk_state() override {
    if constexpr (kIsOnDisk) return database_.Around(*logic_);
    return nullptr;
  }
  Status SaveTo(const FrozenState::Sink& sink) const override {
    if constexpr (kIsOnDisk) {
      return sink(SnapshotOf(*database_.Around(*logic_)));
    } else {
      constexpr bool kVouches = requires { Logic::kHasEqualSnapshots; };
      return form_.Save(own(), *logic_,
                        {detail::CurrentSavePurpose(), kVouches && HasEqualSnapshots()}, sink);
    }
  }
  Status RestoreFrom(StateSource& snapshot) override {
    if constexpr (kIsOnDisk) {
      return RestoreInto(*disk_state(), snapshot);
    } else {
      auto restored = form_.Load(snapshot);
      if (!restored) return restored.error();
      logic_ = *std::move(restored);
      return Status::Ok();
    }
  }
  [[nodiscard]] std::string Snapshot() const override {
    return *ReadAll([this](const FrozenState::Sink& sink) { return SaveTo(sink); });
  }
  Status Restore(std::string_view snapshot) override {
    StateSource source(snapshot);
    return RestoreFrom(source);
  }
  [[nodiscard]] std::unique_ptr<SessionStateMachine> MakeEmpty() const override {
    if constexpr (!kIsOnDisk) return std::make_unique<Typed>();
    return nullptr;
  }
  void Swap(SessionStateMachine& other) override {
    logic_.swap(dynamic_cast<Typed&>(other).logic_);
    std::swap(agreed_, dynamic_cast<Typed&>(other).agreed_);
    std::swap(form_, dynamic_cast<Typed&>(other).form_);
  }

 private:
  static const detail::OwnShapes& own() { return detail::ShapesOfServer<Logic>(); }

  // The same bytes in every program, since old and new ones must reply alike.
  static std::string NotUnderstood() { return {detail::kNotUnderstood}; }

  Context Without(const ApplyContext& where) {
    return {{.index = where.index,
             .log_time = where.log_time,
             .levels = where.levels,
             .time_of_day = where.time_of_day},
            kLevel,
            agreed_,
            events_};
  }

  // The reply stays as it is, since a server that has restored a snapshot cannot tell.
  std::vector<LateReply> TakeLate(Context& context) {
    for (std::size_t i = 0; i < context.late_.size(); ++i) {
      const auto call = awaited_.extract({context.late_[i].session, context.late_[i].seq});
      if (!call || *call.mapped() == *context.late_types_[i] || !tell_) continue;
      std::exchange(tell_, nullptr)("a call whose Apply returns MayWait<" +
                                    boost::core::demangle(call.mapped()->name()) + "> gets Reply<" +
                                    boost::core::demangle(context.late_types_[i]->name()) +
                                    ">, which its client may misread. Use one type for both");
    }
    return std::move(context.late_);
  }

  // [U1] [U3] Whether the program of each member can read the call, which this one has read.
  template <class Call>
  [[nodiscard]] bool Admits(std::size_t kind, std::string_view bytes, std::uint32_t level) const {
    static_assert(detail::LevelOfType<Call>() <= kLevel,
                  "a call has a higher kLevel than its machine, so it could never be made");
    if (level < detail::LevelOfType<Call>() || !detail::kHasApply<Logic, Call>) return false;
    if (!agreed_.HoldBack() && !detail::IsRetired<Call>()) return true;
    if (!agreed_.Admit(kind, level)) return false;
    auto cursor =
        agreed_.CursorAt(&detail::ProgramShapes::calls, kind, &detail::KindShape::request);
    if (!cursor) return true;
    detail::CallReader<kLevel> reader(bytes.substr(Encode(kind).size()), level, &*cursor);
    return (reader >> *std::make_unique<Call>()).Finish().ok();
  }

  template <class Call>
  std::optional<std::string> Execute(const Call& call, std::size_t kind, Context& context) {
    std::string bytes{detail::kUnderstood};
    std::optional<detail::ShapeCursor> cursor =
        agreed_.CursorAt(&detail::ProgramShapes::calls, kind, &detail::KindShape::reply);
    detail::CallWriter<kLevel> writer(&bytes, context.levels.machine, cursor ? &*cursor : nullptr);
    using Returned = detail::ReturnedBy<Logic, Call>;
    if constexpr (std::is_void_v<Returned>) {
      detail::InvokeApply(*logic_, call, context);
    } else if constexpr (shape::kIs<Returned, MayWait>) {
      static_assert(
          Hooks::kHasOnCancel && Hooks::kHasOnSessionsEnd,
          "a call that may wait also ends when its client withdraws it or leaves. Forget "
          "the call in `void OnCancel(const quorate::CallKey&, quorate::Context&)` and in "
          "`void OnSessionsEnd(const std::vector<quorate::SessionId>&, quorate::Context&)`");
      const Returned reply = detail::InvokeApply(*logic_, call, context);
      if (!reply) {
        if (awaited_.size() == kAwaitedMax) awaited_.erase(awaited_.begin());
        awaited_[context.call()] = &typeid(typename Returned::value_type);
        return std::nullopt;
      }
      writer << *reply;
    } else {
      writer << detail::InvokeApply(*logic_, call, context);
    }
    return bytes;
  }

  std::unique_ptr<Logic> logic_;
  mutable detail::MigratingState database_;  // only on disk
  detail::AgreedShapes agreed_;
  Form form_;  // of the snapshots of a state in memory
  std::vector<EmittedEvent> events_;
  // What waiting calls expect. It is no part of the state, and only serves to point out a mistake.
  static constexpr std::size_t kAwaitedMax = 1024;
  std::map<CallKey, const std::type_info*> awaited_;
  mutable std::function<void(const std::string&)> tell_;  // once
};

}  // namespace paxos
