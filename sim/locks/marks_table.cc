#include "sim/locks/marks_table.h"

namespace paxos::sim {
namespace {

using M = LockMark;

constexpr auto kTable = std::to_array<NamedMark<LockMark>>({
    {M::kHandedOnByRelease, {"handed-on-by-release", "a release grants the lock to a waiter"}},
    {M::kHandedOnByClose, {"handed-on-by-close", "the end of a closed session grants a waiter"}},
    {M::kHandedOnByExpiry, {"handed-on-by-expiry", "an expiry grants the lock to a waiter"}},
    {M::kManyGrantsAtOnce, {"many-grants-at-once", "one command grants three locks and more"}},
    {M::kReEntry, {"re-entry", "a holder acquires its lock again (S10)"}},
    {M::kPartialRelease, {"partial-release", "a release leaves acquires of the grant (S10)"}},
    {M::kTryRefused, {"try-refused", "a try finds the lock held"}},
    {M::kTryRefusedByQueue,
     {"try-refused-by-queue", "a try finds the lock held and queued for (S06)"}},
    {M::kLongQueue, {"long-queue", "five wait for one lock"}},
    {M::kNotOwner, {"not-owner", "somebody else's lock is released (S09)"}},
    {M::kStaleToken, {"stale-token", "a lock is released under an earlier token (S09)"}},
    {M::kNotHeld, {"not-held", "a lock is released that nobody holds (S09)"}},
    {M::kTooManyLocks, {"too-many-locks", "a bound of the table refuses an acquire"}},
    {M::kTooManyWaiters, {"too-many-waiters", "a full queue refuses an acquire"}},

    {M::kOpenRepeated, {"open-repeated", "a repeated Open finds its session"}},
    {M::kTtlRaised, {"ttl-raised", "a session gets a longer TTL than it asked for (S17)"}},
    {M::kTableFull, {"table-full", "there is no room for another session"}},
    {M::kCallOfDeadSession, {"call-of-dead-session", "a call comes from a session that has ended"}},
    {M::kRenewOfDeadSession, {"renew-of-dead-session", "a renewal names a session that has ended"}},
    {M::kRenewGathersMany, {"renew-gathers-many", "one entry renews six sessions and more"}},
    {M::kTickEndsNobody, {"tick-ends-nobody", "a tick finds that the due session was renewed"}},
    {M::kTickEndsSeveral, {"tick-ends-several", "a tick ends several sessions"}},
    {M::kHolderExpires, {"holder-expires", "a session expires that holds a lock"}},
    {M::kHolderOfSeveralExpires,
     {"holder-of-several-expires", "a session expires that holds three locks and more"}},
    {M::kWaiterExpires, {"waiter-expires", "a session expires that waits for a lock (S07)"}},

    {M::kRepeatedCallAnswered,
     {"repeated-call-answered", "a repeated call gets the reply that was kept (X1)"}},
    {M::kRepeatedCallWaits, {"repeated-call-waits", "a repeated call finds itself waiting (X1)"}},
    {M::kRepeatedUnderOtherLeader,
     {"repeated-under-other-leader", "a call is repeated in another leader's ballot"}},
    {M::kWaitNamedUnanswered,
     {"wait-named-unanswered", "a call names a wait among the answered ones"}},

    {M::kWaitWithdrawn, {"wait-withdrawn", "a cancel withdraws a wait (S14)"}},
    {M::kCancelLosesToGrant, {"cancel-loses-to-grant", "a cancel finds its call granted (S14)"}},
    {M::kCancelComesFirst,
     {"cancel-comes-first", "a cancel comes before the call it is about (S08)"}},
    {M::kCallAfterItsCancel, {"call-after-its-cancel", "a call comes after its cancel (S08)"}},
    {M::kRepeatedCancel, {"repeated-cancel", "a cancel is repeated"}},

    {M::kRedirected, {"redirected", "a server names the leader"}},
    {M::kLeaderUnknown, {"leader-unknown", "a server does not lead and knows no leader"}},
    {M::kOverloaded, {"overloaded", "a server refuses for lack of room"}},
    {M::kOutcomeUnknown, {"outcome-unknown", "a server lost its lead with a request in flight"}},
    {M::kJeopardy, {"jeopardy", "a client is not confirmed in time (S15)"}},
    {M::kSafeAgain, {"safe-again", "a client in jeopardy is confirmed (S15)"}},
    {M::kLostInJeopardy, {"lost-in-jeopardy", "a client in jeopardy learns of its end (S15)"}},
    {M::kFenced, {"fenced", "the store refuses an overtaken token (S05)"}},

    {M::kDeniedBusy, {"take-refused", "a try of any mode would have to wait"}},
    {M::kLimitDiffers, {"limit-differs", "permits are asked for with another limit"}},
    {M::kUpgradeConflict, {"upgrade-conflict", "a second holder wants to upgrade (S11)"}},
    {M::kDeadlock, {"deadlock", "a wait would close a cycle (S21)"}},
    {M::kHeldOtherwise, {"held-otherwise", "an owner asks for other permits than it has"}},
    {M::kVersionDiffers, {"version-differs", "a value has changed since it was read (S27)"}},
    {M::kNotHolder, {"not-holder", "a transaction shows a token that is over (S29)"}},
    {M::kWriteLocked, {"write-locked", "a lock keeps a write from its value (S29)"}},
    {M::kNotANumber, {"not-a-number", "an add finds no number"}},
    {M::kValuesFull, {"values-full", "there is no room for a value"}},
    {M::kDeniedLate, {"denied-late", "a request is refused at a later name (S22)"}},
    {M::kLongCycle, {"long-cycle", "a deadlock has three waits and more (S21)"}},
    {M::kServedByCancel, {"served-by-cancel", "a cancel lets those behind it in (S11)"}},
    {M::kServedByTimer, {"served-by-tick", "a Tick that ends no session grants a lock (S12, S20)"}},
    {M::kPermitsHandedOn, {"permits-handed-on", "a waiter gets permits"}},
    {M::kIntention, {"intention", "a lock is held in IX (S28)"}},
    {M::kTakenOver, {"taken-over", "a durable lock is taken over (S18)"}},
    {M::kHeirWaited, {"heir-waited", "a durable owner waits for its old session to end (S18)"}},
    {M::kRemoved, {"removed", "a break removes a hold at once (S19)"}},
    {M::kMaxHold, {"max-hold", "a hold is broken at its max-hold (S19)"}},
    {M::kCommitServes, {"commit-serves", "a transaction gives a lock to a waiter (S30)"}},
    {M::kWatchWaits, {"watch-waits", "a watch waits for an event (S13)"}},
    {M::kCompacted, {"compacted", "a watch has fallen behind what is kept (S13)"}},
    {M::kStaleRead, {"stale-read", "a stale read misses a command (S23)"}},
    {M::kLocalReadCutOff,
     {"local-read-cut-off", "a server that is cut off answers a local read with its age (R2)"}},
    {M::kTooOldForLocalRead,
     {"too-old-for-local-read", "a local read with a greatest age asks a quorum (S23)"}},
    {M::kNotUpgraded, {"not-upgraded", "an operation comes before its level (U1)"}},

    {M::kLeaseExpires, {"lease-expires", "a lease reaches its deadline (S32)"}},
    {M::kLeaseShortened, {"lease-shortened", "a new TTL brings a deadline forward (S32)"}},
    {M::kHoldRewritten, {"hold-rewritten", "a lease replaces the note of a hold (S32)"}},
    {M::kLeaseServed,
     {"lease-served", "the take that opens a lease is granted after a wait (S32)"}},
    {M::kTtlAfterWaitCut,
     {"ttl-after-wait-cut", "a lease that has waited gets less than its TTL (S32)"}},
    {M::kLeaseAbandoned, {"lease-abandoned", "the take that opens a lease is withdrawn (S32)"}},
    {M::kLeaseLosesItsAsker,
     {"lease-loses-its-asker", "a session ends while it opens a lease (S32)"}},
    {M::kLeaseEndsUnderWait,
     {"lease-ends-under-wait", "a lease ends while a take waits in it (S32)"}},
    {M::kEndlessBroken, {"endless-broken", "a break ends an endless lease (S32)"}},
    {M::kLeaseChangesSession,
     {"lease-changes-session",
      "a lease is renewed after the end of the session that opened it (S32)"}},
    {M::kLeasesFull, {"leases-full", "there is no room for another lease (S32)"}},
    {M::kOtherTenant, {"other-tenant", "another tenant asks to renew or close a lease (S32)"}},
    {M::kRenewalRead, {"renewal-read", "a door reads when a lease was last renewed (S32)"}},
    {M::kSavedNoteRead, {"saved-note-read", "a door reads a note that was saved as a value (S32)"}},
});
static_assert(IsInOrder(kTable));

constexpr auto kMarks = MarksOf(kTable);

}  // namespace

const std::vector<Mark>& LockMarkTable() {
  static const std::vector<Mark> marks(kMarks.begin(), kMarks.end());
  return marks;
}

}  // namespace paxos::sim
