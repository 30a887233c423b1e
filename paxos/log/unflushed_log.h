// The end of a group's log that its own database lacks, and the way that each batch takes.
//
// A small batch goes to the host's journal, and is durable there. A copy stays here, and is later
// *flushed* to the database with many others. Any other batch skips the journal, and is flushed at
// once with the copies before it. Later batches enter the journal only after that flush, so
// whatever the journal has stored, all earlier batches are durable too [D1].
//
// A batch that activates a snapshot, changes the members or needs a newer format skips the journal
// too, so that a replay never has to repeat these steps.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <vector>

#include "paxos/log/journal_records.h"

namespace paxos::storage::detail {

class UnflushedLog {
 public:
  struct Options {
    std::size_t batch_bytes_max = 0;  // larger batches skip the journal
    // So many bytes of copies are flushed. If four times as many wait, all batches skip the
    // journal, so a database that hangs stops its group before it fills the memory.
    std::size_t flush_bytes = 0;
    // Neither may call back.
    std::function<void(JournaledBatch)> to_journal{};
    std::function<void(std::vector<NumberedBatch>)> to_database{};
  };

  // `flushed` is what the database holds.
  UnflushedLog(Options options, const DurableState& flushed);

  // A batch that names a snapshot always skips the journal [F1].
  void Add(NumberedBatch batch, bool must_skip);
  // Does nothing if the copies have fewer bytes.
  void Flush(std::size_t bytes_min = 0);
  void OnJournaled(PersistSeq seq);
  void OnFlushed(PersistSeq seq);

  // Null unless the slot is durably marked as chosen, and the database lacks that mark.
  [[nodiscard]] const SharedEntry* FindChosen(Slot slot) const;

 private:
  struct Unflushed {
    std::size_t bytes = 0;
    Slot prefix{};  // after it
  };

  const Options options_;
  PersistSeq flushed_;
  PersistSeq last_skipping_{};
  std::deque<Unflushed> unflushed_;  // each batch after `flushed_`
  std::size_t unflushed_bytes_ = 0;
  std::vector<NumberedBatch> copies_;  // that the database was not given yet
  std::size_t copied_bytes_ = 0;
  std::vector<JournaledBatch> held_back_;  // until `last_skipping_` is flushed
  LogTail tail_;                           // above the database's chosen prefix
  Slot journaled_prefix_{};
};

}  // namespace paxos::storage::detail
