#include "storage/journal/replay.h"

#include "storage/adoption.h"
#include "storage/files/replace_file.h"

namespace paxos::storage::detail {

Status RefusalWithoutJournal() {
  return {ErrorCode::kConflict,
          "the end of its log is in the journal of a host that has not stopped cleanly. Bring it "
          "and that host's folder groups.journal together again, and open the host or call "
          "Host::FlushJournal. If that journal is lost, replace this server: Delete the group "
          "here, and then Join it"};
}

Status ReplayShare(const JournalShare& share, LevelDbStorage::Parts& parts) {
  const auto batches = BatchesToReplay(share, parts.log->summary().persisted);
  if (!batches) return batches.error();
  if (share.is_in_doubt) {  // [N2] before the journal forgets it
    parts.is_in_doubt = true;
    if (Status s = ReplaceFileOn(*parts.files, DoubtPath(parts.directory), ""); !s.ok()) return s;
  }
  if (!batches->empty()) {
    if (Status stored = parts.log->Commit(*batches); !stored.ok()) return stored;
    if (Status read = parts.log->ReadAccepted(); !read.ok()) return read;
  }
  const Status anchored = parts.RememberInAnchor();  // [N1] in place of the journal's anchor
  return anchored.ok() ? FreeFromJournal(share, parts) : anchored;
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
