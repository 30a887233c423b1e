// A real file system runs full: the node stops in time, says how much must be free to start again,
// and that much is enough.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <regex>
#include <string>
#include <vector>

#include "storage/contract/contract.h"
#include "storage/files/disk_space.h"
#include "tests/storage/leveldb_disk.h"
#include "tests/storage/small_disk.h"
#include "tests/storage/wrapped_file_system.h"

namespace paxos::storage::full_disk_test {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

// A node with small buffers, so that little data makes it merge often.
StorageOptions Options() {
  StorageOptions options;
  options.write_buffer_bytes = 2 * kMiB;
  options.free_bytes_min = 5 * options.write_buffer_bytes;
  options.log_step_bytes = options.write_buffer_bytes / 16;
  return options;
}

// A disk that can be made to stand still.
class SlowDisk final : public WrappedFileSystem {
 public:
  SlowDisk() : WrappedFileSystem(&FileSystem::Posix()) {}
  void Hold() { is_held_ = true; }
  void Release() {
    is_held_ = false;
    is_held_.notify_all();
  }

 private:
  Status Around(const Intent& intent, const std::function<Status()>& act) override {
    if (intent.call == Call::kSync) is_held_.wait(true);
    return act();
  }
  std::atomic<bool> is_held_ = false;
};

class FullDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!disk_.why_not().empty()) GTEST_SKIP() << disk_.why_not();
    OccupyBytes(60 * kMiB);
    const Status made = InitDirectory(directory_, kIdentity, kGroup);
    ASSERT_TRUE(made.ok()) << made.ToString();
  }

  // What somebody else has on the disk.
  void OccupyBytes(std::uint64_t bytes) {
    occupied_ = bytes;
    const std::string path = disk_.path() + "others";
    if (!std::filesystem::exists(path)) std::ofstream{path};
    if (bytes < std::filesystem::file_size(path)) return std::filesystem::resize_file(path, bytes);
    std::ofstream file(path, std::ios::binary | std::ios::app);
    const std::string part(64 * 1024, 'x');
    while (file.good() && std::filesystem::file_size(path) < bytes) file << part << std::flush;
  }
  void FillWithOthers() {
    OccupyBytes(160 * kMiB);
    occupied_ = std::filesystem::file_size(disk_.path() + "others");
  }
  std::uint64_t FreeBytes() const { return *FileSystem::Posix().FreeBytes(disk_.path()); }

  Result<std::unique_ptr<LevelDbStorage>> Open() {
    return OpenNode(directory_, loop_.post(), FileSystem::Posix(), Options());
  }

  // Writes until the disk is too full, or `batches` are written; the failure.
  Status Write(LevelDbStorage& storage, std::uint64_t batches) {
    EventLog events;
    storage.Start(events);
    persisted_ = storage.Recover()->persisted;
    EXPECT_GE(persisted_, reported_);
    while (!events.failed() && batches-- > 0) {
      persisted_ = persisted_.next();
      storage.Write(AcceptSlots(persisted_.value(), persisted_.value(), 128 * 1024), persisted_);
      EXPECT_TRUE(
          loop_.RunUntil([&] { return events.durable() == persisted_ || events.failed(); }));
      reported_ = std::max(reported_, events.durable());
    }
    return events.failed() ? events.failures.front() : Status::Ok();
  }

  bool HasTableAbove(std::uint64_t bytes) const {
    const std::filesystem::directory_iterator files(directory_ + "/db");
    return std::any_of(begin(files), end(files), [bytes](const auto& file) {
      std::error_code is_gone;
      return file.path().extension() == ".ldb" && file.file_size(is_gone) > bytes && !is_gone;
    });
  }

  // Until tables of a larger buffer are gone. Promises meanwhile, which take next to no space, show
  // whether the node still writes.
  Status WaitForMerge(LevelDbStorage& storage) {
    EventLog events;
    storage.Start(events);
    PersistSeq seq = storage.Recover()->persisted;
    while (HasTableAbove(2 * Options().write_buffer_bytes) && !events.failed()) {
      seq = seq.next();
      storage.Write({PromisedRecord{BallotOf(seq.value())}}, seq);
      EXPECT_TRUE(loop_.RunUntil([&] { return events.durable() == seq || events.failed(); }));
    }
    return events.failed() ? events.failures.front() : Status::Ok();
  }

  // Starts again for as long as that works; why it no longer does.
  Status FillAndStartAgain() {
    for (int start = 0; start < 20; ++start) {
      auto storage = Open();
      if (!storage) return storage.error();
      const Status full = Write(**storage, 10'000);
      EXPECT_EQ(full.code(), ErrorCode::kIo) << full.ToString();
      EXPECT_NE(full.message().find("must be"), std::string::npos) << full.ToString();
      EXPECT_EQ(full.message().find("No space left"), std::string::npos) << full.ToString();
    }
    return {ErrorCode::kInternal, "it starts again and again"};
  }

  // Frees what `refusal` asks for, and no more.
  void Obey(const Status& refusal) {
    std::smatch match;
    const std::string message = refusal.message();
    ASSERT_TRUE(std::regex_search(message, match, std::regex("at least ([0-9]+) MiB must be")))
        << message;
    const std::uint64_t needed = std::stoull(match[1]) * kMiB;
    ASSERT_GT(needed, FreeBytes()) << message;
    ASSERT_GT(occupied_, needed - FreeBytes());
    OccupyBytes(occupied_ - (needed - FreeBytes()));
  }

  void ExpectAllThere() {
    const auto storage = Open();
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    const DurableState state = *(*storage)->Recover();
    ASSERT_GE(state.persisted, reported_);
    for (Slot read; read < state.chosen_prefix;) {
      const auto part = (*storage)->ReadChosen(read.next(), state.chosen_prefix, 4 * kMiB);
      ASSERT_TRUE(part.has_value()) << part.error().ToString();
      for (const ChosenEntry& chosen : *part) {
        read = read.next();
        const Batch expected = AcceptSlots(read.value(), read.value(), 128 * 1024);
        ASSERT_EQ(chosen.entry, std::get<AcceptedRecord>(expected.front()).entry);
      }
    }
  }

  SmallDisk disk_{160};
  std::string directory_ = disk_.path() + "node";
  OwnerLoop loop_;
  std::uint64_t occupied_ = 0;
  PersistSeq persisted_;
  PersistSeq reported_;
};

