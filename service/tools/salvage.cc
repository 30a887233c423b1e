#include "service/tools/salvage.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>
#include <vector>

#include "paxos/snapshots/checkpoint_note.h"
#include "service/files/fork_note.h"
#include "service/files/journal_share.h"
#include "service/files/setup.h"
#include "service/tools/in_sessions.h"
#include "service/tools/scratch_copy.h"
#include "service/tools/stored_state.h"
#include "storage/adoption.h"
#include "storage/anchor.h"
#include "storage/data_directory.h"
#include "storage/files/directory_lock.h"
#include "storage/journal/replay.h"
#include "storage/log/mending.h"
#include "storage/snapshots/snapshot_file.h"
#include "storage/verdict.h"

namespace paxos::service::detail {
namespace {

// What a state is made from.
struct SalvagedParts {
  bool has_log = false;
  bool has_database = false;  // without it, a machine on disk begins with an empty one
};

// In the order in which they are tried. The last one takes the newest whole snapshot.
constexpr std::array<SalvagedParts, 4> kPartsToSalvage{
    {{true, true}, {false, true}, {true, false}, {false, false}}};

bool HasEntry(const std::string& directory, const char* name) {
  return storage::Exists(directory + "/" + name).value_or(false);
}

Result<SnapshotInfo> RestoreNewestSnapshot(const std::filesystem::path& folder, std::uint32_t level,
                                           StateMachine& machine) {
  std::optional<storage::SnapshotReader> newest;
  for (const std::string& name :
       storage::ListDirectory(folder).value_or(std::vector<std::string>{})) {
    auto file = storage::SnapshotReader::Open(folder / name);
    if (file && file->CheckState().ok() && file->snapshot().bytes > 0 &&
        (!newest || file->snapshot().mark > newest->snapshot().mark))
      newest.emplace(*std::move(file));
  }
  if (!newest) return Status(ErrorCode::kDamaged, "no snapshot is whole");
  if (!Levels{kCoreLevel, level}.Cover(newest->snapshot().position.levels))  // [U1]
    return Status(ErrorCode::kForeign, "its snapshot needs a newer version of this program");
  StateSource state = storage::detail::SourceOf(*newest);
  DiskState* const database = machine.disk_state();
  const Status restored =
      database != nullptr ? RestoreInto(*database, state) : machine.RestoreFrom(state);
  if (!restored.ok()) return restored;
  return newest->snapshot();
}

// Puts the size and the checksum into `at`.
// `has_file_failed` tells a failure of the file from one of the machine.
Status WriteStateOf(StateMachine& machine, SnapshotInfo& at, const std::string& path,
                    bool* has_file_failed) {
  *has_file_failed = false;
  const auto of_file = [has_file_failed](Status status) {
    *has_file_failed = *has_file_failed || !status.ok();
    return status;
  };
  const auto created = storage::SnapshotWriter::Create(storage::FileSystem::Posix(), path);
  if (!created) return of_file(created.error());
  storage::SnapshotWriter& file = **created;
  file.LeaveRoomFor(at);
  const auto append = [&](std::string_view piece) { return of_file(file.Append(piece)); };
  DiskState* const database = machine.disk_state();
  Status status = database != nullptr ? database->Commit() : machine.SaveTo(append);
  if (status.ok() && database != nullptr) status = database->FreezeCommitted()->WriteTo(append);
  at.bytes = file.bytes();
  at.checksum = file.checksum();
  if (status.ok()) status = of_file(file.WriteHeader(at));
  return status.ok() ? of_file(file.Finish()) : status;
}

class Salvager {
 public:
  explicit Salvager(const SalvageSource& source)
      : source_(source),
        disk_{.directory = source.directory, .machine_level = source.machine_level} {}

