// The disk of a machine with several groups: one journal, and a database for each group. Its owner
// says when syncs end. Each group's log is judged against a DiskImage, as journal_run.h lists.
#pragma once

#include <array>
#include <deque>
#include <optional>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/log/unflushed_log.h"
#include "sim/world/disk_image.h"
#include "sim/world/journal_run.h"

namespace paxos::sim::detail {

class SharedJournal {
 public:
  static constexpr std::size_t kGroups = 4;
  static constexpr std::size_t kBatchBytesMax = 600;  // larger batches skip the journal

  struct Group {
    storage::detail::ShareId id{};  // that its directory names
    DiskImage database{};
    DiskImage written{};
    DiskImage reported{};
    std::vector<storage::NumberedBatch> batches{};       // all
    std::optional<storage::detail::UnflushedLog> log{};  // none: it does not run
    std::deque<storage::NumberedBatch> flushing{};
    bool hangs = false;  // its database
    bool may_be_refused = false;
    bool may_doubt = false;
    bool may_have_gap = false;
    bool may_lack_head = false;  // as in a journal of release 0.5
  };
  // With damage, a crash loses records and leaves directories that cannot be opened, and some
  // databases hang from the start.
  enum class Faults : std::uint8_t { kCrashes, kCrashesAndDamage };

  // Both references must outlive it.
  SharedJournal(Random& random, Faults faults, JournalRunCounts& counts)
      : random_(random), has_damage_(faults == Faults::kCrashesAndDamage), counts_(counts) {}

  // Attaches the groups, and begins a generation.
  void Start();
  void Add(Group& group, storage::NumberedBatch batch);
  // Begins a sync, or ends it.
  void StepJournal();
  void SyncDatabase(Group& group);
  // Ends all syncs that can end.
  void Settle();
  // The group stops cleanly, and attaches with a new id.
  void Reattach(Group& group);
  // Loses what was not synced, and replays the journal into the databases.
  void Crash();
  void Judge(const Group& group) const;

  [[nodiscard]] bool IsBusy() const;
  std::array<Group, kGroups>& groups() { return groups_; }

 private:
  using Scope = storage::detail::JournalWriter::Scope;
  static constexpr std::size_t kFlushBytes = 1000;

  static void Apply(const storage::NumberedBatch& batch, DiskImage& image);
  static void Report(Group& group, PersistSeq seq);
  void Attach(Group& group);
  Result<storage::detail::JournalContent> ReadWithDamage();
  void Replay(Group& group, const storage::detail::JournalShares& shares);
  void ReplayWithGaps(Group& group, const storage::detail::JournalShare& share);

  Random& random_;
  bool has_damage_;
  JournalRunCounts& counts_;
  std::array<Group, kGroups> groups_;
  storage::detail::ShareId last_id_;
  storage::detail::JournalWriter writer_;
  std::vector<storage::detail::JournalRecord> generation_;
  std::optional<storage::detail::EncodedRecord> syncing_;
  bool begins_generation_ = true;
};

}  // namespace paxos::sim::detail