TEST_F(FullDiskTest, ItStopsInTimeAndGoesOnWithAsMuchAsItAsksFor) {
  const Status refusal = FillAndStartAgain();
  ASSERT_EQ(refusal.code(), ErrorCode::kIo) << refusal.ToString();
  EXPECT_GT(reported_, PersistSeq{300});
  Obey(refusal);
  {
    auto storage = Open();
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    const Status status = Write(**storage, 20);
    EXPECT_TRUE(status.ok()) << status.ToString();
  }
  // The next start asks for as much again, and those batches have used 2.5 MiB of it.
  OccupyBytes(occupied_ - 3 * kMiB);
  ExpectAllThere();
}

// A merge writes a table just before the first look at the free space.
class MergingDisk final : public WrappedFileSystem {
 public:
  MergingDisk() : WrappedFileSystem(&FileSystem::Posix()) {}
  Result<std::uint64_t> FreeBytes(const std::string& path) override {
    std::ofstream(path + "/db/000099.ldb") << std::string(4 * kMiB, 't');
    return WrappedFileSystem::FreeBytes(path);
  }

 private:
  Status Around(const Intent& /*intent*/, const std::function<Status()>& act) override {
    return act();
  }
};

TEST_F(FullDiskTest, WhatAMergeWritesWhileAStartCountsIsTakenForFree) {
  MergingDisk merging;
  FillWithOthers();
  Obey(DiskSpace(FileSystem::Posix(), directory_, Options()).CheckStart());
  EXPECT_EQ(DiskSpace(merging, directory_, Options()).CheckOpened(0), Status::Ok());
}

// As after an update from commit b7fad76, whose buffer was four times as large.
TEST_F(FullDiskTest, ItAsksForRoomToMergeTheTablesOfALargerBuffer) {
  StorageOptions before = Options();
  before.write_buffer_bytes *= 8;
  {
    auto storage = OpenNode(directory_, loop_.post(), FileSystem::Posix(), before);
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    ASSERT_TRUE(Write(**storage, 370).ok());  // two tables, and nearly a third in the log
  }
  FillWithOthers();
  Obey(Open().error());
  {
    auto storage = Open();
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    const Status status = WaitForMerge(**storage);
    EXPECT_TRUE(status.ok()) << status.ToString();
  }
  ExpectAllThere();
}

TEST_F(FullDiskTest, WhatGathersBehindASlowDiskLeavesRoomToOpenTheLog) {
  SlowDisk slow;
  {
    auto storage = OpenNode(directory_, loop_.post(), slow, Options());
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    EventLog events;
    (*storage)->Start(events);
    OccupyBytes(occupied_ + FreeBytes() - Options().free_bytes_min - 4 * kMiB);
    slow.Hold();
    for (std::uint64_t slot = 1; slot <= 160; ++slot)  // 20 MiB
      (*storage)->Write(AcceptSlots(slot, slot, 128 * 1024), PersistSeq{slot});
    slow.Release();
    ASSERT_TRUE(loop_.RunUntil([&] { return events.failed(); }));
    const std::string why = events.failures.front().message();
    EXPECT_EQ(why.find("No space left"), std::string::npos) << why;
    reported_ = events.durable();
  }
  const auto storage = Open();
  if (!storage) {
    const std::string why = storage.error().message();
    EXPECT_EQ(why.find("too full to open the log"), std::string::npos) << why;
    Obey(storage.error());
  }
  ExpectAllThere();
}

TEST_F(FullDiskTest, WhenOthersFillItToTheLastByteNothingIsLost) {
  auto storage = Open();
  ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
  ASSERT_TRUE(Write(**storage, 100).ok());
  storage->reset();
  FillWithOthers();
  const Status refusal = Open().error();
  EXPECT_EQ(refusal.code(), ErrorCode::kIo);
  Obey(refusal);
  ExpectAllThere();
}

}  // namespace
}  // namespace paxos::storage::full_disk_test
