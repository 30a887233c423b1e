// A run of several groups' logs on one machine's journal. The seed draws their batches, the order
// of all syncs, new generations, databases that hang, crashes, and damage to the journal. The
// groups run no protocol: each is judged against a DiskImage, by what paxos::Storage promises.
//
//  - [D1] A start finds every batch that was reported as durable, unless its record is bad, or the
//    group is refused [N1] or in doubt [N2]. A group whose database works gets all its reports.
//  - [H1] After a bad record a group has its promise, its ballot and its commit index. Each chosen
//    slot has the chosen entry or is missing, and is missing only if a lost batch could have
//    written it. The group is in doubt if, and only if, it lacks a vote above its commit index.
//  - [H1] One bad record in the middle harms only its own groups. A group is refused only if a
//    generation has lost its first record.
//  - Exactly the slots that are durably chosen can be read, each with its entry.
//  - A database that hangs keeps only a bounded share of the journal.
#pragma once

#include <cstdint>

namespace paxos::sim::detail {

// Of groups at starts.
struct JournalRunCounts {
  int replayed = 0;
  int refused = 0;
  int in_doubt = 0;
  int healed = 0;  // has lost batches, and is not in doubt
};

void RunOnJournal(std::uint64_t seed, JournalRunCounts& counts);

}  // namespace paxos::sim::detail
