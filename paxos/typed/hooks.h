// Which optional members a typed machine has. A member with such a name that cannot be called would
// be passed over in silence, so it does not compile.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <vector>

#include "paxos/typed/calls.h"

namespace paxos::detail {

struct HookNames {
  int NextTickDue, OnTick, OnCancel, OnSessionsEnd, OnNewLevel;
};
// A name is ambiguous here if Logic has it too, also as a template or in private.
template <class Logic>
struct WithHookNames : std::conditional_t<std::is_final_v<Logic>, std::monostate, Logic>,
                       HookNames {};

template <class Logic>
struct HooksOf {
  using Probe = WithHookNames<Logic>;

  static constexpr bool kHasTimer = requires(Logic & logic, const Logic& state, Context& context) {
    { state.NextTickDue() } -> std::convertible_to<std::optional<LogTime>>;
    logic.OnTick(context);
  };
  static constexpr bool kNamesNextTickDue = !requires { &Probe::NextTickDue; }
  || requires { &Logic::NextTickDue; };
  static constexpr bool kNamesOnTick = !requires { &Probe::OnTick; }
  || requires { &Logic::OnTick; };
  static_assert(kHasTimer || (!kNamesNextTickDue && !kNamesOnTick),
                "a timer needs both `std::optional<paxos::LogTime> NextTickDue() const` and `void "
                "OnTick(paxos::Context&)`, in public");

  static constexpr bool kHasOnCancel = requires(Logic & logic, Context& context) {
    logic.OnCancel(CallKey{}, context);
  };
  static constexpr bool kNamesOnCancel = !requires { &Probe::OnCancel; }
  || requires { &Logic::OnCancel; };
  static_assert(kHasOnCancel || !kNamesOnCancel,
                "write `void OnCancel(const paxos::CallKey&, paxos::Context&)`, in public");

  static constexpr bool kHasOnSessionsEnd =
      requires(Logic & logic, const std::vector<SessionId>& ended, Context& context) {
    logic.OnSessionsEnd(ended, context);
  };
  static constexpr bool kNamesOnSessionsEnd = !requires { &Probe::OnSessionsEnd; }
  || requires { &Logic::OnSessionsEnd; };
  static_assert(kHasOnSessionsEnd || !kNamesOnSessionsEnd,
                "write `void OnSessionsEnd(const std::vector<paxos::SessionId>&, "
                "paxos::Context&)`, in public");

  static constexpr bool kHasOnNewLevel = std::is_base_of_v<DiskState, Logic> && requires {
    static_cast<void (Logic::*)(std::uint32_t)>(&Logic::OnNewLevel);
  };
  static constexpr bool kNamesOnNewLevel = !requires { &Probe::OnNewLevel; }
  || requires { &Logic::OnNewLevel; };
  static_assert(kHasOnNewLevel || !kNamesOnNewLevel,
                "write `void OnNewLevel(std::uint32_t) override`, in public. Only a machine on "
                "SqliteState has that hook");
};

}  // namespace paxos::detail
