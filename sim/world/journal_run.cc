#include "sim/world/journal_run.h"

#include <algorithm>
#include <array>

#include "paxos/core/unflushed_log.h"
#include "paxos/random.h"
#include "sim/world/disk_image.h"

namespace paxos::sim::detail {

namespace {

using storage::NumberedBatch;
using storage::detail::JournalWriter;
using storage::detail::ShareId;

class JournalRun {
 public:
  JournalRun(std::uint64_t seed, JournalRunCounts& counts) : random_(seed), counts_(counts) {}

  void LiveAndCrash() {
    for (Group& group : groups_)
      if (group.id == ShareId{}) Attach(group);
    for (const Scope scope : {Scope::kAll, Scope::kRollCall}) {
      syncing_ = writer_.TakeRecord(scope);
      StepJournal();
    }
    for (std::uint64_t steps = random_.Below(300); steps > 0; --steps) Step();
    if (random_.Chance(1, 4)) Settle();
    Crash();
  }

 private:
  using Scope = JournalWriter::Scope;
  static constexpr std::size_t kFlushBytes = 1000;

  struct Group {
    ShareId id{};  // that its directory names
    DiskImage database{};
    DiskImage written{};
    DiskImage reported{};
    std::vector<NumberedBatch> batches{};                // all
    std::optional<storage::detail::UnflushedLog> log{};  // none: it does not run
    std::deque<NumberedBatch> flushing{};
    bool hangs = false;
    bool may_be_refused = false;
    bool may_doubt = false;
  };

  static void Apply(const NumberedBatch& batch, DiskImage& image) {
    batch.naming ? image.Apply(*batch.naming, batch.seq) : image.Apply(batch.records, batch.seq);
  }

  void Attach(Group& group) {
    group.id = ++last_id_;
    group.written = group.reported = group.database;
    group.batches.resize(group.database.persisted().value());
    group.hangs = random_.Chance(1, 5);
    group.may_be_refused = group.may_doubt = false;
    writer_.Attach(group.id, {.last = group.database.persisted()});
    const auto to_journal = [this, &group](auto batch) { writer_.Add(group.id, std::move(batch)); };
    const auto to_database = [&group](const auto& batches) {
      group.flushing.insert(group.flushing.end(), batches.begin(), batches.end());
    };
    group.log.emplace(
        storage::detail::UnflushedLog::Options{600, kFlushBytes, to_journal, to_database},
        group.database.ToDurableState());
  }

  void Step() {
    if (random_.Chance(1, 2)) StepJournal();
    Group& group = groups_.at(random_.Below(groups_.size()));
    if (!group.log) return;
    if (random_.Chance(2, 3)) Write(group);
    if (random_.Chance(1, 20)) group.log->Flush();
    if (random_.Chance(1, 3)) SyncDatabase(group);
    JudgeReads(group);
    std::size_t held = 0;
    for (const auto& batch : writer_.shares().at(group.id).batches)
      for (const Record& record : batch.records) held += RecordBytes(record);
    PAXOS_CHECK("D2", held <= 4 * kFlushBytes, held);
  }

  void Write(Group& group) {
    NumberedBatch batch{group.written.persisted().next()};
    const Slot next = group.written.chosen_prefix().next();
    const Ballot ballot{batch.seq.value(), NodeId{1}};
    const std::string padding(random_.Chance(1, 20) ? 600 : 0, '.');
    const SharedEntry entry(Entry{ballot, {}, {std::to_string(random_.Next()) + padding}});
    if (random_.Chance(1, 30)) {
      batch.naming = SnapshotNaming{{.mark = next}, next};
    } else if (random_.Chance(1, 5)) {
      batch.records = {LearnedRecord{next, entry}, ChosenMarkRecord{next}};
    } else {
      batch.records = {AcceptedRecord{next + random_.Below(2), ballot, entry}};
      if (group.written.Find(next) != nullptr && random_.Chance(2, 3))
        batch.records.emplace_back(ChosenMarkRecord{next});
    }
    Apply(batch, group.written);
    group.batches.push_back(batch);
    group.log->Add(std::move(batch), random_.Chance(1, 50));
  }

  void SyncDatabase(Group& group) {
    if (group.flushing.empty() || group.hangs) return;
    for (std::uint64_t count = random_.Between(1, group.flushing.size()); count > 0; --count) {
      Apply(group.flushing.front(), group.database);
      group.flushing.pop_front();
    }
    writer_.OnFlushed(group.id, group.database.persisted());
    group.log->OnFlushed(group.database.persisted());
    Report(group, group.database.persisted());
  }