  // The anchor and the identity both name the node, so one of them will do.
  Status Identify() {
    const Result<storage::Anchor> anchor = storage::detail::ReadAnchor(disk_.directory + "/anchor");
    const Result<storage::Identity> identity = storage::ReadIdentity(disk_.directory);
    if (!identity && !HasEntry(disk_.directory, "db") && !HasEntry(disk_.directory, "snapshots"))
      return {ErrorCode::kNotFound, disk_.directory + " holds no state"};
    if (!identity && (!anchor || !storage::detail::IsDamage(identity.error())))
      return identity.error().Annotate("data directory " + disk_.directory);
    disk_.identity = identity ? *identity : storage::Identity{anchor->cluster, anchor->node};
    disk_.genesis =
        source_.genesis ? source_.genesis : storage::detail::ReadMembers(disk_.directory);
    if (!identity) Warn("the identity cannot be read: " + identity.error().message());
    if (anchor)
      anchor_ = *anchor;
    else
      Warn("nothing tells whether the end of the log is lost: " + anchor.error().message());
    if (identity) return ReadShareOfJournal();
    if (storage::Exists(JournalBeside(disk_.directory) + "/anchor").value_or(false))
      journal_loss_ =
          "without the identity, nothing tells which part of the host's journal ends the log";
    return Status::Ok();
  }

  Result<StateFacts> WriteTo(const std::string& path) {
    const Result<StoredState> state = WriteLatestState(path);
    if (!state) return state.error();
    StateFacts facts = FactsOf(state->end);
    facts.cluster = disk_.identity.cluster;
    facts.genesis = disk_.identity.genesis;
    facts.ancestor = ReadAncestor(disk_.directory);
    facts.chosen = chosen_;
    facts.reach = std::max(state->last, state->end.mark);
    if (!taken_.has_log || contradicts_anchor_ || !journal_loss_.empty()) facts.reach.reset();
    facts.loss = DescribeLoss(*state);
    facts.has_forked = !ReadForkNote(disk_.directory).empty();
    facts.fault = DescribeFault();
    // Of a state that is not whole and sound, what counts is how much it may have had.
    if (!facts.loss.empty() || !facts.fault.empty()) facts.ballot = state->ballot;
    if (!facts.loss.empty()) Warn(facts.loss);
    WarnOf(*state);
    facts.warnings = warnings_;
    if (Status added = AppendFacts(path, state->end, facts); !added.ok()) return added;
    return facts;
  }

 private:
  void Warn(std::string warning) { warnings_.push_back(std::move(warning)); }

  Status ReadShareOfJournal() {
    disk_.journal_share = &share_;
    const Result<bool> has_missed = storage::detail::HasMissedVotes(disk_.directory);
    if (!has_missed && !storage::detail::IsDamage(has_missed.error())) return has_missed.error();
    if (has_missed.value_or(true))
      journal_loss_ = "the host's journal has lost votes, so acknowledged commands may be missing";
    const auto share = ReadJournalShare(disk_.directory);
    if (share) share_ = share->value_or(share_);
    if (storage::detail::HasMissedVotes(share_))
      journal_loss_ =
          "the host's journal has lost records, so acknowledged commands may be missing";
    if (share) return Status::Ok();
    if (share.error().code() != ErrorCode::kConflict && !storage::detail::IsDamage(share.error()))
      return share.error();
    journal_loss_ = "acknowledged commands may be missing (" + share.error().message() + ")";
    return Status::Ok();
  }

  Result<StoredState> WriteLatestState(const std::string& path) {
    Slot latest;
    for (const SalvagedParts parts : kPartsToSalvage) {
      if (!is_on_disk_ && parts.has_log != parts.has_database) continue;
      Result<StoredState> state = WriteState(parts, path);
      if (!state && !IsDamageOfSource(state.error())) return state;
      if (!state && damage_.ok()) damage_ = state.error();
      if (!state) continue;
      chosen_ = std::max(chosen_, state->chosen);
      const bool is_all = parts.has_log && state->end.mark >= chosen_ && !contradicts_anchor_;
      if (is_all || state->end.mark > latest) taken_ = parts;
      latest = std::max(latest, state->end.mark);
      if (is_all && latest != Slot{}) return state;
    }
    if (latest != Slot{}) return WriteState(taken_, path);
    if (is_log_read_ && chosen_ == Slot{} && !contradicts_anchor_ && journal_loss_.empty())
      return Status(ErrorCode::kNotFound, "the log in " + disk_.directory + " is empty");
    return Status(ErrorCode::kDamaged,
                  "no state can be made of " + disk_.directory + ": " + damage_.message());
  }

