// Which optional members a typed machine has. A member with such a name that cannot be called would
// be passed over in silence. So it does not compile.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <vector>

#include "paxos/disk_state.h"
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
  static constexpr bool kShowsNextTickDue = requires { &Logic::NextTickDue; };
  static constexpr bool kNamesNextTickDue = !requires { &Probe::NextTickDue; };
  static constexpr bool kShowsOnTick = requires { &Logic::OnTick; };
  static constexpr bool kNamesOnTick = !requires { &Probe::OnTick; };
  static_assert(kHasTimer ||
                    !(kShowsNextTickDue || kNamesNextTickDue || kShowsOnTick || kNamesOnTick),
                "a timer needs both `std::optional<paxos::LogTime> NextTickDue() const` and `void "
                "OnTick(paxos::Context&)`, in public");

  static constexpr bool kHasOnCancel = requires(Logic & logic, Context& context) {
    logic.OnCancel(CallKey{}, context);
  };
  static constexpr bool kShowsOnCancel = requires { &Logic::OnCancel; };
  static constexpr bool kNamesOnCancel = !requires { &Probe::OnCancel; };
  static_assert(kHasOnCancel || !(kShowsOnCancel || kNamesOnCancel),
                "write `void OnCancel(const paxos::CallKey&, paxos::Context&)`, in public");

  static constexpr bool kHasOnSessionsEnd =
      requires(Logic & logic, const std::vector<SessionId>& ended, Context& context) {
    logic.OnSessionsEnd(ended, context);
  };
  static constexpr bool kShowsOnSessionsEnd = requires { &Logic::OnSessionsEnd; };
  static constexpr bool kNamesOnSessionsEnd = !requires { &Probe::OnSessionsEnd; };
  static_assert(kHasOnSessionsEnd || !(kShowsOnSessionsEnd || kNamesOnSessionsEnd),
                "write `void OnSessionsEnd(const std::vector<paxos::SessionId>&, "
                "paxos::Context&)`, in public");

  static constexpr bool kHasOnNewLevel = std::is_base_of_v<DiskState, Logic> && requires {
    static_cast<void (Logic::*)(std::uint32_t)>(&Logic::OnNewLevel);
  };
  static constexpr bool kShowsOnNewLevel = requires { &Logic::OnNewLevel; };
  static constexpr bool kNamesOnNewLevel = !requires { &Probe::OnNewLevel; };
  static_assert(kHasOnNewLevel || !(kShowsOnNewLevel || kNamesOnNewLevel),
                "write `void OnNewLevel(std::uint32_t) override`, in public. Only a machine on "
                "disk has that hook");

  // SqliteState sees to it that no command changes the data members of the class.
  static void WatchMembers([[maybe_unused]] Logic& logic) {
    if constexpr (requires { logic.WatchMembersOf(logic); }) {
      if constexpr (!requires { requires Logic::kHasScratchMembers; }) logic.WatchMembersOf(logic);
    }
  }
};

}  // namespace paxos::detail
