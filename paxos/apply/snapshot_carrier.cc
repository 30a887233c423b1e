#include "paxos/apply/snapshot_carrier.h"

#include "paxos/check.h"
#include "paxos/snapshots/save_purpose.h"

namespace paxos::detail {
namespace {

SnapshotInfo WithReplies(const Applier& applier, SnapshotInfo snapshot) {
  PAXOS_CHECK("F1", snapshot.mark == applier.applied(), snapshot, applier.applied());
  snapshot.replies = applier.reply_digest().value();
  return snapshot;
}

Status AsFailedCheckpoint(const Status& why) {
  return why.WithMessage("a checkpoint of the state machine has failed: " + why.message() +
                         ". Nothing is lost: mend the cause, such as a full disk, and start the "
                         "server again, which replays the log from its last checkpoint");
}

// [H1] A machine on disk that has lost its database replays from the log's beginning, and may meet
// a gap that its own snapshot covers.
bool NeedsOwnSnapshot(const Replica& replica) {
  const Compaction& log = replica.compaction();
  return replica.learner().loss() == Learner::Loss::kState ||
         (log.HasState() && log.newest().mark > replica.learner().reached());
}

// [H1] A read that may succeed later, as when descriptors have run out, says nothing of the data.
bool ShowsDamage(const Status& read) { return !read.ok() && !read.RetryCanHelp(); }

// A snapshot without bytes would be taken for a hollow one.
class NeverEmpty final : public FrozenState {
 public:
  explicit NeverEmpty(std::unique_ptr<FrozenState> state) : state_(std::move(state)) {}

  Status WriteTo(const Sink& sink) override {
    bool is_empty = true;
    Status written = state_->WriteTo([&](std::string_view piece) {
      is_empty = is_empty && piece.empty();
      return sink(piece);
    });
    if (!written.ok() || !is_empty) return written;
    return {ErrorCode::kInternal, "DiskState::FreezeCommitted must give at least one byte"};
  }

