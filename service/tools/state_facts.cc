#include "service/tools/state_facts.h"

#include "quorate/admin.h"
#include "storage/seal.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::service::detail {
namespace {

// A server leaves the digest out of a backup (paxos/session/backups.h). So a file with one was
// salvaged, and its last slots may never have been chosen.
bool IsSalvaged(const SnapshotInfo& state) { return state.position.digest != 0; }

Status ReadFacts(const std::string& path, StateFacts& facts) {
  if (const auto header = storage::SnapshotReader::Open(path)) facts = FactsOf(header->snapshot());
  auto file = storage::detail::OpenBackupFile(path);
  const Result<std::string> trailer = file ? file->ReadTrailer() : file.error();
  if (!trailer) return trailer.error();
  if (trailer->empty()) return Status::Ok();
  const auto stored = storage::Unseal<StateFacts>(storage::detail::kTrailerSeal, *trailer);
  if (!stored) return stored.error().Annotate("the end of " + path);
  facts = *stored;
  return Status::Ok();
}

}  // namespace

StateFacts FactsOf(const SnapshotInfo& state) {
  return {.instance = state.position.instance.id,
          .checksum = ChecksumOf(state),
          .last_index = state.position.last_index,
          .ballot = state.position.last_first_ballot,
          .end = state.mark,
          .chosen = IsSalvaged(state) ? Slot{} : state.mark,
          .reach = state.mark};
}

StateCandidate ReadBackupCandidate(const std::string& path) {
  StateCandidate backup{path};
  backup.trouble = ReadFacts(path, backup.facts);
  return backup;
}

Status AppendFacts(const std::string& path, const SnapshotInfo& state, const StateFacts& facts) {
  std::string sealed;
  storage::SealTo(storage::detail::kTrailerSeal, facts, &sealed);
  return storage::detail::AppendTrailer(path, state, sealed);
}

}  // namespace paxos::service::detail
