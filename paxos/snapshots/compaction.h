// When the state is to be saved, and how much of the log can go once it is [F1]. Liveness only:
// what may be forgotten at all is for the snapshot's mark to say.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/core/record.h"
#include "paxos/core/snapshot.h"
#include "paxos/options.h"
#include "paxos/time.h"

namespace paxos {

class Compaction {
 public:
  // `log_bytes`: of the chosen entries that are stored.
  Compaction(const ReplicaOptions& options, const DurableState& durable, std::uint64_t log_bytes);

  // The one that a start would begin with; mark 0: none.
  [[nodiscard]] const SnapshotInfo& newest() const { return newest_; }
  // Whether it has a state for peers and backups: there is one, and it is not hollow.
  [[nodiscard]] bool HasState() const {
    return newest_.mark != Slot{} && (!is_on_disk_ || newest_.bytes > 0);
  }
  // It cannot be read. The next one is due at once, even if it has the same mark.
  [[nodiscard]] bool is_newest_damaged() const { return is_newest_damaged_; }
  // [H1] Entries cannot be read. The next snapshot is due at once, and all before it is forgotten.
  [[nodiscard]] bool is_log_damaged() const { return damaged_up_to_ > forgotten_; }
  [[nodiscard]] bool IsDamaged() const { return is_newest_damaged_ || is_log_damaged(); }
  [[nodiscard]] bool CutsDamage(Slot mark) const {
    return is_log_damaged() && mark >= damaged_up_to_;
  }
  // The newest snapshot would do as that next one.
  [[nodiscard]] bool CoversDamage(Slot prefix) const {
    return is_log_damaged() && !is_newest_damaged_ && !taken_ && newest_.mark == prefix;
  }
  // Slots up to here are no longer stored.
  [[nodiscard]] Slot forgotten() const { return forgotten_; }

  // An entry behind the newest snapshot was replayed, or delivered for the first time.
  void OnReplayed(std::size_t bytes) { since_mark_ += bytes; }
  void OnDelivered(Slot slot, std::size_t bytes);

  // Whether the state should be saved now. Nodes take turns, so that a quorum is undisturbed. The
  // next snapshot replaces the newest one and the log behind it, so it waits for whoever reads
  // them.
  [[nodiscard]] bool IsDue(Instant now) const;
  // Whether it could be saved now, without disturbing another snapshot or its readers.
  [[nodiscard]] bool IsFree(Instant now) const {
    return !taken_ && !IsPausing(now) && !IsPulled(now);
  }
  // It is not free, but only for a time: nothing is being saved.
  [[nodiscard]] bool IsWaiting(Instant now) const { return !taken_ && !IsFree(now); }
  // A part of the newest snapshot was read.
  void OnPulled(Instant now);
  // A part of it could not be read.
  void OnDamaged() { is_newest_damaged_ = true; }
  // Entries up to `last` could not, and perhaps others up to the chosen `prefix`.
  void OnLogDamaged(Slot last, Slot prefix) {
    if (last > damaged_up_to_) damaged_up_to_ = prefix;
  }
  // A peer fetched entries that only the disk still has, or will once it has loaded a snapshot.
  void OnFetched(Instant now);
  // Somebody wants a snapshot as soon as there is anything new. One that is being saved counts as
  // the answer: whoever needs a later one asks again after it.
  void Ask() { is_asked_for_ = !taken_; }
  // [U2] The node is about to stop. Snapshots cut no log from here on: if the program's Snapshot
  // leaves something out, only the log can bring that back.
  void KeepLog() { keeps_log_ = true; }
  // The last one could not be saved, and it is too early for the next try.
  [[nodiscard]] bool IsPausing(Instant now) const { return now < next_try_; }

  // The state behind `mark`, the slot delivered last, is being saved.
  void OnTaken(Slot mark) {
    taken_ = Taken{mark, delivered_bytes_, since_mark_};
    is_asked_for_ = false;
  }
  [[nodiscard]] bool IsTaking() const { return taken_.has_value(); }
  [[nodiscard]] bool IsTaking(Slot mark) const { return taken_ && taken_->mark == mark; }

  // ---- for a machine on disk [K1]
  // It commits behind `at`, the slot delivered last.
  void OnCheckpoint(const SnapshotInfo& at) { checkpoint_ = Checkpoint{at, delivered_bytes_}; }
  // While IsDue: whether a hollow snapshot would not do, since somebody waits for the state, or the
  // log fills and no checkpoint can be used.
  [[nodiscard]] bool NeedsState(Slot delivered) const;
  // As OnTaken, of the last checkpoint, which must be committed. None: it cannot be used.
  std::optional<SnapshotInfo> TakeHollow(Slot delivered);

