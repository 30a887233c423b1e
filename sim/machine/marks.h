// The rare events of a run with a ServiceMachine (judges/marks.h).
#pragma once

#include <array>
#include <cstdint>

#include "sim/judges/marks.h"

namespace paxos::sim {

enum class MachineMark : std::uint8_t {
  kCallRepeated,
  kCallWaits,
  kLateReply,
  kCallWithdrawn,
  kEffectAfterGivingUp,
  kSessionExpired,
  kQuestionMeetsChange,
};

inline constexpr std::array<NamedMark<MachineMark>, 7> kMachineMarks = {{
    {MachineMark::kCallRepeated, {"call-repeated", "a call stands in the log twice"}},
    {MachineMark::kCallWaits, {"call-waits", "Apply leaves a call without a reply"}},
    {MachineMark::kLateReply, {"late-reply", "the machine answers a call that has waited"}},
    {MachineMark::kCallWithdrawn, {"call-withdrawn", "a client withdraws a call in time"}},
    {MachineMark::kEffectAfterGivingUp,
     {"effect-after-giving-up", "a call takes effect after its client has given up or died"}},
    {MachineMark::kSessionExpired, {"session-expired", "a session ends since nobody renewed it"}},
    {MachineMark::kQuestionMeetsChange,
     {"question-meets-change", "the answer to a question changes while it is on its way"}},
}};
static_assert(IsInOrder(kMachineMarks));

}  // namespace paxos::sim
