// Makes a ServiceMachine of a class that takes and returns structs. docs/embed/guide.md explains
// it, and net/service/typed_client.h calls it.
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
// The rules of paxos/session/service_machine.h hold. The state is what `serialize` names, and is
// restored into a default-constructed object. A class that derives from DiskState has its state in
// that database instead. Append new types to a variant, and never reorder it.
//
// These members are optional:
//   Apply(const T&, Context&)               the log's time, the caller, events and late replies
//   std::optional<LogTime> NextTickDue() const   and   void OnTick(Context&)        a timer
//   void OnCancel(const CallKey&, Context&)                         a waiting call is withdrawn
//   void OnSessionsEnd(const std::vector<SessionId>&, Context&)     their waiting calls are gone
//   static constexpr std::uint32_t kLevel   the program's machine level [U1]. A type of call with
//                                           a kLevel of its own is refused below that level.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/session/service_machine.h"
#include "paxos/typed/calls.h"
#include "paxos/typed/state_archive.h"

namespace paxos {

template <class Logic>
class Typed final : public ServiceMachine {
  static_assert(
      requires { typename Logic::Call; },
      "the machine needs `using Call = ...;`, a type or a std::variant of types");
  static constexpr bool kIsOnDisk = std::is_base_of_v<DiskState, Logic>;
  static constexpr std::uint32_t kLevel = detail::LevelOfType<Logic>();

 public:
  Typed() requires std::is_default_constructible_v<Logic> : logic_(std::make_unique<Logic>()) {}
  // A machine in memory has nothing but its state, so only one on disk takes arguments.
  template <class... Arguments>
  requires kIsOnDisk explicit Typed(std::in_place_t /*tag*/, Arguments&&... arguments)
      : logic_(std::make_unique<Logic>(std::forward<Arguments>(arguments)...)) {}

  // For tests and the simulator's checks.
  [[nodiscard]] const Logic& logic() const { return *logic_; }

  CallOutcome Apply(const CallContext& where, std::string_view bytes) override {
    using Calls = detail::AsVariant<typename Logic::Call>;
    const Result<Calls> call = detail::DecodeAt<Calls, kLevel>(bytes, where.levels.machine);
    if (!call) return {NotUnderstood()};
    Context context(where, kLevel, events_);
    std::optional<std::string> reply =
        std::visit([&](const auto& each) { return Execute(each, context); }, *call);
    return {std::move(reply), std::move(context.late_)};
  }

  [[nodiscard]] std::string Answer([[maybe_unused]] std::string_view bytes) const override {
    if constexpr (requires { typename Logic::Question; }) {
      const auto question = DecodeValue<detail::AsVariant<typename Logic::Question>>(bytes);
      const auto answer = [this](const auto& each) {
        return detail::kUnderstood + EncodeValue(logic().Answer(each));
      };
      if (question) return std::visit(answer, *question);
    }
    return NotUnderstood();
  }

  // ---- the optional members. One with a wrong signature does not compile.
  [[nodiscard]] std::optional<LogTime> NextTickDue() const override {
    if constexpr (
        requires { &Logic::NextTickDue; } || requires { &Logic::OnTick; }) {
      return logic().NextTickDue();
    } else {
      return std::nullopt;
    }
  }
  std::vector<LateReply> OnTick(const ApplyContext& where) override {
    Context context = Without(where);
    if constexpr (
        requires { &Logic::NextTickDue; } || requires { &Logic::OnTick; })
      logic_->OnTick(context);
    return std::move(context.late_);
  }
  std::vector<LateReply> OnCancel(const CallContext& where,
                                  [[maybe_unused]] std::uint64_t target) override {
    Context context = Without({where.index, where.log_time, where.levels});
    if constexpr (requires { &Logic::OnCancel; })
      logic_->OnCancel(CallKey{where.session, target}, context);
    return std::move(context.late_);
  }
  std::vector<LateReply> OnSessionsEnd(
      const ApplyContext& where, [[maybe_unused]] const std::vector<SessionId>& ended) override {
    Context context = Without(where);
    if constexpr (requires { &Logic::OnSessionsEnd; }) logic_->OnSessionsEnd(ended, context);
    return std::move(context.late_);
  }

  [[nodiscard]] bool NeedsUsers(const Levels& /*levels*/) const override { return true; }
  [[nodiscard]] std::uint32_t UnderstoodLevel() const override { return kLevel; }
  void TakeEvents(std::vector<EmittedEvent>& events) override {
    for (EmittedEvent& event : events_) events.push_back(std::move(event));
    events_.clear();
  }

  // ---- the state
  [[nodiscard]] bool StreamsState() const override { return true; }
  [[nodiscard]] DiskState* disk_state() override {
    if constexpr (kIsOnDisk) return logic_.get();
    return nullptr;
  }
  Status SaveTo(const FrozenState::Sink& sink) const override {
    if constexpr (kIsOnDisk) {
      return sink(SnapshotOf(*logic_));
    } else {
      return detail::SaveState(*logic_, kLevel, sink);
    }
  }
  Status RestoreFrom(StateSource& snapshot) override {
    if constexpr (kIsOnDisk) {
      return RestoreInto(*logic_, snapshot);
    } else {
      auto restored = std::make_unique<Logic>();
      Status loaded = detail::LoadState(*restored, kLevel, snapshot);
      if (loaded.ok()) logic_ = std::move(restored);
      return loaded;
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
  }

 private:
  // The same bytes in every program, since old and new ones must reply alike.
  static std::string NotUnderstood() { return {detail::kNotUnderstood}; }

  Context Without(const ApplyContext& where) {
    return {{.index = where.index, .log_time = where.log_time, .levels = where.levels},
            kLevel,
            events_};
  }

  template <class Call>
  std::optional<std::string> Execute(const Call& call, Context& context) {
    static_assert(detail::LevelOfType<Call>() <= kLevel,
                  "a call has a higher kLevel than its machine, so it could never be made");
    if (context.levels.machine < detail::LevelOfType<Call>()) return NotUnderstood();
    std::string bytes{detail::kUnderstood};
    detail::CallWriter<kLevel> writer(&bytes, context.levels.machine);
    using Returned = detail::ReturnedBy<Logic, Call>;
    if constexpr (std::is_void_v<Returned>) {
      detail::InvokeApply(*logic_, call, context);
    } else if constexpr (shape::kIs<Returned, MayWait>) {
      const Returned reply = detail::InvokeApply(*logic_, call, context);
      if (!reply) return std::nullopt;
      writer << *reply;
    } else {
      writer << detail::InvokeApply(*logic_, call, context);
    }
    return bytes;
  }

  std::unique_ptr<Logic> logic_;
  std::vector<EmittedEvent> events_;
};

}  // namespace paxos
