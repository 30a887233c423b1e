#include "storage/leveldb_storage.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <exception>
#include <span>
#include <utility>

#include "paxos/check.h"
#include "paxos/core/first_index.h"
#include "paxos/levels.h"
#include "paxos/node.h"
#include "storage/adoption.h"
#include "storage/files/replace_file.h"
#include "storage/journal/attachment.h"
#include "storage/journal/replay.h"
#include "storage/verdict.h"

namespace paxos::storage {
namespace {

// What is logged before free space is looked at again; a log file can be longer than the write
// buffer by as much. Part of the reserve's sum (disk_space.h).
constexpr std::uint64_t PartBytes(const StorageOptions& options) {
  return options.write_buffer_bytes / 8;
}

std::string NameOfGroup(const std::vector<NumberedBatch>& group) {
  const std::string first = ShortText(group.front().seq);
  if (group.size() == 1) return "write batch " + first;
  return "write batch " + first + ".." + ShortText(group.back().seq);
}

std::uint64_t BytesOf(const std::vector<NumberedBatch>& group) {
  std::uint64_t bytes = 0;
  for (const NumberedBatch& batch : group)
    for (const Record& record : batch.records) bytes += RecordBytes(record);
  return bytes;
}

std::uint32_t FormatAt(const Levels& levels) {
  if (levels.core >= kTermsLevel) return kTermsFormat;
  if (levels.core >= kInstanceLevel) return kInstanceFormat;
  if (levels.core >= kComparingLevel) return kComparingFormat;
  return levels.core >= kMembersLevel ? kMembersFormat : kRaisedFormat;
}

// A node may get a configuration before the entry that raised the log for it.
std::uint32_t FormatFor(const Entry& entry) {
  if (const auto levels = RaiseOf(entry)) return FormatAt(*levels);
  if (paxos::detail::IsComparison(entry)) return kComparingFormat;
  if (paxos::detail::IsKeep(entry) || paxos::detail::FirstIndexIn(entry)) return kTermsFormat;
  const std::optional<Configuration> members = ConfigurationOf(entry);
  return members ? FormatAt({.core = paxos::detail::LevelFor(*members)}) : 1;
}

std::uint32_t FormatFor(std::span<const NumberedBatch> group) {
  std::uint32_t format = 1;
  for (const NumberedBatch& batch : group) {
    if (batch.naming) format = std::max(format, FormatAt(batch.naming->snapshot.position.levels));
    for (const Record& record : batch.records) {
      if (const auto* accepted = std::get_if<AcceptedRecord>(&record))
        format = std::max(format, FormatFor(*accepted->entry));
      if (const auto* learned = std::get_if<LearnedRecord>(&record))
        format = std::max(format, FormatFor(*learned->entry));
    }
  }
  return format;
}

DurableState ToDurableState(const LogSummary& summary, const SnapshotNaming& naming,
                            std::vector<AcceptedEntry> accepted) {
  DurableState state;
  state.promised = summary.promised;
  state.ballot_used = summary.ballot_used;
  state.chosen_prefix = summary.chosen_prefix;
  state.accepted = std::move(accepted);
  state.persisted = summary.persisted;
  state.log_bytes = summary.log_bytes;
  state.forgotten = naming.forgotten;
  state.snapshot = naming.snapshot;
  return state;
}

// In any slot that is not known to be chosen, so also during a change from or to a sole voter.
bool VotesAlone(const Replica& replica) {
  const auto is_self = [&](const Membership& voters) {
    return voters.voters().size() == 1 && voters.Lists(replica.options().self);
  };
  const Configurations& members = replica.configurations();
  return is_self(members.voters()) || is_self(members.newest_voters());
}

}  // namespace

Status detail::CreateMark(FileSystem& files, const std::string& path) {
  const Result<std::unique_ptr<File>> file = files.Create(path);
  const Status synced = file ? (*file)->Sync() : file.error();
  return synced.ok() ? files.SyncDirectory(DirectoryOf(path)) : synced;
}

LevelDbStorage::LevelDbStorage(Parts parts, const StorageOptions& options, Post post,
                               const detail::HostParts& host)
    : parts_(std::move(parts)),
      options_(options),
      space_(*parts_.files, parts_.directory, options),
      recovered_(ToDurableState(parts_.log->summary(), parts_.log->base().naming,
                                parts_.log->TakeAccepted())),
      handed_over_(recovered_->persisted),
      format_(parts_.identity.format),
      read_lease_(parts_.identity.read_lease),
      announcer_(std::move(post)),
      check_(parts_.directory, *parts_.env, *parts_.log, *parts_.snapshots,
             [this](const SnapshotInfo& snapshot, const Status& why) {
               announcer_.Tell([snapshot, why](StorageEvents& events) {
                 events.OnSnapshotDamaged(snapshot, why);
               });
             }),
      worker_(host.background_pool, "q-background"),
      persister_({.commit = [this](const auto& group) { return Commit(group); },
                  .tidy = [this] { return Tidy(); },
                  .fail = [this](Status why) { announcer_.Failed(std::move(why)); }},
                 options.anchor_interval, host.log_pool) {
  recovered_->read_lease = read_lease_;
  parts_.env->HideFailedLogSyncs();
  worker_.Do([this, snapshot = recovered_->snapshot] {
    // A mended log may have lost the naming of a later one, which may be the last whole copy.
    if (!parts_.lacks_snapshot) static_cast<void>(parts_.snapshots->RemoveGarbage(snapshot));
    check_.OnNamed(snapshot);
    RemoveForgotten();
  });
}

LevelDbStorage::~LevelDbStorage() {
  announcer_.Silence();
  parts_.snapshots->Stop();
  parts_.log->StopRemoving();
  worker_.Stop();
  if (is_checking_) {  // the last chance to mend from memory
    check_.CheckFiles();
    CheckSmallFiles();
  }
  std::unique_lock lock(ending_mutex_);
  is_ending_ = true;
  lock.unlock();
  if (attachment_) Detach();
  // [N2] From here on the anchor proves where the log ends. If the removal is lost, the next start
  // only waits without need.
  if (persister_.Finish() && has_running_file_ && !parts_.was_interrupted)
    static_cast<void>(parts_.files->Remove(detail::RunningPath(parts_.directory)));
}

Status LevelDbStorage::AttachTo(detail::Journal& journal, std::uint64_t share) {
  attachment_ = std::make_unique<detail::Attachment>(
      journal, detail::ShareId{share},
      detail::Attachment::Owner{*parts_.log, persister_, announcer_, on_sync_, last_to_note_},
      recovered_.value(), PartBytes(options_));
  if (Status begun = attachment_->Begin(parts_.identity.cluster, parts_.identity.node); !begun.ok())
    return begun;
  const std::lock_guard lock(format_mutex_);
  parts_.identity.journal_share = share;
  return RewriteIdentity(std::max(format_, parts_.identity.format), read_lease_);
}

void LevelDbStorage::Detach() {
  attachment_->End([this](const detail::JournalShare& share) {
    if (!Exists(parts_.directory + "/db").value_or(false))
      return Status(ErrorCode::kNotFound, "it has been emptied or unmounted");
    const std::lock_guard lock(format_mutex_);
    parts_.identity.format = std::max(format_, parts_.identity.format);
    parts_.identity.read_lease = read_lease_;
    return FreeFromJournal(share, parts_);
  });
}

detail::PutFile LevelDbStorage::journaled_files() {
  if (!attachment_) return nullptr;
  return std::bind_front(&detail::Attachment::PutFile, attachment_.get());
}

void LevelDbStorage::Start(Node& node) {
  Start(node, [&node] { return VotesAlone(node.replica()); });
}

void LevelDbStorage::Start(StorageEvents& events, std::function<bool()> votes_alone) {
  votes_alone_ = std::move(votes_alone);
  announcer_.Listen(events);
  TellOfLostSlots(parts_.was_mended);
  KeepFile("members");
  is_checking_ = options_.heals && options_.check_interval.count() > 0;
  if (is_checking_) CheckAfter(options_.check_interval);
}

void LevelDbStorage::LendThread(Lend lend) {
  persister_.Borrow(std::move(lend), options_.quick_commit);
}

// ---- the owner's thread -------------------------------------------------------------------------

Status LevelDbStorage::Adopt(const Genesis& genesis) {
  const std::lock_guard lock(format_mutex_);
  return AdoptGenesis(*parts_.files, parts_.directory, genesis, &parts_.identity)
      .Annotate("data directory " + parts_.directory);
}

Result<DurableState> LevelDbStorage::Recover() {
  PAXOS_CHECK("STORAGE", recovered_.has_value());  // once, before any Write
  return *std::exchange(recovered_, std::nullopt);
}

Result<std::vector<ChosenEntry>> LevelDbStorage::ReadChosen(Slot first, Slot last,
                                                            std::size_t bytes_max) {
  Result<std::vector<ChosenEntry>> chosen = attachment_
                                                ? attachment_->ReadChosen(first, last, bytes_max)
                                                : parts_.log->ReadChosen(first, last, bytes_max);
  OnRead();
  return chosen;
}

void LevelDbStorage::Write(std::vector<Record> batch, PersistSeq seq) {
  HandOver({seq, std::move(batch), {}});
}

void LevelDbStorage::HandOver(NumberedBatch batch) {
  PAXOS_CHECK("STORAGE", announcer_.listening());
  PAXOS_CHECK("D1", batch.seq == handed_over_.next(), batch.seq, handed_over_);
  handed_over_ = batch.seq;
  if (votes_alone_ && votes_alone_()) last_to_note_ = batch.seq;
  if (!attachment_) return persister_.Add(std::move(batch));
  const bool needs_mark = FormatFor(std::span(&batch, 1)) > 1;  // [U1] which only WriteGroup sets
  attachment_->Add(std::move(batch), needs_mark);
}

// ---- snapshots ----------------------------------------------------------------------------------

void LevelDbStorage::SaveSnapshot(const SnapshotInfo& snapshot,
                                  std::unique_ptr<FrozenState> state) {
  DoForOwner([this, snapshot, state = std::shared_ptr<FrozenState>(std::move(state))] {
    const Status marked = MarkFor(snapshot);
    const Result<SnapshotInfo> saved =
        marked.ok() ? parts_.snapshots->Save(snapshot, *state) : Result<SnapshotInfo>(marked);
    announcer_.Tell([mark = snapshot.mark, saved](StorageEvents& events) {
      if (saved)
        events.OnSnapshotSaved(*saved);
      else
        events.OnSnapshotLost(mark, saved.error());
    });
  });
}

void LevelDbStorage::ReceiveSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                     std::string part) {
  worker_.Do([this, snapshot, offset, part = std::move(part)] {
    const Status marked = MarkFor(snapshot);
    const Result<std::uint64_t> bytes = marked.ok()
                                            ? parts_.snapshots->Receive(snapshot, offset, part)
                                            : Result<std::uint64_t>(marked);
    announcer_.Tell([snapshot, bytes](StorageEvents& events) {
      if (!bytes)
        events.OnSnapshotLost(snapshot.mark, bytes.error());
      else if (*bytes < snapshot.bytes)
        events.OnSnapshotReceived(snapshot, *bytes);
      else
        events.OnSnapshotSaved(snapshot);
    });
  });
}

