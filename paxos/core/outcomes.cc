#include "paxos/core/outcomes.h"

#include <utility>

#include "paxos/check.h"

namespace paxos::detail {

// Who has callers is not void (V1): a recovered entry has none, and an orphan was looked at. For a
// leader's own entry to be void, one of a higher ballot had to be chosen below it; then a quorum
// has promised that ballot, and the own entry is not chosen.
void Outcomes::ReportChosen(Outbox& outbox, const Delivery& delivery,
                            const std::vector<ProposalId>& callers) {
  const bool is_in_force = delivery.standing == EntryStanding::kInForce;
  PAXOS_CHECK("V1", callers.empty() || is_in_force, delivery.slot, delivery.entry);
  std::uint64_t nth = 0;
  for (const ProposalId id : callers)
    outbox.Report(ProposalChosen{id, delivery.slot, delivery.first_index + nth++});
}

void Outcomes::Follow(Outbox& outbox, Proposer::Remains remains, Instant give_up) {
  for (SlotCallers& slot : remains.proposed) {
    if (slot.callers.empty()) continue;
    Orphans::Proposed proposed{remains.ballot, std::move(slot.callers)};
    for (const ProposalId id : orphans_.Add(slot.slot, std::move(proposed), give_up))
      outbox.Report(OutcomeUnknown{id});
  }
}

// A deposed leader's entry was chosen after all if the slot holds the one of its ballot (P2: there
// is only one) and it is in force.
void Outcomes::OnDelivered(Outbox& outbox, const Delivery& delivery) {
  const auto orphans = orphans_.Take(delivery.slot);
  if (!orphans) return;
  const bool is_same = delivery.entry->first_ballot == orphans->ballot;
  if (is_same && delivery.standing == EntryStanding::kInForce)
    return ReportChosen(outbox, delivery, orphans->callers);
  for (const ProposalId id : orphans->callers) outbox.Report(Superseded{id});
}

void Outcomes::OnSkipped(Outbox& outbox, Slot last) {
  for (const ProposalId id : orphans_.TakeUpTo(last)) outbox.Report(OutcomeUnknown{id});
}

void Outcomes::GiveUp(Outbox& outbox, Instant now) {
  for (const ProposalId id : orphans_.GiveUp(now)) outbox.Report(OutcomeUnknown{id});
}

}  // namespace paxos::detail
