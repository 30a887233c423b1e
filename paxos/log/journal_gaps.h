// What is left of a group's log when bad records of the journal have taken some of its batches
// [H1]. There is no I/O here, so the real replay and the simulated one go by the same rules.
//
//   batch     4              5 (lost)                 6
//   records   vote x in 7    learned y in 7, mark 7   vote z in 8, mark 8
//
// A lost batch may have replaced any slot that was not chosen before it. So such a slot is lost,
// unless a later batch writes it again. Above, the mark of batch 6 would otherwise make x chosen,
// which has lost to y. Slot 7 is left out, and the node fetches it from a peer.
//
// The share's head gives back the promise, the ballot and the commit index. It also shows whether
// the votes above the commit index are all there. If not, the node is in doubt [N2].
#pragma once

#include <vector>

#include "paxos/log/journal_records.h"

namespace paxos::storage::detail {

// It takes the place of all that a database holds above its chosen prefix.
struct PatchedTail {
  PersistSeq persisted{};
  LogHead head{};
  std::vector<AcceptedEntry> slots{};  // ascending; chosen slots that are not here are lost
  // [N2] A vote above the prefix is lost, or the share has no head that would tell. The votes in
  // `slots` were all cast, but some may have been replaced since.
  bool may_lack_votes = false;
};

// For a share that BatchesToReplay refuses. `flushed` is what the database holds.
PatchedTail ReplayPastGaps(const JournalShare& share, const DurableState& flushed);

}  // namespace paxos::storage::detail