void LevelDbStorage::NameSnapshot(const SnapshotNaming& naming, PersistSeq seq) {
  HandOver({seq, {}, naming});
}

Result<std::string> LevelDbStorage::ReadSnapshot(const SnapshotInfo& snapshot, std::uint64_t offset,
                                                 std::size_t bytes_max) {
  return parts_.snapshots->Read(snapshot, offset, bytes_max);
}

void LevelDbStorage::DoInBackground(std::function<void()> work) {
  DoForOwner([this, work = std::move(work)] {
    work();
    announcer_.Tell([](StorageEvents& events) { events.OnWorkDone(); });
  });
}

void LevelDbStorage::DoForOwner(std::function<void()> work) {
  worker_.Do([this, work = std::move(work)] {
    try {
      work();
    } catch (...) {
      announcer_.Tell([thrown = std::current_exception()](StorageEvents& /*events*/) {
        std::rethrow_exception(thrown);
      });
    }
  });
}

// If it cannot be written, the next start does not know; the others will tell it again.
void LevelDbStorage::Condemn(const Status& why) {
  static_cast<void>(WriteVerdict(*parts_.files, parts_.directory, why));
}

bool LevelDbStorage::IsMarkedAsDiffering() const {
  return Exists(detail::DiffersPath(parts_.directory)).value_or(true);
}