  // A failure of the backup's own disk says nothing about the directory.
  [[nodiscard]] bool IsDamageOfSource(const Status& why) const {
    return !has_output_failed_ && storage::detail::IsLoss(why);
  }

  // A log that its anchor or its journal refuses may still hold a state.
  Result<StoredState> WriteState(SalvagedParts parts, const std::string& path) {
    const storage::Anchor blank{.cluster = disk_.identity.cluster, .node = disk_.identity.node};
    Result<StoredState> state = WriteStateWith(anchor_.value_or(blank), parts, path);
    if (state || !parts.has_log || !IsDamageOfSource(state.error())) return state;
    const PersistSeq last = std::exchange(share_.last, {});
    if (anchor_ || last != PersistSeq{}) state = WriteStateWith(blank, parts, path);
    share_.last = last;
    if (state) contradicts_anchor_ = true;
    return state;
  }

  Result<StoredState> WriteStateWith(const storage::Anchor& anchor, SalvagedParts parts,
                                     const std::string& path) {
    ScratchCopy copy;
    StoredState state;
    Status status = copy.MakeOpenable(disk_.directory, disk_.identity, anchor);
    if (!status.ok()) return status;
    status = source_.with_machine([&](StateMachine& machine) {
      const Result<StoredState> read = ReadState(parts, copy, machine);
      if (!read) return copy.OfOriginal(read.error());
      state = *read;
      is_log_read_ = is_log_read_ || parts.has_log;
      return WriteStateOf(machine, state.end, path, &has_output_failed_);
    });
    if (!status.ok()) return status;
    return state;
  }

  Result<StoredState> ReadState(SalvagedParts parts, ScratchCopy& copy, StateMachine& machine) {
    DiskState* const database = machine.disk_state();
    is_on_disk_ = database != nullptr;
    if (database != nullptr) {
      Status opened = copy.CreateDirectory(copy.path() + "/machine");
      if (opened.ok() && parts.has_database) opened = copy.CopyFolder("machine");
      if (opened.ok()) opened = database->Open(copy.path() + "/machine");
      if (!opened.ok()) return opened.Annotate("open the state machine's database");
    }
    if (parts.has_log) return ReadScratchCopy(copy, disk_, Reading::kSalvage, machine);
    const Result<SnapshotInfo> at =
        database != nullptr && parts.has_database
            ? CheckpointOf(*database)
            : RestoreNewestSnapshot(disk_.directory + "/snapshots", disk_.machine_level, machine);
    if (!at) return at.error();
    return StoredState{.chosen = at->mark, .ballot = at->position.last_first_ballot, .end = *at};
  }

  Result<SnapshotInfo> CheckpointOf(DiskState& database) const {
    const Result<std::string> note = database.ReadNote();
    if (!note) return note.error();
    const GenesisDigest genesis = disk_.genesis ? disk_.genesis->digest() : disk_.identity.genesis;
    return paxos::detail::CheckpointIn(*note, {disk_.identity.cluster, genesis});
  }

  // Empty unless the state is known to be less than the server had, or to be wrong.
  [[nodiscard]] std::string DescribeLoss(const StoredState& state) const {
    std::string loss = journal_loss_;
    if (!taken_.has_log) {
      loss = "the log cannot be replayed, so all after slot " + ShortText(state.end.mark) +
             " is missing";
    } else if (state.end.mark < chosen_) {
      loss = "the log has a gap, so the chosen slots " + ShortText(state.end.mark.next()) + " to " +
             ShortText(chosen_) + " are missing";
    } else if (contradicts_anchor_) {
      loss =
          "the log has lost its last writes or does not fit the anchor, so acknowledged commands "
          "may be missing";
    }
    const Status verdict = storage::CheckVerdict(disk_.directory);
    if (verdict.ok()) return loss;
    return loss + (loss.empty() ? "" : ", and ") +
           "the server was stopped for a state that may be wrong or old (" + verdict.message() +
           ")";
  }

