#include "paxos/log/log_tail.h"

#include <algorithm>

namespace paxos::storage::detail {

LogTail::LogTail(const DurableState& start)
    : promised_(start.promised),
      ballot_used_(start.ballot_used),
      chosen_prefix_(start.chosen_prefix) {
  for (const AcceptedEntry& vote : start.accepted) Store(vote);
}

void LogTail::Add(const std::vector<Record>& batch) {
  Slot mark;
  for (const Record& record : batch) {
    if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
      promised_ = std::max(promised_, accepted->ballot);  // [A2]
      Store({accepted->slot, accepted->ballot, accepted->entry});
    } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
      Store({learned->slot, Ballot{}, learned->entry});
    } else if (const auto* chosen = std::get_if<ChosenMarkRecord>(&record)) {
      mark = std::max(mark, chosen->prefix);
    } else if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
      promised_ = std::max(promised_, promised->ballot);
    } else {
      ballot_used_ = std::max(ballot_used_, std::get<BallotUsedRecord>(record).ballot);
    }
  }
  MarkChosen(mark);
}

void LogTail::Store(const AcceptedEntry& stored) {
  if (stored.slot > chosen_prefix_) slots_.insert_or_assign(slots_.end(), stored.slot, stored);
}

void LogTail::MarkChosen(Slot prefix) { chosen_prefix_ = std::max(chosen_prefix_, prefix); }

void LogTail::Forget(Slot last) { slots_.erase(slots_.begin(), slots_.upper_bound(last)); }

// The checksum is FNV-1a, of whole numbers in place of bytes. It is stored, so it must not change.
LogHead LogTail::head() const {
  std::uint64_t votes = 0xcbf29ce484222325;
  auto at = slots_.end();  // few slots are above the prefix, and many may be below
  while (at != slots_.begin() && std::prev(at)->first > chosen_prefix_) --at;
  for (; at != slots_.end(); ++at) {
    const Ballot& ballot = at->second.ballot;
    for (const std::uint64_t number : {at->first.value(), ballot.round, ballot.node.value()})
      votes = (votes ^ number) * 0x100000001b3;
  }
  return {promised_, ballot_used_, chosen_prefix_, votes};
}

}  // namespace paxos::storage::detail
