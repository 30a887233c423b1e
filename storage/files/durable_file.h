#pragma once

#include <leveldb/env.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage {

// How a file grows. Every append past the end makes the next sync write the file system's journal
// too, for the new size; overwriting zeros spares that. But zeros double the bytes that are
// written, so they pay only while syncs are small.
struct FileGrowth {
  // Filled with zeros in steps of so many bytes, or to the end of the block while syncs are large.
  // 0: grows with each write.
  std::uint64_t zeroed_step = 0;
  // Synced after every so many bytes; 0: only on request. The log's syncs wait behind that of a
  // table, which takes tens of milliseconds if it is written in one piece.
  std::uint64_t synced_step = 0;
};

// What the files of one database have in common. The first failure of any of them is the failure of
// all (D2): LevelDB goes on after a failed append and would sync what comes after the gap; and
// after a failed sync of CURRENT's new name it removes the MANIFEST that CURRENT may name by now.
class DurableFiles {
 public:
  // The first failure; ok while there is none. From any thread.
  Status failure() const;
  bool failed() const { return has_failed_.load(std::memory_order_acquire); }
  // Passes `status` on, and remembers it if it is the first failure.
  Status Watch(Status status);

  void CountSync() { syncs_.fetch_add(1, std::memory_order_relaxed); }
  std::uint64_t syncs() const { return syncs_.load(std::memory_order_relaxed); }

 private:
  friend class DurableFile;

  std::atomic<std::uint64_t> syncs_{0};
  std::atomic<bool> has_failed_{false};
  mutable std::mutex mutex_;
  Status failure_;  // under the mutex
  // A moving average, which each log file takes over from the one before it.
  std::atomic<std::uint64_t> bytes_per_log_sync_{0};
};

// A file that LevelDB writes. Appends gather in memory until Sync, Close, or a quarter megabyte:
// LevelDB also asks for a Flush after each record, but what is not synced is promised to nobody.
class DurableFile final : public leveldb::WritableFile {
 public:
  // `all` must outlive the file.
  DurableFile(std::unique_ptr<File> file, const FileGrowth& growth, DurableFiles& all);
  ~DurableFile() override;

  leveldb::Status Append(const leveldb::Slice& data) override;
  leveldb::Status Flush() override;
  leveldb::Status Sync() override;
  leveldb::Status Close() override;

 private:
  char* buffer() { return blocks_.data(); }
  void Grow(std::size_t bytes);
  void Gather(std::string_view bytes);
  void WriteOut();
  void Write(std::uint64_t offset, std::string_view bytes);
  void WriteIntoZeros(std::uint64_t offset, std::string_view bytes, std::string_view before);
  void ZeroAheadIfItPays();
  leveldb::Status Outcome() const;

  std::unique_ptr<File> file_;  // null once closed
  std::uint64_t zeroed_step_;
  std::uint64_t synced_step_;
  DurableFiles& all_;
  // The file from the block that `end_` lies in, aligned so that a direct write needs no copy.
  std::span<char> blocks_;
  std::vector<char> memory_;  // of `blocks_`
  std::size_t gathered_ = 0;  // the bytes of `blocks_` that follow `end_`
  std::uint64_t end_ = 0;     // of what is written out
  std::uint64_t synced_ = 0;
  std::uint64_t zeroed_ = 0;  // the file's size, if it is filled with zeros
  bool has_grown_ = false;    // since the last sync
};

}  // namespace paxos::storage