  // Empty unless the state may not be the cluster's.
  [[nodiscard]] std::string DescribeFault() const {
    if (!storage::CheckVerdict(disk_.directory).ok())
      return "its server was stopped for a state that may be wrong or old";
    if (!ReadForkNote(disk_.directory).empty()) return "its log has forked from another";
    return HasEntry(disk_.directory, "differs") ? "its state has differed from the cluster's" : "";
  }

  void WarnOf(const StoredState& state) {
    const std::string& directory = disk_.directory;
    if (!damage_.ok() && !(taken_.has_log && taken_.has_database))
      Warn("a damaged part was left out: " + damage_.message());
    if (state.is_in_doubt)
      Warn(
          "the server is in doubt: its log ended in a bad record, whose commands are missing, and "
          "may have been acknowledged");
    if (HasEntry(directory, "differs"))
      Warn(
          "the state differed from that of a majority when they were compared, so it may be wrong: "
          "prefer the directory of any server that agreed");
    if (!ReadForkNote(directory).empty())
      Warn("the server's log has forked from that of another server, whose commands are missing");
    if (state.is_removed || HasEntry(directory, "removed"))
      Warn("this server was removed, and lacks all that came later");
  }

  const SalvageSource& source_;
  StoredDisk disk_;
  std::optional<storage::Anchor> anchor_;
  storage::detail::JournalShare share_;
  std::string journal_loss_;
  bool contradicts_anchor_ = false;
  bool has_output_failed_ = false;
  bool is_on_disk_ = false;  // known after the first try
  bool is_log_read_ = false;
  SalvagedParts taken_;
  Status damage_;  // why the first try that failed did so
  Slot chosen_;
  std::vector<std::string> warnings_;
};

}  // namespace

Result<SalvageSource> SourceOfService(
    const std::string& directory, const ServiceOptions& options,
    const std::function<std::unique_ptr<ServiceMachine>()>& make_machine) {
  if (storage::ReadIdentity(directory) && !IsDirectoryOfService(directory))
    return Status(
        ErrorCode::kForeign,
        directory + " is no Service's directory. Salvage it with the program that wrote it");
  const auto with_machine = [directory, &options, &make_machine](const MachineUse& use) {
    History history(directory, LogNothing);
    return InSessions(options, make_machine(), [&](SessionTable& table, WatchedMachine& inside) {
      const Status same = inside.Follow(history);  // [U2]
      return same.ok() ? use(table) : same;
    });
  };
  const Result<Setup> setup = ReadSetup(directory);
  return SalvageSource{.directory = directory,
                       .genesis = setup ? std::optional(setup->genesis()) : std::nullopt,
                       .machine_level = WithLevelOf(options, make_machine().get()).machine_level,
                       .with_machine = with_machine};
}

Result<StateFacts> SalvageDirectory(const SalvageSource& source, const std::string& path) {
  const auto lock = storage::DirectoryLock::Take(source.directory);
  if (!lock && lock.error().code() == ErrorCode::kUnavailable)
    return lock.error().WithMessage(lock.error().message() + ": stop that server first");
  if (!lock) return lock.error();
  Salvager salvager(source);
  if (Status known = salvager.Identify(); !known.ok()) return known;
  return salvager.WriteTo(path);
}

bool IsDirectoryOfService(const std::string& directory) {
  if (HasEntry(directory, "serial")) return false;  // only lockd writes it
  return std::ranges::any_of(std::array{"service", "history", "machine", "groups"},
                             [&](const char* name) { return HasEntry(directory, name); });
}

}  // namespace paxos::service::detail
