#include "paxos/snapshots/notes.h"

#include "paxos/codec/archive.h"
#include "paxos/snapshots/checkpoint_note.h"

namespace paxos::detail {
namespace {

constexpr std::uint8_t kNoteVersion = 1;
constexpr const char* kReplaceServer = "replace this server by a new one with an empty directory";

struct CheckpointNote {
  std::uint8_t version = kNoteVersion;
  NoteOwner owner{};
  SnapshotInfo at{};
  friend PAXOS_SERIALIZE(CheckpointNote, version, owner, at);
};

Status OfAnotherCluster() {
  return {ErrorCode::kForeign,
          std::string("the state machine's database belongs to another cluster. Put this "
                      "server's own database back, or ") +
              kReplaceServer};
}

// Clusters with the same name and founders have the same owner, but not the same log.
Result<bool> IsOfLog(const SnapshotInfo& checkpoint, const SnapshotInfo& snapshot,
                     Storage& entries) {
  constexpr std::size_t kReadBytes = 4 * 1024 * 1024;
  const bool is_newer = checkpoint.mark > snapshot.mark;
  if (is_newer) {  // The last entry mostly has the log's time, which spares reading the others.
    const auto last = entries.ReadChosen(checkpoint.mark, checkpoint.mark, 1);
    if (!last) return last.error();
    if (last->front().entry->log_time == checkpoint.position.log_time) return true;
  }
  SnapshotInfo at = is_newer ? snapshot : checkpoint;
  const SnapshotInfo& to = is_newer ? checkpoint : snapshot;
  while (at.mark < to.mark) {
    const auto read = entries.ReadChosen(at.mark.next(), to.mark, kReadBytes);
    if (!read) return read.error();
    for (const ChosenEntry& each : *read) at.position.Pass(*each.entry);
    at.mark = read->back().slot;
  }
  return at.position == to.position;
}

}  // namespace

std::string NoteOf(const NoteOwner& owner, SnapshotInfo at) {
  at.bytes = 0;
  at.checksum = 0;
  return Encode(CheckpointNote{.owner = owner, .at = std::move(at)});
}

Result<SnapshotInfo> CheckpointIn(std::string_view note, const NoteOwner& owner) {
  if (note.empty()) return SnapshotInfo{};
  if (note == kNoteBetweenCheckpoints) {
    return Status(ErrorCode::kDamaged,
                  std::string("the state machine came back ahead of its checkpoint: its database "
                              "has kept writes that no Commit covers, so a replay would apply "
                              "commands twice. Keep one transaction open from each Commit to the "
                              "next, and commit nowhere else, also not when closing. Then ") +
                      kReplaceServer);
  }
  if (static_cast<std::uint8_t>(note.front()) != kNoteVersion) {
    return Status(ErrorCode::kForeign,
                  "the state machine's database has a note of a later release: start that release");
  }
  const Result<CheckpointNote> read = Decode<CheckpointNote>(note);
  if (!read) return read.error().Annotate("the note in the state machine's database");
  if (read->owner == owner) return read->at;
  return OfAnotherCluster();
}

Result<ReplayStart> WhereToGoOn(std::string_view note, const NoteOwner& owner,
                                const DurableState& log, Storage& entries) {
  Result<SnapshotInfo> checkpoint = CheckpointIn(note, owner);
  if (!checkpoint) return checkpoint.error();
  const std::string database = "the state machine's database is at slot " +
                               ShortText(checkpoint->mark) + ", but this server's log ";
  if (checkpoint->mark > log.chosen_prefix) {  // [K2]
    return Status(ErrorCode::kDamaged,
                  database + "ends at slot " + ShortText(log.chosen_prefix) +
                      ": the database is another server's, or an old copy of the log was put back. "
                      "Undo that, or " +
                      kReplaceServer);
  }
  if (checkpoint->mark >= log.forgotten) {
    const Result<bool> is_ours = note.empty() ? true : IsOfLog(*checkpoint, log.snapshot, entries);
    if (!is_ours && is_ours.error().code() != ErrorCode::kDamaged)  // [H1] the owner must do
      return is_ours.error().Annotate("compare the database with the log");
    if (!is_ours.value_or(true)) return OfAnotherCluster();
    return ReplayStart{*std::move(checkpoint)};
  }
  // A crash may have come before the switch.
  if (log.snapshot.bytes > 0) return ReplayStart{log.snapshot};
  return ReplayStart{
      log.snapshot,
      {ErrorCode::kDamaged,
       database + "begins behind slot " + ShortText(log.forgotten) +
           ": the database was damaged or removed, or an old copy of it was put back"}};
}

}  // namespace paxos::detail
