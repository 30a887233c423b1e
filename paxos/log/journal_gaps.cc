#include "paxos/log/journal_gaps.h"

#include <set>

namespace paxos::storage::detail {
namespace {

void SuspectOpenSlots(const LogTail& tail, std::set<Slot>& suspects) {
  for (const auto& [slot, stored] : tail.slots())
    if (slot > tail.chosen_prefix()) suspects.insert(slot);
}

// A lost mark may cover the slot already. But an acceptor records no vote in a slot that it knows
// to be chosen, and what a node learns is the chosen entry [C1].
void ClearRewrittenSlots(const JournaledBatch& batch, Slot prefix, std::set<Slot>& suspects) {
  const auto clear = [&](const auto* record) {
    if (record != nullptr && record->slot > prefix) suspects.erase(record->slot);
  };
  for (const Record& record : batch.records) {
    clear(std::get_if<AcceptedRecord>(&record));
    clear(std::get_if<LearnedRecord>(&record));
  }
}

}  // namespace

PatchedTail ReplayPastGaps(const JournalShare& share, const DurableState& flushed) {
  LogTail tail(flushed);
  std::set<Slot> suspects;  // a lost batch may have replaced their entries
  PersistSeq last = flushed.persisted;
  for (const JournaledBatch& batch : share.batches) {
    if (batch.seq <= last) continue;
    if (batch.seq != last.next()) SuspectOpenSlots(tail, suspects);
    ClearRewrittenSlots(batch, tail.chosen_prefix(), suspects);
    tail.Add(batch.records);
    last = batch.seq;
  }
  if (last < share.last) SuspectOpenSlots(tail, suspects);
  if (const auto& head = share.head) {  // [A1] [P0]
    tail.Add({PromisedRecord{head->promised}, BallotUsedRecord{head->ballot_used},
              ChosenMarkRecord{head->chosen_prefix}});
  }
  PatchedTail patched{.persisted = share.last, .head = tail.head()};
  patched.may_lack_votes = share.head != patched.head;
  for (const auto& [slot, stored] : tail.slots())
    if (slot > tail.chosen_prefix() || !suspects.contains(slot)) patched.slots.push_back(stored);
  return patched;
}

}  // namespace paxos::storage::detail
