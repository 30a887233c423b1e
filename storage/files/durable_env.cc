#include "storage/files/durable_env.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "paxos/base/threads.h"
#include "paxos/codec/crc32c.h"
#include "storage/log/leveldb_terms.h"
#include "storage/log/log_end.h"
#include "storage/log/mending.h"
#include "storage/worker.h"

namespace paxos::storage {
namespace {

constexpr FileGrowth kTableGrowth{.synced_step = std::uint64_t{1} << 20};

std::string_view NameOf(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool IsLog(std::string_view path) { return path.ends_with(".log"); }
bool IsManifest(std::string_view path) { return NameOf(path).starts_with("MANIFEST-"); }

// A file that seems to end at a given offset.
class CutFile final : public leveldb::SequentialFile {
 public:
  CutFile(std::unique_ptr<leveldb::SequentialFile> file, std::uint64_t end)
      : file_(std::move(file)), left_(end) {}

  leveldb::Status Read(std::size_t count, leveldb::Slice* result, char* scratch) override {
    const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(count, left_));
    leveldb::Status status = file_->Read(wanted, result, scratch);
    if (status.ok()) left_ -= result->size();
    return status;
  }

  leveldb::Status Skip(std::uint64_t count) override {
    const std::uint64_t skipped = std::min(count, left_);
    left_ -= skipped;
    return file_->Skip(skipped);
  }

 private:
  std::unique_ptr<leveldb::SequentialFile> file_;
  std::uint64_t left_;
};

// See DurableEnv::HideFailedLogSyncs. The next Append fails in any case.
class LogFile final : public leveldb::WritableFile {
 public:
  LogFile(std::unique_ptr<File> file, const FileGrowth& growth, DurableFiles& all,
          const std::atomic<bool>& hides_failed_syncs)
      : file_(std::move(file), growth, all), hides_failed_syncs_(hides_failed_syncs) {}

  leveldb::Status Append(const leveldb::Slice& data) override { return file_.Append(data); }
  leveldb::Status Flush() override { return file_.Flush(); }
  leveldb::Status Close() override { return file_.Close(); }
  leveldb::Status Sync() override {
    const leveldb::Status status = file_.Sync();
    return hides_failed_syncs_ ? leveldb::Status::OK() : status;
  }

 private:
  DurableFile file_;
  const std::atomic<bool>& hides_failed_syncs_;
};

}  // namespace

// A MANIFEST that has lost its last records would look whole.
class DurableEnv::ManifestFile final : public leveldb::WritableFile {
 public:
  ManifestFile(std::unique_ptr<File> file, std::string path, DurableEnv& env)
      : file_(std::move(file), FileGrowth{}, env.written_), appended_{std::move(path)}, env_(env) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    appended_.bytes += data.size();
    appended_.checksum = Crc32c(ViewOf(data), appended_.checksum);
    return file_.Append(data);
  }
  leveldb::Status Flush() override { return file_.Flush(); }
  leveldb::Status Close() override { return file_.Close(); }
  leveldb::Status Sync() override {
    leveldb::Status status = file_.Sync();
    const std::lock_guard lock(env_.manifest_mutex_);
    if (status.ok()) env_.manifest_ = appended_;
    return status;
  }

 private:
  DurableFile file_;
  Manifest appended_;
  DurableEnv& env_;
};

Status DurableEnv::CheckManifest() const {
  std::unique_lock lock(manifest_mutex_);
  const Manifest synced = manifest_;
  lock.unlock();
  const Result<std::string> bytes = ReadFile(synced.path);
  if (!bytes) return bytes.error();
  if (Crc32c(std::string_view(*bytes).substr(0, synced.bytes)) != synced.checksum ||
      detail::HasLost(DirectoryOf(synced.path) + "/CURRENT",
                      std::string(NameOf(synced.path)) + "\n"))
    return {ErrorCode::kDamaged, synced.path + " or CURRENT has changed"};
  return Status::Ok();
}

DurableEnv::DurableEnv(FileSystem& files, const FileGrowth& log_growth)
    : EnvWrapper(leveldb::Env::Default()), files_(files), log_growth_(log_growth) {}

