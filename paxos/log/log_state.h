// What a stored log adds up to, and which batches it may be given. The real disk and the simulated
// one both go by this, so a batch that would end a server also ends a simulation.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "paxos/check.h"
#include "paxos/codec/archive.h"
#include "paxos/core/record.h"
#include "paxos/core/snapshot.h"
#include "paxos/types.h"

namespace paxos::storage {

using Seal = std::uint32_t;  // a stored value's checksum

// What a log adds up to, but for the slots' values; and sums over those values, so that a slot that
// is missing, older than it should be or someone else's shows up at the next start. It is the meta
// record, rewritten with every group of batches.
//
// A value's own checksum cannot tell that: the value a slot held before is well-formed too, and a
// table file or a log file that went missing brings it back.
struct LogSummary {
  static constexpr const char* kName = "LogSummary";
  PersistSeq persisted{};
  Ballot promised{};
  Ballot ballot_used{};
  Slot chosen_prefix{};
  // chain(0) = 0, chain(s) = crc32c(seal of slot s, chain(s - 1)): here chain(chosen_prefix).
  // It skips the slots that a mended log has lost [H1].
  Seal chain = 0;
  // The slots above the prefix: how many are stored, and the sum of their seals. They come and are
  // replaced in any order, so no chain can run through them.
  std::uint64_t above_count = 0;
  std::uint64_t above_sum = 0;
  std::uint64_t log_bytes = 0;  // DurableState's
  friend bool operator==(const LogSummary&, const LogSummary&) = default;
};

template <class Archive>
void serialize(Archive& ar, LogSummary& s, unsigned /*version*/) {
  ar& Named("persisted", s.persisted) & Named("promised", s.promised) &
      Named("ballot_used", s.ballot_used) & Named("prefix", s.chosen_prefix) &
      Named("chain", s.chain) & Named("above_count", s.above_count) &
      Named("above_sum", s.above_sum) & Named("log_bytes", s.log_bytes);
}

// Where a log begins that was cut: behind `naming.forgotten`, with the state of the snapshot [F1].
// Stored under a key of its own, and only in logs that have a snapshot.
struct LogBase {
  static constexpr const char* kName = "LogBase";
  SnapshotNaming naming{};
  Seal chain = 0;  // chain(naming.forgotten)
  friend bool operator==(const LogBase&, const LogBase&) = default;
};

PAXOS_SERIALIZE(LogBase, naming, chain);

Seal ExtendChain(Seal chain, Seal next_slot);

// Keeps a summary in step with the records that are written.
class LogState {
 public:
  // A stored value as the sums see it.
  struct StoredSlot {
    Seal seal = 0;
    std::uint64_t bytes = 0;  // EncodedSizeBound of the entry
  };

  // What the chosen slots add up to, up to one of them.
  struct Milestone {
    Slot slot{};
    Seal chain = 0;
    std::uint64_t bytes = 0;  // of entries, counted from some slot on
  };

  LogState() = default;
  // As a summary and the slots above its prefix say that it is.
  LogState(const LogSummary& summary, std::map<Slot, StoredSlot> above, const LogBase& base = {});

  const LogSummary& summary() const { return summary_; }
  const LogBase& base() const { return base_; }

  // A whole batch. `write` stores an AcceptedEntry, and returns its seal.
  template <class Write>
  void Add(const std::vector<Record>& batch, PersistSeq seq, Write write);
  // A batch that names a snapshot. `read` is asked for some of the slots that are forgotten by it,
  // and has none for a slot that was lost.
  using Read = std::function<Result<std::optional<StoredSlot>>(Slot)>;
  Status Add(const SnapshotNaming& naming, PersistSeq seq, const Read& read);

  // ---- the steps of a naming [F1]
  // The last milestone up to `slot`, which is chosen and not forgotten; ExtendTo goes on from it.
  Milestone MilestoneUpTo(Slot slot) const;
  static void ExtendTo(Slot slot, const StoredSlot& stored, Milestone* milestone);
  // The log begins behind `at` from now on.
  void Cut(const SnapshotNaming& naming, const Milestone& at);
  // The snapshot takes the place of everything up to its mark, which is above the prefix.
  void Install(const SnapshotNaming& naming);

  // The records of one batch, then EndBatch. Marks come last: they cover the batch's own slots.
  void Promise(const Ballot& ballot);
  void UseBallot(const Ballot& ballot);
  // Whether a record for `slot` changes what is stored. A chosen slot keeps its value (C1), and
  // nobody asks any more in which ballot it was accepted (P3).
  bool Takes(Slot slot) const { return slot > summary_.chosen_prefix; }
  void Store(Slot slot, const StoredSlot& stored);
  void MarkChosen(Slot prefix);
  void EndBatch(PersistSeq seq);

 private:
  // Of all chosen slots, counted as milestones do.
  Milestone Chosen() const { return {summary_.chosen_prefix, summary_.chain, chosen_bytes_}; }

  LogSummary summary_;
  LogBase base_;
  std::uint64_t chosen_bytes_ = 0;
  std::uint64_t forgotten_bytes_ = 0;  // of those, what is forgotten
  std::deque<Milestone> milestones_;   // ascending
  std::map<Slot, StoredSlot> above_;   // above the prefix; at most 2 alpha (P3)
};

template <class Write>
void LogState::Add(const std::vector<Record>& batch, PersistSeq seq, Write write) {
  const auto store = [&](Slot slot, const Ballot& ballot, const SharedEntry& entry) {
    if (Takes(slot))
      Store(slot, {write(AcceptedEntry{slot, ballot, entry}), EncodedSizeBound(*entry)});
  };
  Slot mark;
  Slot last_learned;
  for (const Record& record : batch) {
    if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
      Promise(accepted->ballot);  // [A2] accepting is promising
      store(accepted->slot, accepted->ballot, accepted->entry);
    } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
      store(learned->slot, Ballot{}, learned->entry);
      last_learned = std::max(last_learned, learned->slot);
    } else if (const auto* chosen = std::get_if<ChosenMarkRecord>(&record)) {
      mark = std::max(mark, chosen->prefix);
    } else if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
      Promise(promised->ballot);
    } else {
      UseBallot(std::get<BallotUsedRecord>(record).ballot);
    }
  }
  MarkChosen(mark);
  PAXOS_CHECK("P3", !Takes(last_learned), last_learned);
  EndBatch(seq);
}

}  // namespace paxos::storage