Status LevelDbStorage::MarkAsDiffering() {
  return detail::CreateMark(*parts_.files, detail::DiffersPath(parts_.directory));
}

// If the file survives, the next comparison after a restart removes it.
void LevelDbStorage::UnmarkAsDiffering() {
  if (parts_.files->Remove(detail::DiffersPath(parts_.directory)).ok())
    static_cast<void>(parts_.files->SyncDirectory(parts_.directory));
}

void LevelDbStorage::EndDoubt() {
  parts_.was_interrupted = false;
  if (!std::exchange(parts_.is_in_doubt, false)) return;
  static_cast<void>(parts_.files->Remove(detail::DoubtPath(parts_.directory)));
  may_doubt_return_ = true;
  persister_.AskForTidying();
}

// [N2] If the file came back at a later start, the node would wait for all voters again, and one of
// them may be gone by then. After a failure, the next tidying tries again.
void LevelDbStorage::RemoveDoubtDurably() {
  const Status removed = parts_.files->Remove(detail::DoubtPath(parts_.directory));
  if (removed.ok() || removed.code() == ErrorCode::kNotFound)
    may_doubt_return_ = !parts_.files->SyncDirectory(parts_.directory).ok();
}

// What cannot be removed now is garbage for the next start. If the disk has failed, the next write
// says so.
void LevelDbStorage::RemoveCovered(const SnapshotInfo& snapshot) {
  static_cast<void>(parts_.snapshots->RemoveOlderThan(snapshot));
  check_.OnNamed(snapshot);
  RemoveForgotten();
}