Status DurableEnv::SyncDirectoryOf(const std::string& path) {
  written_.CountSync();
  return files_.SyncDirectory(DirectoryOf(path));
}

Result<std::unique_ptr<File>> DurableEnv::Create(const std::string& path) {
  const std::uint64_t kept = kept_free_.load(std::memory_order_relaxed);
  if (Status room = CheckFreeSpace(files_, DirectoryOf(path), kept); !room.ok()) return room;
  return files_.Create(path);
}

leveldb::Status DurableEnv::GetChildren(const std::string& directory,
                                        std::vector<std::string>* names) {
  names->clear();
  const Result<std::vector<std::string>> listed = ListDirectory(directory);
  if (!listed) return ToLevelDb(listed.error());
  *names = *listed;
  return leveldb::Status::OK();
}

leveldb::Status DurableEnv::NewWritableFile(const std::string& path,
                                            leveldb::WritableFile** result) {
  *result = nullptr;
  if (written_.failed()) return ToLevelDb(written_.failure());
  Result<std::unique_ptr<File>> file = Create(path);
  if (!file) return ToLevelDb(written_.Watch(file.error()));
  // The temporary file that becomes CURRENT is made durable by its renaming.
  if (!path.ends_with(".dbtmp")) {
    const Status synced = written_.Watch(SyncDirectoryOf(path));
    if (!synced.ok()) return ToLevelDb(synced);
  }
  if (IsLog(path))
    *result = new LogFile(*std::move(file), log_growth_, written_, hides_failed_syncs_);
  else if (IsManifest(path))
    *result = new ManifestFile(*std::move(file), path, *this);
  else
    *result = new DurableFile(*std::move(file), kTableGrowth, written_);
  return leveldb::Status::OK();
}

leveldb::Status DurableEnv::NewAppendableFile(const std::string& path,
                                              leveldb::WritableFile** result) {
  *result = nullptr;
  return leveldb::Status::NotSupported("append to " + path);
}

leveldb::Status DurableEnv::NewSequentialFile(const std::string& path,
                                              leveldb::SequentialFile** result) {
  *result = nullptr;
  leveldb::SequentialFile* whole = nullptr;
  if (leveldb::Status s = EnvWrapper::NewSequentialFile(path, &whole); !s.ok()) return s;
  auto owned = std::unique_ptr<leveldb::SequentialFile>(whole);
  if (IsLog(path) || IsManifest(path)) {
    const LogKind kind = IsLog(path) ? LogKind::kWriteBatches : LogKind::kManifest;
    const Result<std::uint64_t> end = FindLogEnd(path, kind);
    if (!end) return ToLevelDb(end.error());
    owned = std::make_unique<CutFile>(std::move(owned), *end);
  }
  *result = owned.release();
  return leveldb::Status::OK();
}

leveldb::Status DurableEnv::NewRandomAccessFile(const std::string& path,
                                                leveldb::RandomAccessFile** result) {
  return tables_->Open(path, result);
}

// CURRENT names the MANIFEST that counts. The other file that is renamed is LevelDB's LOG, which
// only people read.
leveldb::Status DurableEnv::RenameFile(const std::string& from, const std::string& to) {
  if (NameOf(to) != "CURRENT") return EnvWrapper::RenameFile(from, to);
  if (written_.failed()) return ToLevelDb(written_.failure());
  Status status = files_.Rename(from, to);
  if (status.ok()) status = SyncDirectoryOf(to);
  return ToLevelDb(written_.Watch(status));
}

leveldb::Status DurableEnv::RemoveFile(const std::string& path) {
  if (written_.failed()) return ToLevelDb(written_.failure());
  return ToLevelDb(files_.Remove(path));
}

// LevelDB's own thread would take signals, and a forked child would wait for it for ever.
void DurableEnv::Schedule(void (*work)(void*), void* argument) {
  static paxos::detail::PerProcess<Worker> merges;
  merges.Provide(nullptr, "q-leveldb").Do([work, argument] { work(argument); });
}

}  // namespace paxos::storage
