// A storage on one file, with a choice of right and wrong ways to sync it.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "storage/contract/batches.h"
#include "storage/files/file_system.h"
#include "storage/memory_storage.h"

namespace paxos::storage {

enum class Habit {
  // Right:
  kSyncs,
  kSyncsOnAThread,
  kOpensWithDsync,
  kRenames,
  // Wrong:
  kNeverSyncs,
  kSyncsOnlyTheFirstBatch,
  kSyncsAfterTheReport,
  kPostsAndThenSyncsOnAThread,
  kNeverSyncsTheDirectory,
  kRenamesWithoutSyncingTheDirectory,
  kRepeatsAFailedSync,
  kWritesNoFile,
};

// Writes all of its batches anew with each one. Those that open their file once write through its
// descriptor, and those that rename write through a stream.
class FlawedStore final : public Storage {
 public:
  static inline Habit habit = Habit::kSyncs;

  static Result<std::unique_ptr<FlawedStore>> Open(const std::string& directory, Post post,
                                                   StorageEvents& events) {
    return std::make_unique<FlawedStore>(directory, std::move(post), events);
  }

  FlawedStore(const std::string& directory, Post post, StorageEvents& events)
      : directory_(directory), path_(directory + "/log"), post_(std::move(post)), events_(events) {
    if (habit == Habit::kWritesNoFile) return;
    const int sync_flag = habit == Habit::kOpensWithDsync ? O_DSYNC : 0;
    fd_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | sync_flag, 0600);
    if (habit != Habit::kNeverSyncsTheDirectory) Sync(directory_);
  }
  ~FlawedStore() override {
    if (thread_.joinable()) thread_.join();
    if (fd_ >= 0) ::close(fd_);
  }

  Result<DurableState> Recover() override {
    batches_ = Decode<std::vector<Batch>>(ReadFile(path_).value_or("")).value_or(batches_);
    for (std::size_t i = 0; i < batches_.size(); ++i) index_.Apply(batches_[i], PersistSeq{i + 1});
    return index_.Recover();
  }

  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot last,
                                              std::size_t bytes_max) override {
    return index_.ReadChosen(first, last, bytes_max);
  }

  void Write(std::vector<Record> batch, PersistSeq seq) override {
    if (thread_.joinable()) thread_.join();
    batches_.push_back(std::move(batch));
    if (!Store(Encode(batches_))) return Fail();
    if (habit == Habit::kSyncsOnAThread || habit == Habit::kPostsAndThenSyncsOnAThread)
      thread_ = std::thread([this, seq] { SyncAndReport(seq); });
    else
      SyncAndReport(seq);
  }

 private:
  static void Sync(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY);
    EXPECT_EQ(::fsync(fd), 0) << path;
    ::close(fd);
  }

  bool Store(const std::string& bytes) {
    if (habit == Habit::kWritesNoFile) return true;
    if (habit != Habit::kRenames && habit != Habit::kRenamesWithoutSyncingTheDirectory)
      return ::pwrite(fd_, bytes.data(), bytes.size(), 0) == static_cast<::ssize_t>(bytes.size());
    std::ofstream(path_ + ".new", std::ios::binary) << bytes;
    Sync(path_ + ".new");
    std::filesystem::rename(path_ + ".new", path_);
    if (habit == Habit::kRenames) Sync(directory_);
    return true;
  }

  void SyncAndReport(PersistSeq seq) {
    switch (habit) {
      case Habit::kSyncs:
      case Habit::kSyncsOnAThread:
      case Habit::kNeverSyncsTheDirectory:
        return ::fdatasync(fd_) == 0 ? Report(seq) : Fail();
      case Habit::kSyncsOnlyTheFirstBatch:
        if (!std::exchange(has_synced_, true)) Sync(path_);
        return Report(seq);
      case Habit::kSyncsAfterTheReport:
        return post_([this, seq] {
          events_.OnDurable(seq);
          Sync(path_);
        });
      case Habit::kPostsAndThenSyncsOnAThread:
        Report(seq);
        return Sync(path_);
      case Habit::kRepeatsAFailedSync:
        if (::fdatasync(fd_) != 0) Sync(path_);
        return Report(seq);
      default:
        return Report(seq);
    }
  }

  void Report(PersistSeq seq) {
    post_([this, seq] { events_.OnDurable(seq); });
  }
  void Fail() {
    post_([this] { events_.OnWriteFailed({ErrorCode::kIo, "write " + path_}); });
  }

  std::string directory_;
  std::string path_;
  Post post_;
  StorageEvents& events_;
  int fd_ = -1;
  bool has_synced_ = false;
  std::vector<Batch> batches_;
  MemoryDisk index_;
  std::thread thread_;
};

}  // namespace paxos::storage