// Part by part, so that snapshots do not wait behind the first cut of a long log.
void LevelDbStorage::RemoveForgotten() {
  const Result<LevelDbLog::Removal> removal = parts_.log->RemoveSomeForgotten();
  if (removal && *removal == LevelDbLog::Removal::kMoreLeft &&
      !std::exchange(is_removal_queued_, true)) {
    worker_.Do([this] {
      is_removal_queued_ = false;
      RemoveForgotten();
    });
  }
  OnRead();
}

// ---- damage [H1] --------------------------------------------------------------------------------

void LevelDbStorage::CheckAfter(std::chrono::milliseconds pause) {
  constexpr std::chrono::milliseconds kBetweenSteps{250};
  worker_.DoAfter(pause, [this, kBetweenSteps] {
    const bool goes_on = check_.Step();
    if (!goes_on) CheckSmallFiles();
    OnRead();
    CheckAfter(goes_on ? std::min(kBetweenSteps, options_.check_interval)
                       : options_.check_interval);
  });
}

void LevelDbStorage::KeepFile(const std::string& name) {
  if (!options_.heals) return;
  const std::lock_guard lock(format_mutex_);
  if (const Result<std::string> bytes = ReadFile(parts_.directory + "/" + name))
    kept_files_[name] = *bytes;
}

// Nothing is put into a directory that has been emptied or unmounted.
void LevelDbStorage::CheckSmallFiles() {
  if (!Exists(parts_.directory + "/db").value_or(false) || !parts_.env->failure().ok()) return;
  const auto check = [this](const std::string& name, const std::string& bytes) {
    const std::string path = parts_.directory + "/" + name;
    if (detail::HasLost(path, bytes)) TellOfRepair(name, ReplaceFile(path, bytes));
  };
  {
    const std::lock_guard lock(format_mutex_);
    for (const auto& [name, bytes] : kept_files_) check(name, bytes);
    Identity identity = parts_.identity;
    identity.format = std::max(format_, identity.format);
    identity.read_lease = read_lease_;
    check("identity", ToFileText(identity));
  }
  is_anchor_check_due_ = true;
  const std::lock_guard lock(ending_mutex_);
  if (!is_ending_) persister_.AskForTidying();
}

