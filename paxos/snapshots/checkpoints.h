// The part of a replica that says when a machine on disk (paxos/disk_state.h) commits, and that
// pauses the machine until the log's disk allows it.
//
// [K2] The database is never ahead of the log. So before the machine commits behind a slot, or
// switches to a peer's snapshot, the log must durably say that it reaches so far. Until then,
// deliveries and the outcomes that depend on them are held back here, while voting goes on. They
// are bounded like the batches of a slow disk.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "paxos/core/outbox.h"
#include "paxos/options.h"
#include "paxos/output.h"

namespace paxos::detail {

class Checkpoints {
 public:
  explicit Checkpoints(const ReplicaOptions& options);

  // The machine gets this entry, also in a replay.
  void OnDelivered(const Entry& entry);
  void MakeDue() { commands_ = commands_max_; }
  [[nodiscard]] bool IsDue() const { return commands_ >= commands_max_ || bytes_ >= bytes_max_; }
  [[nodiscard]] bool is_pausing() const { return pause_ || planned_; }
  [[nodiscard]] bool IsRestoring() const { return pause_ && pause_->restore; }

  // The machine commits behind `at`, the slot that was delivered last. Not during a pause.
  void Begin(Outbox& outbox, const SnapshotInfo& at);
  // Its state is then saved as a snapshot as well.
  void SaveToo() { pause_->take = pause_->checkpoint; }
  // [C4] Both, in the midst of a turn's deliveries, and after the pause that may be under way.
  void PlanToSave(const SnapshotInfo& at) { planned_ = at; }

  // Each output passes through here, once `disk` has numbered its batches.
  void Pass(Output& output, const OwnDisk& disk);

  friend bool operator==(const Checkpoints&, const Checkpoints&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Checkpoints& c, unsigned /*version*/) {
    ar& Named("commands", c.commands_) & Named("bytes", c.bytes_) & Named("pause", c.pause_) &
        Named("planned", c.planned_);
  }

 private:
  struct Pause {
    std::optional<PersistSeq> until{};  // none: it begins with this turn's output
    // What ends it: see SnapshotWork.
    std::optional<SnapshotInfo> checkpoint{};
    std::optional<SnapshotInfo> take{};
    std::optional<SnapshotInfo> restore{};
    std::vector<Delivery> apply{};
    std::vector<Done> done{};
    friend bool operator==(const Pause&, const Pause&) = default;
    friend PAXOS_SERIALIZE(Pause, until, checkpoint, take, restore, apply, done);
  };

  void PassPause(Output& output, const OwnDisk& disk);
  // All that needs the state of slot `from` or a later one.
  void Hold(Output& output, Slot from = {});
  void Resume(Output& output);

  std::uint64_t commands_max_;
  std::uint64_t bytes_max_;
  std::uint64_t commands_ = 0;  // since the last checkpoint
  std::uint64_t bytes_ = 0;
  std::optional<Pause> pause_;
  std::optional<SnapshotInfo> planned_;
};

}  // namespace paxos::detail
