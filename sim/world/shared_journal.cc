#include "sim/world/shared_journal.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "paxos/check.h"
#include "paxos/log/journal_gaps.h"

namespace paxos::sim::detail {
namespace {

using storage::detail::JournalShare;
using storage::detail::PatchedTail;

bool HasBatch(const JournalShare& share, PersistSeq seq) {
  return std::ranges::count(share.batches, seq, &storage::detail::JournaledBatch::seq) > 0;
}

// `safe` are the chosen slots that no lost batch could have written.
void JudgeChosenSlots(const PatchedTail& tail, const DiskImage& whole, std::set<Slot> safe) {
  PAXOS_CHECK("C1", tail.head.chosen_prefix <= whole.chosen_prefix(), tail.head.chosen_prefix);
  for (const AcceptedEntry& stored : tail.slots) {
    safe.erase(stored.slot);
    if (stored.slot > tail.head.chosen_prefix) continue;
    PAXOS_CHECK("C1", stored.entry == whole.Find(stored.slot)->entry, stored.slot);
  }
  PAXOS_CHECK("H1", safe.empty(), safe.size());
}

void JudgeHeadAndVotes(const PatchedTail& tail, const DurableState& whole) {
  PAXOS_CHECK("A1", tail.head.promised == whole.promised, tail.head.promised);
  PAXOS_CHECK("P0", tail.head.ballot_used == whole.ballot_used, tail.head.ballot_used);
  PAXOS_CHECK("K2", tail.head.chosen_prefix == whole.chosen_prefix, tail.head.chosen_prefix);
  std::vector<AcceptedEntry> votes = tail.slots;
  std::erase_if(votes, [&](const auto& each) { return each.slot <= whole.chosen_prefix; });
  PAXOS_CHECK("N2", tail.may_lack_votes == (votes != whole.accepted), tail.may_lack_votes);
}

}  // namespace

void SharedJournal::Start() {
  for (Group& group : groups_)
    if (group.id == storage::detail::ShareId{}) Attach(group);
  for (const Scope scope : {Scope::kAll, Scope::kRollCall}) {
    syncing_ = writer_.TakeRecord(scope);
    StepJournal();
  }
}

void SharedJournal::Attach(Group& group) {
  group.id = ++last_id_;
  group.written = group.reported = group.database;
  group.batches.resize(group.database.persisted().value());
  group.hangs = has_damage_ && random_.Chance(1, 5);
  group.may_be_refused = group.may_doubt = group.may_have_gap = group.may_lack_head = false;
  writer_.Attach(group.id, {.last = group.database.persisted()});
  const auto to_journal = [this, &group](auto batch) { writer_.Add(group.id, std::move(batch)); };
  const auto to_database = [&group](const auto& batches) {
    group.flushing.insert(group.flushing.end(), batches.begin(), batches.end());
  };
  group.log.emplace(
      storage::detail::UnflushedLog::Options{kBatchBytesMax, kFlushBytes, to_journal, to_database},
      group.database.ToDurableState());
}

void SharedJournal::Apply(const storage::NumberedBatch& batch, DiskImage& image) {
  batch.naming ? image.Apply(*batch.naming, batch.seq) : image.Apply(batch.records, batch.seq);
}

void SharedJournal::Add(Group& group, storage::NumberedBatch batch) {
  Apply(batch, group.written);
  group.batches.push_back(batch);
  group.log->Add(std::move(batch), random_.Chance(1, 50));
}

bool SharedJournal::IsBusy() const {
  return syncing_ || writer_.has_news() || std::ranges::any_of(groups_, [](const Group& group) {
           return !group.flushing.empty() && !group.hangs;
         });
}

void SharedJournal::StepJournal() {
  if (!syncing_) {
    begins_generation_ = random_.Chance(1, 20);
    const Scope other = random_.Chance(1, 10) ? Scope::kRollCall : Scope::kNews;
    if (writer_.has_news()) syncing_ = writer_.TakeRecord(begins_generation_ ? Scope::kAll : other);
    return;
  }
  if (std::exchange(begins_generation_, false)) generation_.clear();
  const storage::detail::EncodedRecord synced = *std::exchange(syncing_, std::nullopt);
  const auto record = Decode<storage::detail::JournalRecord>(synced.bytes);
  PAXOS_CHECK("D1", record.has_value() && record->number == synced.number, synced.number);
  generation_.push_back(*record);
  const std::map journaled(std::from_range, synced.journaled);
  for (Group& group : groups_) {
    const auto last = journaled.find(group.id);
    if (!group.log || last == journaled.end()) continue;
    group.log->OnJournaled(last->second);
    Report(group, last->second);
  }
}

void SharedJournal::SyncDatabase(Group& group) {
  if (group.flushing.empty() || group.hangs) return;
  for (std::uint64_t count = random_.Between(1, group.flushing.size()); count > 0; --count) {
    Apply(group.flushing.front(), group.database);
    group.flushing.pop_front();
  }
  writer_.OnFlushed(group.id, group.database.persisted());
  group.log->OnFlushed(group.database.persisted());
  Report(group, group.database.persisted());
}

void SharedJournal::Report(Group& group, PersistSeq seq) {
  while (group.reported.persisted() < seq)
    Apply(group.batches.at(group.reported.persisted().value()), group.reported);
}

void SharedJournal::Judge(const Group& group) const {
  for (Slot slot{1}; slot <= group.written.last_slot(); ++slot) {
    const SharedEntry* const found = group.log->FindChosen(slot);
    const bool is_owed =
        slot > group.database.chosen_prefix() && slot <= group.reported.chosen_prefix();
    PAXOS_CHECK("D1", is_owed == (found != nullptr), slot);
    if (is_owed) PAXOS_CHECK("D1", *found == group.reported.Find(slot)->entry, slot);
  }
  std::size_t held = 0;
  for (const auto& batch : writer_.shares().at(group.id).batches)
    for (const Record& record : batch.records) held += RecordBytes(record);
  PAXOS_CHECK("D2", held <= 4 * kFlushBytes, held);
}

void SharedJournal::Settle() {
  for (Group& group : groups_) {
    if (!group.log || group.hangs) continue;
    while (!group.flushing.empty()) SyncDatabase(group);
    while (syncing_ || writer_.has_news()) StepJournal();
    PAXOS_CHECK("D1", group.reported.persisted() == group.written.persisted(), group.id);
  }
}

void SharedJournal::Reattach(Group& group) {
  group.hangs = false;
  group.log->Flush();
  while (!group.flushing.empty()) SyncDatabase(group);
  writer_.Forget(group.id);
  Attach(group);
  while (syncing_ || writer_.has_news()) StepJournal();
}

void SharedJournal::Crash() {
  if (syncing_ && random_.Chance(1, 2)) StepJournal();
  auto content = ReadWithDamage().value_or(storage::detail::JournalContent{});
  for (Group& group : groups_) {
    if (has_damage_ && content.shares.contains(group.id) && random_.Chance(1, 8)) {
      content.shares.at(group.id).head.reset();
      group.may_lack_head = true;
    }
    group.log.reset();
    group.flushing.clear();
    if (has_damage_ && random_.Chance(1, 5)) continue;  // its directory cannot be opened now
    Replay(group, content.shares);
    content.shares.erase(std::exchange(group.id, {}));
  }
  writer_ = storage::detail::JournalWriter(std::move(content));
  begins_generation_ = true;
}

Result<storage::detail::JournalContent> SharedJournal::ReadWithDamage() {
  const std::uint64_t first = generation_.front().number;
  const std::uint64_t first_lost = first + random_.Below(generation_.size());
  const std::uint64_t lost = !has_damage_ || random_.Chance(1, 2) ? 0 : random_.Between(1, 3);
  const bool ends_badly = first_lost + lost > generation_.back().number ||
                          (has_damage_ && syncing_ && random_.Chance(1, 2));
  storage::detail::JournalReader reader(first);
  for (const auto& record : generation_) {
    const bool is_lost = record.number >= first_lost && record.number < first_lost + lost;
    if (!is_lost) reader.Take(record);
    for (Group& group : groups_) {
      const auto share = record.shares.find(group.id);
      const bool has_votes = share != record.shares.end() && !share->second.batches.empty();
      group.may_be_refused |= is_lost && record.number == first;
      group.may_have_gap |= is_lost && has_votes;
      group.may_doubt |= ends_badly || lost > 1;
    }
  }
  if (ends_badly) reader.OnUnknownLoss();
  return reader.Finish(first);
}

void SharedJournal::Replay(Group& group, const storage::detail::JournalShares& shares) {
  const auto share = shares.find(group.id);
  if (share == shares.end()) {
    PAXOS_CHECK("H1", group.may_be_refused, group.id);
    ++counts_.refused;
    return;
  }
  if (const auto batches = BatchesToReplay(share->second, group.database.persisted())) {
    for (const storage::NumberedBatch& batch : *batches) {
      const storage::NumberedBatch& written = group.batches.at(group.database.persisted().value());
      PAXOS_CHECK("A1", batch.records == written.records && !written.naming, batch.seq);
      Apply(batch, group.database);
    }
    counts_.replayed += batches->empty() ? 0 : 1;
  } else {
    ReplayWithGaps(group, share->second);
  }
  const bool doubts = share->second.is_in_doubt;
  PAXOS_CHECK("N2", !doubts || group.may_doubt, group.id);
  PAXOS_CHECK("D1", doubts || group.database.persisted() >= group.reported.persisted(), group.id);
  counts_.in_doubt += doubts ? 1 : 0;
}

// The database then gets the lost batches too, as if the group had healed and recovered.
void SharedJournal::ReplayWithGaps(Group& group, const JournalShare& share) {
  PAXOS_CHECK("H1", group.may_have_gap, group.id);
  const PatchedTail tail = ReplayPastGaps(share, group.database.ToDurableState());
  DiskImage& whole = group.database;
  std::set<Slot> safe;
  std::set<Slot> written;  // since the last lost batch
  for (const AcceptedEntry& vote : whole.ToDurableState().accepted) written.insert(vote.slot);
  while (whole.persisted() < share.last) {
    const storage::NumberedBatch& batch = group.batches.at(whole.persisted().value());
    Apply(batch, whole);
    for (const Record& record : batch.records) {
      if (const auto* vote = std::get_if<AcceptedRecord>(&record)) written.insert(vote->slot);
      if (const auto* learned = std::get_if<LearnedRecord>(&record)) written.insert(learned->slot);
    }
    if (!HasBatch(share, batch.seq)) written.clear();
    safe.insert(written.begin(), written.upper_bound(whole.chosen_prefix()));
  }
  PAXOS_CHECK("N1", tail.persisted == whole.persisted(), tail.persisted);
  JudgeChosenSlots(tail, whole, safe);
  if (share.head)
    JudgeHeadAndVotes(tail, whole.ToDurableState());
  else
    PAXOS_CHECK("N2", group.may_lack_head && tail.may_lack_votes, group.id);
  ++(tail.may_lack_votes ? counts_.in_doubt : counts_.healed);
}

}  // namespace paxos::sim::detail