 private:
  const std::unique_ptr<FrozenState> state_;
};

}  // namespace

Status SnapshotCarrier::FindCheckpoint(const ReplicaOptions& options, DurableState& durable) {
  if (disk_ == nullptr) return Status::Ok();
  owner_ = NoteOwnerOf(options);
  const Result<std::string> note = disk_->ReadNote();
  if (!note) return note.error().Annotate("read the note in the state machine's database");
  const Result<ReplayStart> start = WhereToGoOn(*note, owner_, durable, storage_);
  if (!start) return start.error();
  durable.checkpoint = start->after;
  lost_database_ = start->loss;
  return Status::Ok();
}

// With a gap in the log, the node could come to install an older snapshot than its disk names.
bool SnapshotCarrier::SkipIfDamaged(DurableState& durable) {
  constexpr std::size_t kReadBytes = 4 * 1024 * 1024;
  const Slot mark = durable.snapshot.mark;
  if (disk_ != nullptr || !storage_.Heals() || mark == Slot{} || durable.forgotten != Slot{})
    return false;
  const Status read = SnapshotLoader::Check(durable.snapshot, storage_);
  if (!ShowsDamage(read) && !prefers_log_) return false;
  for (Slot next{1}; next <= mark;) {
    const auto entries = storage_.ReadChosen(next, mark, kReadBytes);
    if (!entries || entries->empty()) return false;
    next = entries->back().slot.next();
  }
  if (!read.ok()) Note(read);
  durable.snapshot = {};
  return true;
}

Status SnapshotCarrier::RestoreStored(Applier& applier, const SnapshotInfo& snapshot) {
  if (!lost_database_.ok()) return lost_database_;
  if (snapshot.mark == Slot{}) return BeginChanges();
  Status restored;
  if (disk_ == nullptr) {
    restored = SnapshotLoader::Restore(snapshot, machine_, storage_);
  } else if (snapshot.bytes > 0) {
    restored = SnapshotLoader::Restore(snapshot, *disk_, NoteOf(owner_, snapshot), storage_);
  }
  if (!restored.ok()) return restored;
  applier.GoOnBehind(snapshot);
  return BeginChanges();
}

// [K1] So a start notices a database that commits without being told.
Status SnapshotCarrier::BeginChanges() {
  lost_database_ = Status::Ok();
  if (disk_ == nullptr) return Status::Ok();
  return disk_->WriteNote(kNoteBetweenCheckpoints)
      .Annotate("write to the state machine's database");
}

std::optional<Status> SnapshotCarrier::Do(Applier& applier, const StateStep& step) {
  MachineOwner* const owner = applier.owner();
  if (owner != nullptr ? applier.IsLent() : applier.IsSliceOver()) return std::nullopt;
  if (step.restores) return Restore(applier, step.at);
  std::optional<Saved> saved = owner != nullptr ? owner->TakeSaved() : Save(applier, step);
  if (!saved) return std::nullopt;
  if (!*saved) return saved->error();
  if (step.saves) storage_.SaveSnapshot(WithReplies(applier, step.at), **std::move(saved));
  return Status::Ok();
}

Saved SnapshotCarrier::Save(const Applier& applier, const StateStep& step) {
  const Levels& levels = step.at.position.levels;
  const SavingFor purpose({levels.core, step.compares, levels.machine});
  if (!step.commits) return machine_.Freeze();
  // [K3] Another thread may have met damage.
  if (Status failure = applier.failure(); !failure.ok()) return failure;
  PAXOS_CHECK("K4", lost_database_.ok(), lost_database_);
  const SnapshotInfo at = WithReplies(applier, step.at);
  Status committed = disk_->WriteNote(NoteOf(owner_, at));
  if (committed.ok()) committed = disk_->Commit();
  if (!committed.ok()) return AsFailedCheckpoint(committed);
  std::unique_ptr<FrozenState> state;
  if (step.saves) state = std::make_unique<NeverEmpty>(disk_->FreezeCommitted());
  if (Status begun = BeginChanges(); !begun.ok()) return begun;
  return state;
}

// [F1] The state in memory is whole, so a snapshot that is damaged, unreadable or gone is no reason
// to stop: the cluster may need this node for its majority. Any other snapshot than the newest is
// rightly gone, and a reader may name an offset that does not exist.
Result<std::string> SnapshotCarrier::Read(Replica& replica, const SnapshotInfo& snapshot,
                                          std::uint64_t offset, std::size_t bytes_max) {
  Result<std::string> bytes = storage_.ReadSnapshot(snapshot, offset, bytes_max);
  if (bytes.has_value() || !ShowsDamage(bytes.error())) return bytes;
  return offset <= snapshot.bytes ? OnDamaged(replica, snapshot, bytes.error()) : bytes;
}

Status SnapshotCarrier::OnDamaged(Replica& replica, const SnapshotInfo& snapshot,
                                  const Status& error) {
  const Compaction& compaction = replica.compaction();
  if (snapshot.mark == Slot{} || snapshot != compaction.newest()) return error;
  Status why = error.Annotate("the snapshot of slot " + ShortText(snapshot.mark) +
                              " cannot be read, so a new one is written from memory");
  if (compaction.is_newest_damaged()) return why;
  replica.OnSnapshotDamaged();
  failure_ = why;
  is_loss_new_ = true;
  Note(why);
  return why;
}

void SnapshotCarrier::OnEntriesDamaged(Replica& replica, Slot last, const Status& why) {
  if (last <= replica.compaction().forgotten()) return;
  if (!replica.compaction().is_log_damaged()) Note(why);
  replica.OnEntriesDamaged(last);
}

bool SnapshotCarrier::BeginHealing(Replica& replica, const SnapshotInfo& snapshot) {
  if (!storage_.Heals()) return false;
  const Status read =
      lost_database_.ok() ? SnapshotLoader::Check(snapshot, storage_) : lost_database_;
  if (!ShowsDamage(read)) return false;
  Note(read);
  replica.OnSnapshotDamaged();
  replica.BeginHealing(Learner::Loss::kState);
  return true;
}

void SnapshotCarrier::Note(const Status& damage) {
  ++damage_.found;
  damage_.last = damage.message();
}

DamageStatus SnapshotCarrier::damage(const Replica& replica) const {
  return {damage_.found, damage_.last, replica.compaction().IsDamaged(), replica.IsHealing()};
}

void SnapshotCarrier::OnSaved(const SnapshotInfo& snapshot) {
  saved_.push_back(snapshot);
  if (snapshot.bytes > 0) refused_ = {};
  unsaved_ = {};
}

void SnapshotCarrier::OnLost(Replica& replica, Instant now, Slot mark, const Status& why) {
  const bool is_own = replica.compaction().IsTaking(mark);
  const bool is_refused = why.code() == ErrorCode::kInternal && is_own;
  const bool is_harmless = why.reason() == ErrorReason::kNotComparable;
  replica.OnSnapshotLost(now, mark);
  if (why.code() == ErrorCode::kTimeout || is_harmless) replica.OnSnapshotTimedOut();
  if (is_refused || is_harmless) refused_ = {mark, why};
  if (is_harmless) return;
  if (is_refused) replica.AskForSnapshot();  // so the verdict ends when the state fits again
  if (is_own) unsaved_ = is_refused ? Status::Ok() : why;
  if (!is_own) unloaded_ = {mark, why};
  failure_ = why;
  is_loss_new_ = true;
}

// A snapshot that was for a backup or a peer may never be tried again.
void SnapshotCarrier::ForgetPastLosses(const Replica& replica, Instant now) {
  const Compaction& log = replica.compaction();
  if (!unsaved_.ok() && !log.IsTaking() && !log.IsPausing(now)) unsaved_ = {};
  if (!unloaded_.why.ok() && unloaded_.mark <= replica.learner().reached()) unloaded_ = {};
}

// The state must not jump while anything of before waits for it. This starves no snapshot: if
// slots keep coming, the log overtakes the snapshot, which is then dropped.
bool SnapshotCarrier::TakeInSaved(Replica& replica, Instant now, const Applier& applier,
                                  const Backlog& backlog) {
  ForgetPastLosses(replica, now);
  if (backlog.IsRestoring() || applier.IsLent()) return false;
  if (!loader_.IsIdle()) {
    const bool would_jump = loader_.snapshot().mark > replica.learner().reached();
    if (would_jump && (backlog.HasWork() || applier.has_reports_left())) return false;
    return TakeInLoaded(replica, now);
  }
  is_reloading_ = saved_.empty() && now >= next_reload_ && NeedsOwnSnapshot(replica);
  if (is_reloading_) return Load(replica.compaction().newest());
  if (saved_.empty()) return false;
  const SnapshotInfo snapshot = saved_.front();
  saved_.pop_front();
  if (snapshot.mark > replica.learner().reached()) return Load(snapshot);
  replica.OnSnapshotSaved(now, snapshot);
  return true;
}

// Always true, so that the node looks again: the load may be ready at once.
bool SnapshotCarrier::Load(const SnapshotInfo& snapshot) {
  if (disk_ != nullptr)
    loader_.Begin(snapshot, *disk_, NoteOf(owner_, snapshot), storage_);
  else
    loader_.Begin(snapshot, machine_, storage_);
  return true;
}

bool SnapshotCarrier::TakeInLoaded(Replica& replica, Instant now) {
  constexpr Duration kBetweenReloads = std::chrono::seconds{10};
  if (!loader_.IsReady() || is_loaded_told_) return false;
  const SnapshotInfo snapshot = loader_.snapshot();
  const Status status = loader_.status();
  if (!status.ok() || (is_reloading_ && replica.MayReplaceSnapshot(snapshot.mark))) {
    loader_.Drop(storage_);  // the log that is here stays
    if (snapshot == replica.compaction().newest())
      next_reload_ = now + kBetweenReloads + TimeToHandle(snapshot);
    if (!is_reloading_) OnLost(replica, now, snapshot.mark, status);
    if (is_reloading_ && !status.ok()) unloaded_ = {snapshot.mark, status};
    return true;
  }
  is_loaded_told_ = true;
  replica.OnSnapshotSaved(now, snapshot);
  return true;
}

Status SnapshotCarrier::OnDecision(Applier& applier, SnapshotWork& decision) {
  is_loaded_told_ = false;
  if (!decision.restore) {  // the log was faster
    loader_.Drop(storage_);
    return Status::Ok();
  }
  if (disk_ != nullptr) return Status::Ok();  // [K2] the switch waits in the backlog
  return Restore(applier, *std::exchange(decision.restore, std::nullopt));
}

Status SnapshotCarrier::Restore(Applier& applier, const SnapshotInfo& snapshot) {
  PAXOS_CHECK("WORKER", !applier.IsLent(), snapshot);
  Status restored = loader_.PutInto(machine_, storage_);
  if (!restored.ok()) return restored;
  applier.GoOnBehind(snapshot);
  return BeginChanges();
}

}  // namespace paxos::detail
