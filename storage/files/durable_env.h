#pragma once

#include <leveldb/env.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "storage/files/durable_file.h"
#include "storage/files/file_system.h"
#include "storage/files/table_files.h"

namespace paxos::storage {

// LevelDB's view of the system, with what a consensus log needs and LevelDB's own leaves out:
//
//  - a new file's name is durable before its content counts, and so is the renaming of CURRENT;
//  - log files have zeros ahead of the data, so that a small sync is one write (FileGrowth);
//  - a log or MANIFEST is read up to its true end (log_end.h), or not at all;
//  - tables are read by system calls, not mapped: a sector that cannot be read is an error that
//    says so, and not the end of the process by SIGBUS;
//  - after the first failure nothing is written, renamed or removed any more (DurableFiles).
class DurableEnv final : public leveldb::EnvWrapper {
 public:
  // `files` must outlive the env.
  DurableEnv(FileSystem& files, const FileGrowth& log_growth);

  // Before LevelDB is opened. `tables` must outlive the env.
  void ReadTablesThrough(detail::TableFiles& tables) { tables_ = &tables; }

  // From now on no file is begun with less than this free on the disk, which is a failure like any
  // other. From any thread.
  void KeepFree(std::uint64_t bytes) { kept_free_.store(bytes, std::memory_order_relaxed); }

  // From now on LevelDB takes a failed sync of its log for a success, so whoever writes must ask
  // failure() after each write. LevelDB 1.23 follows a null pointer if it hears of one while
  // CompactRange merges tables.
  void HideFailedLogSyncs() { hides_failed_syncs_ = true; }
  // The first failure of any file; from any thread.
  [[nodiscard]] Status failure() const { return written_.failure(); }

  // [H1] Whether CURRENT and the MANIFEST on the disk are what was synced; from any thread.
  [[nodiscard]] Status CheckManifest() const;

  // Syncs of files and directories that were asked for; from any thread.
  std::uint64_t syncs() const { return written_.syncs(); }

  // LevelDB's own takes a listing that breaks off for a shorter one, and what is not on it for
  // lost.
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* names) override;
  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** result) override;
  // Appending to an old log (reuse_logs) would hide where its torn end was.
  leveldb::Status NewAppendableFile(const std::string& path,
                                    leveldb::WritableFile** result) override;
  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** result) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** result) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  void Schedule(void (*work)(void*), void* argument) override;

 private:
  class ManifestFile;
  struct Manifest {
    std::string path{};
    std::size_t bytes = 0;
    std::uint32_t checksum = 0;
  };

  Result<std::unique_ptr<File>> Create(const std::string& path);
  Status SyncDirectoryOf(const std::string& path);

  FileSystem& files_;
  FileGrowth log_growth_;
  detail::TableFiles* tables_ = &detail::TableFiles::Unbounded();
  DurableFiles written_;
  std::atomic<std::uint64_t> kept_free_{0};
  std::atomic<bool> hides_failed_syncs_{false};
  mutable std::mutex manifest_mutex_;
  Manifest manifest_;  // as of its last sync
};

}  // namespace paxos::storage