void LevelDbStorage::TellOfRepair(const std::string& name, const Status& repaired) {
  const Status what(ErrorCode::kDamaged,
                    "the file `" + name + "` was lost or changed, and " +
                        (repaired.ok() ? "is written anew" : "stays so: " + repaired.message()));
  announcer_.Tell([what](StorageEvents& events) { events.OnDamageRepaired(what); });
}

// A mending needs room, and may fail. So the owner first saves its state and forgets the log,
// unless a commit fails before that, or the next start would.
void LevelDbStorage::OnRead() {
  if (!parts_.log->needs_mending()) return;
  const std::lock_guard lock(ending_mutex_);
  if (is_ending_) return;
  if (!damaged_up_to_) {
    damaged_up_to_ = parts_.log->durable_prefix();
    announcer_.Tell([last = *damaged_up_to_](StorageEvents& events) {
      events.OnEntriesDamaged(last, {ErrorCode::kDamaged, "the database has a bad block"});
    });
  }
  persister_.AskForTidying();
}

bool LevelDbStorage::IsDamageForgotten() {
  const std::lock_guard lock(ending_mutex_);
  return damaged_up_to_ && parts_.log->base().naming.forgotten >= *damaged_up_to_;
}

Status LevelDbStorage::Mend() {
  const Status mended = parts_.log->Reopen([this](const detail::RunningLog& running) {
    return detail::MendDatabase(
        {parts_.directory + "/db", parts_.log->group(), options_.free_bytes_min, &running,
         std::bind_front(PrepareForMending, std::ref(*parts_.anchor))},
        *parts_.files);
  });
  const std::lock_guard lock(ending_mutex_);
  if (mended.ok()) TellOfLostSlots(!std::exchange(damaged_up_to_, std::nullopt));
  return mended.Annotate("the database is damaged, and cannot be mended");
}

// A mending without a loss is told as one of the last slot, so that the operator hears of it.
void LevelDbStorage::TellOfLostSlots(bool was_mended) {
  auto [last, text] = parts_.log->Lost();
  if (last == Slot{} && was_mended) last = parts_.log->summary().chosen_prefix;
  if (last == Slot{}) return;
  announcer_.Tell([slot = last, why = Status(ErrorCode::kDamaged, text)](StorageEvents& events) {
    events.OnEntriesDamaged(slot, why);
  });
}

// ---- the format ---------------------------------------------------------------------------------

// [U1] Before anything of that format is on the disk: an older program would apply what follows an
// entry as something else, or take a snapshot for damaged.
Status LevelDbStorage::MarkAs(std::uint32_t format) {
  if (format == 1) return Status::Ok();
  const std::lock_guard lock(format_mutex_);
  if (format <= std::max(format_, parts_.identity.format)) return Status::Ok();
  return RewriteIdentity(format, read_lease_)
      .Annotate("mark the directory as format " + std::to_string(format));
}

// [L1] [U1] One rename stores the lease and shuts out the programs that would not wait for it.
Status LevelDbStorage::StoreReadLease(Duration lease) {
  const std::lock_guard lock(format_mutex_);
  return RewriteIdentity(std::max(format_, parts_.identity.format), lease);
}

Status LevelDbStorage::RewriteIdentity(std::uint32_t format, Duration read_lease) {
  Identity identity = parts_.identity;
  identity.format = format;
  identity.read_lease = read_lease;
  if (Status s = WriteIdentity(*parts_.files, parts_.directory, identity); !s.ok()) return s;
  format_ = format;
  read_lease_ = read_lease;
  return Status::Ok();
}

// Programs of format 1 look at no snapshot file, so format 2 can wait until the log names one.
Status LevelDbStorage::MarkFor(const SnapshotInfo& snapshot) {
  const std::uint32_t format = FormatAt(snapshot.position.levels);
  return format > kRaisedFormat ? MarkAs(format) : Status::Ok();
}

// ---- the persister's thread ---------------------------------------------------------------------

