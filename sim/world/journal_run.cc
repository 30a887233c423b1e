#include "sim/world/journal_run.h"

#include "sim/world/shared_journal.h"

namespace paxos::sim::detail {
namespace {

storage::NumberedBatch DrawBatchAfter(const DiskImage& written, Random& random) {
  storage::NumberedBatch batch{written.persisted().next()};
  const Slot next = written.chosen_prefix().next();
  const Ballot ballot{batch.seq.value(), NodeId{1}};
  const std::string padding(random.Chance(1, 20) ? SharedJournal::kBatchBytesMax : 0, '.');
  const SharedEntry entry(Entry{ballot, {}, {std::to_string(random.Next()) + padding}});
  if (random.Chance(1, 30)) {
    batch.naming = SnapshotNaming{{.mark = next}, next};
  } else if (random.Chance(1, 10)) {
    batch.records = {PromisedRecord{ballot}};
  } else if (random.Chance(1, 20)) {
    batch.records = {BallotUsedRecord{ballot}};
  } else if (random.Chance(1, 5)) {
    batch.records = {LearnedRecord{next, entry}, ChosenMarkRecord{next}};
  } else {
    batch.records = {AcceptedRecord{next + random.Below(2), ballot, entry}};
    if (written.Find(next) != nullptr && random.Chance(2, 3))
      batch.records.emplace_back(ChosenMarkRecord{next});
  }
  return batch;
}

void StepAnyGroup(SharedJournal& journal, Random& random) {
  if (random.Chance(1, 2)) journal.StepJournal();
  SharedJournal::Group& group = journal.groups().at(random.Below(SharedJournal::kGroups));
  if (!group.log) return;
  if (random.Chance(2, 3)) journal.Add(group, DrawBatchAfter(group.written, random));
  if (random.Chance(1, 20)) group.log->Flush();
  if (random.Chance(1, 3)) journal.SyncDatabase(group);
  journal.Judge(group);
}

}  // namespace

void RunOnJournal(std::uint64_t seed, JournalRunCounts& counts) {
  Random random(seed);
  SharedJournal journal(random, SharedJournal::Faults::kCrashesAndDamage, counts);
  for (int life = 0; life < 5; ++life) {
    journal.Start();
    for (std::uint64_t steps = random.Below(300); steps > 0; --steps) StepAnyGroup(journal, random);
    if (random.Chance(1, 4)) journal.Settle();
    journal.Crash();
  }
}

}  // namespace paxos::sim::detail