  // Begins a sync, or ends it.
  void StepJournal() {
    if (!syncing_) {
      begins_generation_ = random_.Chance(1, 20);
      const Scope other = random_.Chance(1, 10) ? Scope::kRollCall : Scope::kNews;
      if (writer_.has_news())
        syncing_ = writer_.TakeRecord(begins_generation_ ? Scope::kAll : other);
      return;
    }
    if (std::exchange(begins_generation_, false)) generation_.clear();
    const auto& shares = generation_.emplace_back(*std::exchange(syncing_, {})).shares;
    for (Group& group : groups_) {
      const auto share = shares.find(group.id);
      if (!group.log || share == shares.end() || share->second.batches.empty()) continue;
      group.log->OnJournaled(share->second.last);
      Report(group, share->second.last);
    }
  }

  static void Report(Group& group, PersistSeq seq) {
    while (group.reported.persisted() < seq)
      Apply(group.batches.at(group.reported.persisted().value()), group.reported);
  }

  static void JudgeReads(const Group& group) {
    for (Slot slot{1}; slot <= group.written.last_slot(); ++slot) {
      const SharedEntry* const found = group.log->FindChosen(slot);
      const bool is_owed =
          slot > group.database.chosen_prefix() && slot <= group.reported.chosen_prefix();
      PAXOS_CHECK("D1", is_owed == (found != nullptr), slot);
      if (is_owed) PAXOS_CHECK("D1", *found == group.reported.Find(slot)->entry, slot);
    }
  }

  void Settle() {
    for (Group& group : groups_) {
      if (!group.log || group.hangs) continue;
      while (!group.flushing.empty()) SyncDatabase(group);
      while (syncing_ || writer_.has_news()) StepJournal();
      PAXOS_CHECK("D1", group.reported.persisted() == group.written.persisted(), group.id);
    }
  }

  void Crash() {
    if (syncing_ && random_.Chance(1, 2)) StepJournal();
    auto content = ReadWithDamage().value_or(storage::detail::JournalContent{});
    for (Group& group : groups_) {
      group.log.reset();
      group.flushing.clear();
      if (random_.Chance(1, 5)) continue;  // its directory cannot be opened this time
      Replay(group, content.shares);
      content.shares.erase(std::exchange(group.id, {}));
    }
    writer_ = JournalWriter(std::move(content));
    begins_generation_ = true;
  }

  Result<storage::detail::JournalContent> ReadWithDamage() {
    const std::uint64_t first = generation_.front().number;
    const std::uint64_t first_lost = first + random_.Below(generation_.size());
    const std::uint64_t lost = random_.Chance(1, 2) ? 0 : random_.Between(1, 3);
    const bool ends_badly =
        first_lost + lost > generation_.back().number || (syncing_ && random_.Chance(1, 2));
    storage::detail::JournalReader reader(first);
    for (const auto& record : generation_) {
      const bool is_lost = record.number >= first_lost && record.number < first_lost + lost;
      if (!is_lost) reader.Take(*Decode<storage::detail::JournalRecord>(Encode(record)));
      for (Group& group : groups_) {
        const auto share = record.shares.find(group.id);
        const bool has_votes = share != record.shares.end() && !share->second.batches.empty();
        group.may_be_refused |= is_lost && (has_votes || record.number == first);
        group.may_doubt |= ends_badly || lost > 1;
      }
    }
    if (ends_badly) reader.OnUnknownLoss();
    return reader.Finish(first);
  }

  void Replay(Group& group, const storage::detail::JournalShares& shares) {
    const auto share = shares.find(group.id);
    const auto batches = share != shares.end()
                             ? BatchesToReplay(share->second, group.database.persisted())
                             : Status(ErrorCode::kDamaged, "it has no share");
    PAXOS_CHECK("H1", batches.has_value() || group.may_be_refused, group.id);
    counts_.refused += batches ? 0 : 1;
    if (!batches) return;
    for (const NumberedBatch& batch : *batches) {
      const NumberedBatch& written = group.batches.at(group.database.persisted().value());
      PAXOS_CHECK("A1", batch.records == written.records && !written.naming, batch.seq);
      Apply(batch, group.database);
    }
    const bool doubts = share->second.is_in_doubt;
    PAXOS_CHECK("N2", !doubts || group.may_doubt, group.id);
    PAXOS_CHECK("D1", doubts || group.database.persisted() >= group.reported.persisted(), group.id);
    counts_.replayed += batches->empty() ? 0 : 1;
    counts_.in_doubt += doubts ? 1 : 0;
  }

  Random random_;
  JournalRunCounts& counts_;
  std::array<Group, 4> groups_;
  ShareId last_id_;
  JournalWriter writer_;
  std::vector<storage::detail::JournalRecord> generation_;
  std::optional<storage::detail::JournalRecord> syncing_;
  bool begins_generation_ = true;
};

}  // namespace

void RunOnJournal(std::uint64_t seed, JournalRunCounts& counts) {
  JournalRun run(seed, counts);
  for (int life = 0; life < 5; ++life) run.LiveAndCrash();
}

}  // namespace paxos::sim::detail
