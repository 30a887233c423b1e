#include "storage/journal/replay.h"

#include "paxos/log/journal_gaps.h"
#include "storage/adoption.h"
#include "storage/files/replace_file.h"

namespace paxos::storage::detail {
namespace {

// [N2] Before the log or the journal forgets the reason.
Status PutInDoubt(LevelDbStorage::Parts& parts, std::string_view note) {
  parts.is_in_doubt = true;
  return ReplaceFileOn(*parts.files, DoubtPath(parts.directory), note);
}

// An earlier try may have left its note.
Status KeepInDoubt(LevelDbStorage::Parts& parts) {
  const Result<bool> has_missed = HasMissedVotes(parts.directory);
  return has_missed ? PutInDoubt(parts, *has_missed ? kMissedVotes : "") : has_missed.error();
}

Status StoreBatches(const std::vector<NumberedBatch>& batches, LevelDbLog& log) {
  if (batches.empty()) return Status::Ok();
  const Status stored = log.Commit(batches);
  return stored.ok() ? log.ReadAccepted() : stored;
}

Status StorePastGaps(const JournalShare& share, LevelDbStorage::Parts& parts) {
  const LogSummary& flushed = parts.log->summary();
  const PatchedTail tail = ReplayPastGaps(share, {.promised = flushed.promised,
                                                  .ballot_used = flushed.ballot_used,
                                                  .chosen_prefix = flushed.chosen_prefix,
                                                  .accepted = parts.log->accepted(),
                                                  .persisted = flushed.persisted});
  parts.was_mended = true;
  const Status noted = tail.may_lack_votes ? PutInDoubt(parts, kMissedVotes) : Status::Ok();
  return noted.ok() ? parts.log->ReplaceTail(tail) : noted;
}

}  // namespace

Status RefusalWithoutJournal() {
  return {ErrorCode::kConflict,
          "the end of its log is in the journal of a host that has not stopped cleanly. Bring it "
          "and that host's folder groups.journal together again, and open the host or call "
          "Host::FlushJournal. If that journal is lost, replace this server: Delete the group "
          "here, and then Join it"};
}

Status ReplayShare(const StorageOptions& options, const HostParts& host,
                   LevelDbStorage::Parts& parts) {
  const JournalShare& share = *host.journal_share;
  const auto batches = BatchesToReplay(share, parts.log->summary().persisted);
  if (!batches && (!options.heals || host.refuses_journal_gaps)) return batches.error();
  Status status = share.is_in_doubt ? KeepInDoubt(parts) : Status::Ok();
  if (status.ok())
    status = batches ? StoreBatches(*batches, *parts.log) : StorePastGaps(share, parts);
  if (status.ok()) status = parts.RememberInAnchor();  // [N1] in place of the journal's anchor
  return status.ok() ? FreeFromJournal(share, parts) : status;
}

Result<bool> HasMissedVotes(const std::string& directory) {
  const Result<std::string> note = ReadFile(DoubtPath(directory));
  if (!note && note.error().code() != ErrorCode::kNotFound) return note.error();
  return note && *note == kMissedVotes;
}

Status FreeFromJournal(const JournalShare& share, LevelDbStorage::Parts& parts) {
  for (const auto& [name, bytes] : share.files) {
    if (name.find('/') != std::string::npos)
      return {ErrorCode::kDamaged, "the journal names a file of another directory"};
    if (Status s = ReplaceFileOn(*parts.files, parts.directory + "/" + name, bytes); !s.ok())
      return s;
  }
  parts.identity.journal_share = 0;
  return WriteIdentity(*parts.files, parts.directory, parts.identity);
}

}  // namespace paxos::storage::detail
