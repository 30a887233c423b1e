// The coverage marks of the lock service: what there is to hit.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/judges/marks.h"

namespace paxos::sim {

enum class LockMark : std::uint8_t {
  // ---- grants
  kHandedOnByRelease,
  kHandedOnByClose,
  kHandedOnByExpiry,
  kManyGrantsAtOnce,
  kReEntry,
  kPartialRelease,
  kTryRefused,
  kTryRefusedByQueue,
  kLongQueue,
  kNotOwner,
  kStaleToken,
  kNotHeld,
  kTooManyLocks,
  kTooManyWaiters,
  // ---- sessions
  kOpenRepeated,
  kTtlRaised,
  kTableFull,
  kCallOfDeadSession,
  kRenewOfDeadSession,
  kRenewGathersMany,
  kTickEndsNobody,
  kTickEndsSeveral,
  kHolderExpires,
  kHolderOfSeveralExpires,
  kWaiterExpires,
  // ---- exactly once
  kRepeatedCallAnswered,
  kRepeatedCallWaits,
  kRepeatedUnderOtherLeader,
  kWaitNamedUnanswered,
  // ---- cancels
  kWaitWithdrawn,
  kCancelLosesToGrant,
  kCancelComesFirst,
  kCallAfterItsCancel,
  kRepeatedCancel,
  // ---- answers and beliefs
  kRedirected,
  kLeaderUnknown,
  kOverloaded,
  kOutcomeUnknown,
  kJeopardy,
  kSafeAgain,
  kLostInJeopardy,
  kFenced,
  // ---- one for each Denial, in its order
  kDeniedBusy,
  kLimitDiffers,
  kUpgradeConflict,
  kDeadlock,
  kHeldOtherwise,
  kVersionDiffers,
  kNotHolder,
  kWriteLocked,
  kNotANumber,
  kValuesFull,
  // ---- other kinds of locks, values and watches
  kDeniedLate,
  kLongCycle,
  kServedByCancel,
  kServedByTimer,
  kPermitsHandedOn,
  kIntention,
  kTakenOver,
  kHeirWaited,
  kRemoved,
  kMaxHold,
  kCommitServes,
  kWatchWaits,
  kCompacted,
  kStaleRead,
  kLocalReadCutOff,
  kTooOldForLocalRead,
  kNotUpgraded,
  // ---- leases
  kLeaseExpires,
  kLeaseShortened,
  kHoldRewritten,
  kLeaseServed,
  kTtlAfterWaitCut,
  kLeaseAbandoned,
  kLeaseLosesItsAsker,
  kLeaseEndsUnderWait,
  kEndlessBroken,
  kLeaseChangesSession,
  kLeasesFull,
  kOtherTenant,
  kRenewalRead,
  kSavedNoteRead,
  // ---- keys, in the order of KeyChange
  kValuesRevised,
  kClaimGranted,
  kClaimWaits,
  kClaimServed,
  kHoldShared,
  kHoldMoved,
  kKeyOutlivesLease,
  kKeyEndsWithHold,
  kOrphanPassed,
  kOrphanOfIdleLock,
  kOrphansMerged,
  kContainerSwept,
  // ---- edits, in the order of EditFault
  kEdited,
  kEditUnmet,
  kEditWithoutLease,
  kEditOfOtherTenant,
  kEditResumed,
  kClaimBusy,
  kSecondClaim,
  kClaimGuarded,
  kKeyLocked,
  kKeyExists,
  kNoParent,
  kParentHasLease,
  kKeyHasChildren,
  kKeysFull,
  kEditTooLarge,
};

// In the order of the enum.
const std::vector<Mark>& LockMarkTable();

}  // namespace paxos::sim