  // ---- what became of the snapshot that was being saved
  // It was not saved: it is tried again after a while.
  void OnLost(Instant now);
  // The try itself took that long, so the next one need not wait.
  void EndPause() { next_try_ = Instant{}; }
  // It was, and equals the newest snapshot, whose damaged bytes it has replaced. The log stays.
  void OnRewritten();
  // It was: `snapshot` is the newest from now on. Returns how many bytes of entries can go;
  // forgotten() says up to where.
  std::uint64_t OnSaved(const SnapshotInfo& snapshot);
  // One of a peer's has taken the place of the log up to its mark.
  void OnInstalled(const SnapshotInfo& snapshot);
  // The same for a node that heals, whose log goes on behind it. The bytes count until the next
  // cut.
  void OnInstalledBelow(const SnapshotInfo& snapshot, Slot prefix);

  friend bool operator==(const Compaction&, const Compaction&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Compaction& c, unsigned /*version*/) {
    ar& Named("newest", c.newest_) & Named("forgotten", c.forgotten_) &
        Named("delivered_bytes", c.delivered_bytes_) &
        Named("forgotten_bytes", c.forgotten_bytes_) & Named("since_mark", c.since_mark_) &
        Named("due_at", c.due_at_) & Named("taken", c.taken_) & Named("milestones", c.milestones_) &
        Named("pulled_until", c.pulled_until_) & Named("log_needed_until", c.log_needed_until_) &
        Named("next_try", c.next_try_) & Named("is_asked_for", c.is_asked_for_) &
        Named("is_newest_damaged", c.is_newest_damaged_) &
        Named("damaged_up_to", c.damaged_up_to_) & Named("keeps_log", c.keeps_log_) &
        Named("uncut_bytes", c.uncut_bytes_);
    if (c.is_on_disk_) ar& Named("checkpoint", c.checkpoint_);
  }

 private:
  struct Taken {
    Slot mark{};
    std::uint64_t delivered_bytes = 0;  // then
    std::uint64_t since_mark = 0;
    friend bool operator==(const Taken&, const Taken&) = default;
    friend PAXOS_SERIALIZE(Taken, mark, delivered_bytes, since_mark);
  };
  // A slot where the log can be cut, and how many bytes lie before it.
  struct Milestone {
    Slot slot{};
    std::uint64_t delivered_bytes = 0;
    friend bool operator==(const Milestone&, const Milestone&) = default;
    friend PAXOS_SERIALIZE(Milestone, slot, delivered_bytes);
  };

  struct Checkpoint {
    SnapshotInfo at{};
    std::uint64_t delivered_bytes = 0;
    friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
    friend PAXOS_SERIALIZE(Checkpoint, at, delivered_bytes);
  };

  [[nodiscard]] bool MayTakeHollow(Slot delivered) const;
  [[nodiscard]] bool IsPulled(Instant now) const {
    return now < pulled_until_ && (!is_on_disk_ || HasState());
  }
  // How much log is worth a snapshot.
  [[nodiscard]] std::uint64_t Interval() const;
  // How much log may gather while a snapshot waits for readers.
  [[nodiscard]] std::uint64_t Patience() const;

  std::uint64_t log_bytes_min_;
  std::uint64_t log_bytes_max_;
  std::uint64_t covered_bytes_;
  Duration pull_pause_max_;
  bool is_on_disk_;

  SnapshotInfo newest_;
  Slot forgotten_;
  std::uint64_t delivered_bytes_;      // of all entries, counted from some slot on
  std::uint64_t forgotten_bytes_ = 0;  // those of them that are forgotten
  std::uint64_t since_mark_ = 0;       // those behind the newest snapshot
  std::uint64_t due_at_ = 0;           // when so many are
  std::optional<Taken> taken_;         // the state that is being saved
  std::deque<Milestone> milestones_;   // behind forgotten_
  Checkpoint checkpoint_;              // the last one of this process
  Instant pulled_until_{};
  Instant log_needed_until_{};
  Instant next_try_{};
  bool is_asked_for_ = false;
  bool is_newest_damaged_ = false;
  Slot damaged_up_to_;
  bool keeps_log_ = false;
  std::uint64_t uncut_bytes_ = 0;  // that the snapshots of earlier stops have left in the log
};

}  // namespace paxos
