#include "storage/journal/journal_folder.h"

#include <unistd.h>

#include <charconv>
#include <filesystem>
#include <set>
#include <utility>

#include "storage/files/folders.h"
#include "storage/log/leveldb_terms.h"
#include "storage/log/log_end.h"
#include "storage/log/mending.h"

namespace paxos::storage::detail {

namespace {

constexpr const char* kJournalKey = "journal";
// The most that LevelDB takes. It allocates only what is written.
constexpr std::size_t kJournalBufferBytes = std::size_t{1} << 30;

// With 0, which stands for none.
Result<std::set<std::uint64_t>> GenerationsIn(const std::string& folder) {
  const Result<std::vector<std::string>> names = ListDirectory(folder);
  if (!names && names.error().code() != ErrorCode::kNotFound) return names.error();
  std::set<std::uint64_t> numbers{0};
  for (const std::string& name : names.value_or(std::vector<std::string>{})) {
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (name == std::to_string(number)) numbers.insert(number);
  }
  return numbers;
}

std::uint64_t AnchoredAmong(const std::set<std::uint64_t>& generations, const Anchor& anchor) {
  return *std::prev(generations.upper_bound(anchor.persisted.value()));
}

std::uint64_t NotedIn(const Anchor& anchor) { return anchor.persisted.value() + anchor.meta; }

Anchor AnchorAt(std::uint64_t anchored, std::uint64_t noted = 0) {
  return {.persisted = PersistSeq{anchored},
          .meta = static_cast<Seal>(noted > anchored ? noted - anchored : 0)};
}

// Each write is one put: a byte, the key and the value.
Status TakeJournalWrite(std::string_view put, JournalReader& reader) {
  put.remove_prefix(std::min<std::size_t>(1, put.size()));
  TakeCounted(put);
  Result<JournalRecord> record = Unseal<JournalRecord>(kJournalKey, TakeCounted(put).value_or(""));
  record ? reader.Take(*std::move(record)) : reader.OnUnknownLoss();
  return Status::Ok();
}

// LevelDB would stop at a bad record, and drop a torn one for good. So it is not opened.
Status ReadGeneration(const std::filesystem::path& database, JournalReader& reader) {
  const Result<std::vector<std::string>> names = ListDirectory(database);
  if (!names) return names.error();
  const auto take = [&](std::string_view put, bool /*gap*/) {
    return TakeJournalWrite(put, reader);
  };
  for (const std::string& name : *names) {
    if (!name.ends_with(".log")) continue;
    if (Status read = LogReader().Read(database / name, take); !read.ok()) return read;
  }
  const Result<bool> is_torn = EndsInBadRecord(database);
  if (!is_torn) return is_torn.error();
  if (*is_torn) reader.OnUnknownLoss();
  return Status::Ok();
}

Result<JournalContent> ReadAnchoredGeneration(const std::string& folder) {
  const Result<Anchor> anchor = ReadAnchor(folder + "/anchor");
  const auto generations = GenerationsIn(folder);
  if (!generations) return generations.error();
  if (!anchor && anchor.error().code() == ErrorCode::kNotFound && generations->size() == 1)
    return JournalContent{};
  if (!anchor) return anchor.error();
  if (anchor->persisted == PersistSeq{}) return JournalContent{};
  const std::uint64_t first = AnchoredAmong(*generations, *anchor);
  if (first == 0) return Status(ErrorCode::kDamaged, "its records are gone");
  JournalReader reader(first);
  if (Status read = ReadGeneration(folder + "/" + std::to_string(first), reader); !read.ok())
    return read;
  reader.CheckReaches(NotedIn(*anchor));
  return reader.Finish(anchor->persisted.value());
}

}  // namespace

Result<JournalContent> ReadJournal(const std::string& folder) {
  Result<JournalContent> content = ReadAnchoredGeneration(folder);
  if (content) return content;
  const Status why = content.error().Annotate("the journal in " + folder);
  return IsLoss(why) ? Status(ErrorCode::kDamaged, why.message()) : why;
}

JournalFolder::JournalFolder(FileSystem& files, std::string path, const FileGrowth& growth)
    : files_(files), path_(std::move(path)), env_(files, growth) {}

Status JournalFolder::BeginGeneration(const EncodedRecord& first) {
  db_.reset();
  bytes_ = 0;
  const std::string database = path_ + "/" + std::to_string(first.number);
  Status status = anchor_ == nullptr ? OpenAnchor() : Status::Ok();
  if (status.ok()) status = ProvideFolder(database, files_);
  leveldb::Options options;
  options.env = &env_;
  options.create_if_missing = options.error_if_exists = true;
  options.write_buffer_size = kJournalBufferBytes;
  leveldb::DB* db = nullptr;
  if (status.ok()) status = FromLevelDb(leveldb::DB::Open(options, database, &db));
  db_.reset(db);
  if (status.ok()) status = Append(first);
  first_bytes_ = bytes_;
  if (status.ok()) status = ReplaceAnchor(AnchorAt(first.number));
  if (!status.ok()) RemoveIfUnanchored(first.number);
  return status;
}

// It may have filled the disk, and the next start needs room before it gets to remove anything.
void JournalFolder::RemoveIfUnanchored(std::uint64_t generation) {
  db_.reset();
  const Result<Anchor> anchor = ReadAnchor(path_ + "/anchor");
  if (anchor && anchor->persisted.value() < generation)
    static_cast<void>(RemoveFolder(path_ + "/" + std::to_string(generation)));
}

Status JournalFolder::Append(const EncodedRecord& record) {
  const std::string sealed = SealEncoded(kJournalKey, record.bytes);
  bytes_ += sealed.size();
  if (bytes_ > kJournalBufferBytes / 2)  // a table would take the log file's place
    return {ErrorCode::kOverloaded,
            "the groups' databases are " + RoundedUpMiB(bytes_) + " behind"};
  leveldb::WriteOptions options;
  options.sync = true;
  return FromLevelDb(db_->Put(options, kJournalKey, sealed));
}

Status JournalFolder::MoveAnchor(std::uint64_t number) {
  return anchor_->Remember(AnchorAt(number, NotedIn(anchor_->newest())));
}

Status JournalFolder::Note(std::uint64_t number) {
  return anchor_->Note(AnchorAt(anchor_->newest().persisted.value(), number));
}

Status JournalFolder::Remove() {
  db_.reset();
  Status status = ReplaceAnchor({});
  if (status.ok()) status = files_.Remove(path_ + "/anchor");
  if (status.ok()) ::rmdir(path_.c_str());
  return status;
}

// Also removes a generation that a crash has left unfinished, before the anchor passes its number.
Status JournalFolder::OpenAnchor() {
  if (Status made = ProvideFolder(path_, files_); !made.ok()) return made;
  const Result<Anchor> found = ReadAnchor(path_ + "/anchor");
  if (!found && found.error().code() != ErrorCode::kNotFound) return found.error();
  return ReplaceAnchor(found.value_or(Anchor{}));
}

// A new file with the number in both places, so that damage cannot lead back to an old generation.
Status JournalFolder::ReplaceAnchor(const Anchor& anchor) {
  const std::string draft = path_ + "/anchor.new";
  Status status = AnchorFile::Create(files_, draft, anchor);
  auto opened = status.ok() ? AnchorFile::Open(files_, draft) : status;
  if (!opened) return opened.error();
  anchor_ = *std::move(opened);
  status = anchor_->Remember(anchor);
  if (status.ok()) status = files_.Rename(draft, path_ + "/anchor");
  if (status.ok()) status = files_.SyncDirectory(path_);
  return status.ok() ? RemoveOtherGenerations() : status;
}

Status JournalFolder::RemoveOtherGenerations() {
  const auto generations = GenerationsIn(path_);
  if (!generations) return generations.error();
  for (const std::uint64_t number : *generations) {
    if (number == 0 || number == AnchoredAmong(*generations, anchor_->newest())) continue;
    const std::filesystem::path database = path_ + "/" + std::to_string(number);
    // Through `files_`, so that tests of power loss see it. RemoveFolder reports what stays.
    for (const std::string& name : ListDirectory(database).value_or(std::vector<std::string>{}))
      if (name.ends_with(".log")) static_cast<void>(files_.Remove(database / name));
    if (Status removed = RemoveFolder(database); !removed.ok()) return removed;
  }
  return files_.SyncDirectory(path_);
}

}  // namespace paxos::storage::detail