// What has gathered behind a slow disk can be larger than what is kept free: it goes in parts, and
// space is looked at between them. So does a group with a snapshot's name, which comes alone.
Status LevelDbStorage::Commit(const std::vector<NumberedBatch>& group) {
  const std::uint64_t bytes = BytesOf(group);
  const bool has_naming = std::any_of(group.begin(), group.end(),
                                      [](const NumberedBatch& batch) { return batch.naming; });
  if (group.size() > 1 && (has_naming || bytes > PartBytes(options_))) {
    const auto middle = group.begin() + static_cast<std::ptrdiff_t>(group.size() / 2);
    const Status first = Commit({group.begin(), middle});
    return first.ok() ? Commit({middle, group.end()}) : first;
  }
  Status status = WriteGroup(group, bytes);
  if (status.ok() && group.front().seq <= last_to_note_.load())  // [N1] before anybody is answered
    status = parts_.anchor->Note(parts_.EndOfLog()).Annotate("write the anchor");
  if (!status.ok()) return space_.Explain(status.Annotate(NameOfGroup(group)));
  if (attachment_) attachment_->OnFlushed(group.back().seq);
  announcer_.Durable(group.back().seq);
  if (has_naming)
    worker_.Do([this, named = group.front().naming->snapshot] { RemoveCovered(named); });
  return status;
}

Status LevelDbStorage::WriteGroup(const std::vector<NumberedBatch>& group, std::uint64_t bytes) {
  const std::uint64_t written = parts_.log->bytes_written();
  if (written + bytes - space_checked_at_ >= PartBytes(options_)) {
    space_checked_at_ = written;
    if (Status room = space_.CheckWriting(); !room.ok()) return room;
  }
  if (Status marked = MarkAs(FormatFor(group)); !marked.ok()) return marked;
  if (!has_running_file_ && !attachment_) {  // [N2] with a journal, `identity` tells of a crash
    Status marked = detail::CreateMark(*parts_.files, detail::RunningPath(parts_.directory));
    if (!marked.ok()) return marked;
    has_running_file_ = true;
  }
  const auto began = std::chrono::steady_clock::now();
  Status committed = parts_.log->Commit(group);
  // [D2] Only if a read has failed, and no write.
  if (options_.heals && detail::IsDamage(committed) && parts_.env->failure().ok()) {
    committed = Mend();
    if (committed.ok()) committed = parts_.log->Commit(group);
  }
  if (!committed.ok()) return committed;
  if (on_sync_) on_sync_(std::chrono::steady_clock::now() - began);
  const Status synced = parts_.env->failure();  // [D2] LevelDB is not told of a failed sync
  return synced.ok()
             ? synced
             : Status(ErrorCode::kIo, "IO error: " + synced.message()).WithReason(synced.reason());
}

// Others may fill the disk while this node writes little, so space is looked at here, too.
Status LevelDbStorage::Tidy() {
  if (may_doubt_return_) RemoveDoubtDurably();
  const bool is_urgent =
      parts_.log->lives_on_memory() &&
      CheckFreeSpace(*parts_.files, parts_.directory,
                     2 * (parts_.log->summary().log_bytes + options_.free_bytes_min))
          .ok();
  if ((is_urgent || IsDamageForgotten()) && parts_.env->failure().ok()) {
    if (Status mended = Mend(); !mended.ok()) return mended;
  }
  const std::string anchor = parts_.directory + "/anchor";
  if (is_anchor_check_due_.exchange(false) && parts_.anchor->IsLostAt(anchor))
    TellOfRepair("anchor", parts_.anchor->WriteAnew(*parts_.files, anchor));
  const Status remembered = parts_.RememberInAnchor();
  return remembered.ok() ? space_.Explain(space_.CheckWriting()) : remembered;
}

Anchor LevelDbStorage::Parts::EndOfLog() const {
  const LogSummary& summary = log->summary();
  return {.cluster = identity.cluster,
          .node = identity.node,
          .promised = summary.promised,
          .persisted = summary.persisted,
          .meta = log->seal()};
}

Status LevelDbStorage::Parts::RememberInAnchor() const {
  return anchor->Remember(EndOfLog()).Annotate("write the anchor");
}

}  // namespace paxos::storage
