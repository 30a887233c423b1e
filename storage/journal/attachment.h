// A storage's side of its host's journal: an UnflushedLog between the owner's thread, the journal's
// and the persister's.
#pragma once

#include <atomic>
#include <functional>
#include <vector>

#include "paxos/log/unflushed_log.h"
#include "storage/journal/journal.h"
#include "storage/log/announcer.h"
#include "storage/log/persister.h"

namespace paxos::storage::detail {

class Attachment final : private JournalEvents {
 public:
  // All must outlive it. `on_sync` is as in LevelDbStorage::TimeSyncs.
  struct Owner {
    const LevelDbLog& log;
    Persister& persister;
    Announcer& announcer;
    const std::function<void(Duration)>& on_sync;
    const std::atomic<PersistSeq>& last_to_note;  // a sole voter's last batch
  };

  // `part_bytes`: so much the persister writes with one sync.
  Attachment(Journal& journal, ShareId id, Owner owner, const DurableState& flushed,
             std::size_t part_bytes);
  ~Attachment() override { journal_.Leave(id_); }

  // Waits for the journal. [N1] Then the directory must be marked with the id, before any Add.
  Status Begin(ClusterId cluster, NodeId node);

  // As in UnflushedLog.
  void Add(NumberedBatch batch, bool must_skip);
  void OnFlushed(PersistSeq seq);
  // As Storage::ReadChosen, from the database and from the copies.
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last, std::size_t bytes_max);
  void PutFile(const std::string& name, std::string bytes) {
    journal_.PutFile(id_, name, std::move(bytes));
  }

  // Flushes all, and ends the persister. If the database then has all, `unmark` gets the share, and
  // frees the directory from it. After any failure the journal keeps the share for the next start.
  void End(const std::function<Status(const JournalShare&)>& unmark);

 private:
  void ToJournal(JournaledBatch batch);
  void OnJournaled(PersistSeq seq, Duration sync_time) override;
  void OnGenerationEnding() override;
  void OnIdle() override;
  void OnJournalFailed(const Status& why) override { owner_.announcer.Failed(why); }

  Journal& journal_;
  const ShareId id_;
  ClusterId cluster_{};
  const Owner owner_;
  const std::size_t flush_bytes_;
  paxos::detail::Mutex mutex_;
  UnflushedLog unflushed_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::storage::detail
