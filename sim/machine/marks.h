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
  kLocalRead,
  kReplicaAnswers,
  kEventsRead,
  kSubscriberFallsBehind,
  kMachinePaused,
  kStartsAtCheckpoint,
  kHollowSnapshot,
  kStateWrittenOnDemand,
  kLoadedAtStart,
  kOldDatabase,
  kDatabaseFails,
  kCheckpointFails,
  kSwitchFails,
  kDamagedDatabase,
  kLevelRisesInSlice,
  kRenewedAhead,
  kThreadAway,
  kNewCallRefused,
  kNewCallServed,
  kWentBack,
  kFormerRefused,
};

inline constexpr std::array<NamedMark<MachineMark>, 28> kMachineMarks = {{
    {MachineMark::kCallRepeated, {"call-repeated", "a call stands in the log twice"}},
    {MachineMark::kCallWaits, {"call-waits", "Apply leaves a call without a reply"}},
    {MachineMark::kLateReply, {"late-reply", "the machine answers a call that has waited"}},
    {MachineMark::kCallWithdrawn, {"call-withdrawn", "a client withdraws a call in time"}},
    {MachineMark::kEffectAfterGivingUp,
     {"effect-after-giving-up", "a call takes effect after its client has given up or died"}},
    {MachineMark::kSessionExpired, {"session-expired", "a session ends since nobody renewed it"}},
    {MachineMark::kQuestionMeetsChange,
     {"question-meets-change", "the answer to a question changes while it is on its way"}},
    {MachineMark::kLocalRead, {"local-read", "a server answers a local read with its age (R2)"}},
    {MachineMark::kReplicaAnswers,
     {"replica-answers", "a read replica answers a question or gives events (M2)"}},
    // ---- only for a machine that emits events
    {MachineMark::kEventsRead, {"events-read", "a subscriber gets events"}},
    {MachineMark::kSubscriberFallsBehind,
     {"subscriber-falls-behind", "events are forgotten before a subscriber has read them"}},
    // ---- only for a machine on disk
    {MachineMark::kMachinePaused,
     {"machine-paused", "chosen commands wait until the log's disk allows a commit (K2)"}},
    {MachineMark::kStartsAtCheckpoint,
     {"starts-at-checkpoint", "a process goes on behind its database's last commit"}},
    {MachineMark::kHollowSnapshot, {"hollow-snapshot", "a log is cut behind a checkpoint"}},
    {MachineMark::kStateWrittenOnDemand,
     {"state-on-demand", "a database is written down as a snapshot"}},
    {MachineMark::kLoadedAtStart,
     {"loaded-at-start", "a process finds its database older than its log, and loads a snapshot"}},
    {MachineMark::kOldDatabase, {"old-database", "an old copy of a database is put back"}},
    {MachineMark::kDatabaseFails, {"database-fails", "a database fails in Apply or Answer (K3)"}},
    {MachineMark::kCheckpointFails,
     {"checkpoint-fails", "a process ends right before or after a commit"}},
    {MachineMark::kSwitchFails,
     {"switch-fails", "a process ends right before or after it switches to a loaded database"}},
    {MachineMark::kDamagedDatabase,
     {"damaged-database", "a database finds a flipped bit in its file, and is replaced (K4)"}},
    // ---- slices
    {MachineMark::kLevelRisesInSlice,
     {"level-rises-in-slice", "one slice applies commands of two levels (U1)"}},
    {MachineMark::kRenewedAhead,
     {"renewed-ahead", "a keep-alive is confirmed before its Renew is applied (T1)"}},
    {MachineMark::kThreadAway, {"machine-held-up", "a sync or a callback holds up the machine"}},
    // ---- only for two versions of a machine
    {MachineMark::kNewCallRefused,
     {"new-call-refused", "a call of the new version comes before the upgrade is over (U3)"}},
    {MachineMark::kNewCallServed, {"new-call-served", "a call of the new version is served"}},
    {MachineMark::kWentBack, {"went-back", "the former version starts after the new one"}},
    {MachineMark::kFormerRefused, {"former-refused", "a node goes back too late (U3)"}},
}};
static_assert(IsInOrder(kMachineMarks));

}  // namespace paxos::sim
