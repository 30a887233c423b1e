// What a server reads from its disk, and from backups.
#include <filesystem>

#include "lockservice/saved_state.h"
#include "paxos/log/journal_gaps.h"
#include "paxos/log/log_state.h"
#include "storage/anchor.h"
#include "storage/identity.h"
#include "storage/log/log_end.h"
#include "storage/snapshots/snapshot_file.h"
#include "test_paths.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

namespace storage = paxos::storage;

// The files of the released data directories whose paths there have this in them.
Seeds ReleasedFiles(const std::string& part) {
  Seeds files;
  const std::string folder = QUORATE_SOURCE_DIR "/tests/storage/released";
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
    const bool is_meant = file.path().string().find(part, folder.size()) != std::string::npos;
    if (is_meant && file.is_regular_file()) files.push_back(ReadTreeFile(file.path()));
  }
  return files;
}

// Once as it is, and once under a right checksum.
template <class Record>
void ReadRecord(std::string_view bytes) {
  static_cast<void>(storage::Unseal<Record>("key", bytes));
  std::string sealed = std::string(storage::kSealBytes, '\0') + std::string(bytes);
  storage::seal_internal::Close("key", &sealed);
  const paxos::Result<Record> record = storage::Unseal<Record>("key", sealed);
  if (!record.has_value()) return;
  storage::SealTo("key", *record, &sealed);
  PAXOS_CHECK("FUZZ", *storage::Unseal<Record>("key", sealed) == *record);
}

void RunRecords(std::string_view bytes) {
  ReadRecord<paxos::AcceptedEntry>(bytes);
  ReadRecord<paxos::SnapshotInfo>(bytes);
  ReadRecord<storage::LogSummary>(bytes);
  ReadRecord<storage::LogBase>(bytes);
  ReadRecord<storage::Anchor>(bytes);
}

Seeds EmptyRecords() {
  return {paxos::Encode(paxos::SnapshotInfo{}), paxos::Encode(storage::LogSummary{}),
          paxos::Encode(storage::LogBase{}), paxos::Encode(storage::Anchor{})};
}

void RunIdentity(std::string_view text) {
  const auto identity = storage::ParseIdentity(text);
  if (identity.has_value())
    PAXOS_CHECK("FUZZ", *storage::ParseIdentity(ToFileText(*identity)) == *identity);
}

void RunLogFile(std::string_view bytes) {
  const std::string path = FileWith(bytes);
  for (const auto kind : {storage::LogKind::kWriteBatches, storage::LogKind::kManifest}) {
    const auto end = storage::FindLogEnd(path, kind);
    PAXOS_CHECK("FUZZ", !end.has_value() || *end <= bytes.size());
  }
  static_cast<void>(
      storage::detail::LogReader().Read(path, [](std::string_view rest, bool /*gap*/) {
        while (storage::detail::TakeCounted(rest)) {
        }
        return paxos::Status::Ok();
      }));
}

Seeds LogFiles() {
  Seeds files = ReleasedFiles("MANIFEST");
  for (const std::string& log : ReleasedFiles(".log")) files.push_back(log.substr(0, 4096));
  return files;
}

void RunJournal(std::string_view bytes) {
  using Records = std::vector<storage::detail::JournalRecord>;
  storage::detail::JournalReader reader(1);
  for (auto& record : paxos::Decode<Records>(bytes).value_or(Records{})) reader.Take(record);
  const auto content = reader.Finish(0);
  for (const auto& [id, share] : content->shares) {
    const auto batches = BatchesToReplay(share, {});
    PAXOS_CHECK("FUZZ", !batches || batches->size() >= share.last.value());
    if (!batches) PAXOS_CHECK("FUZZ", share.head || ReplayPastGaps(share, {}).may_lack_votes);
  }
}

Seeds JournalRecords() {
  storage::detail::JournalWriter writer;
  const storage::detail::ShareId id{1};
  writer.Attach(id, {});
  writer.Add(id, {paxos::PersistSeq{1}, {paxos::AcceptedRecord{}, paxos::ChosenMarkRecord{}}});
  writer.PutFile(id, "history", "bytes");
  std::string two = paxos::Encode(std::uint64_t{2});
  for (int i = 0; i < 2; ++i) two += writer.TakeRecord({}).bytes;
  return {two};
}

}  // namespace

std::vector<Target> FileTargets() {
  return {
      {"records", RunRecords, EmptyRecords},
      {"identity", RunIdentity, [] { return ReleasedFiles("identity"); }},
      {"anchor",
       [](std::string_view bytes) {
         static_cast<void>(
             storage::AnchorFile::Open(storage::FileSystem::Posix(), FileWith(bytes)));
       },
       [] { return ReleasedFiles("anchor"); }},
      {"log_file", RunLogFile, LogFiles},
      {"journal", RunJournal, JournalRecords},
      {"snapshot_file",
       [](std::string_view bytes) { static_cast<void>(lockservice::ReadBackup(FileWith(bytes))); },
       [] { return ReleasedFiles("snap"); }},
  };
}

}  // namespace fuzz
