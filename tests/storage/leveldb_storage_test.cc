#include "storage/leveldb_storage.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <fstream>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "storage/contract/contract.h"
#include "tests/storage/leveldb_disk.h"
#include "tests/storage/power_loss.h"

namespace paxos::storage::leveldb_storage_test {
namespace {

// Holds back the syncs of log files, as a slow disk does, until it is let go.
class SlowFileSystem final : public WrappedFileSystem {
 public:
  SlowFileSystem() : WrappedFileSystem(&QuickFileSystem::Get()) {}

  void Stick() {
    const std::lock_guard lock(mutex_);
    is_stuck_ = true;
  }
  void LetGo() {
    const std::lock_guard lock(mutex_);
    is_stuck_ = false;
    changed_.notify_all();
  }
  bool WaitUntilStuckInSync() {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, std::chrono::seconds(30), [this] { return is_in_sync_; });
  }

 private:
  Status Around(const Intent& intent, const std::function<Status()>& act) override {
    if (intent.call == Call::kSync && intent.path.ends_with(".log")) {
      std::unique_lock lock(mutex_);
      is_in_sync_ = true;
      changed_.notify_all();
      changed_.wait(lock, [this] { return !is_stuck_; });
      is_in_sync_ = false;
    }
    return act();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stuck_ = false;
  bool is_in_sync_ = false;
};

// Says how much is free.
class FillingFileSystem final : public WrappedFileSystem {
 public:
  FillingFileSystem() : WrappedFileSystem(&QuickFileSystem::Get()) {}
  void SetFree(std::uint64_t bytes) { free_ = bytes; }
  Result<std::uint64_t> FreeBytes(const std::string& /*path*/) override { return free_.load(); }

 private:
  Status Around(const Intent& /*intent*/, const std::function<Status()>& act) override {
    return act();
  }
  std::atomic<std::uint64_t> free_{std::uint64_t{1} << 40};
};

class LevelDbStorageTest : public testing::Test {
 protected:
  LevelDbStorageTest() {
    EXPECT_TRUE(InitDirectory(directory_, kIdentity, kGroup, QuickFileSystem::Get()).ok());
  }

  std::unique_ptr<LevelDbStorage> Open(FileSystem& files,
                                       const StorageOptions& options = SmallFiles()) {
    auto storage = OpenNode(directory_, loop_.post(), files, options);
    EXPECT_TRUE(storage.has_value()) << storage.error().ToString();
    (*storage)->Start(events_);
    return *std::move(storage);
  }

  void WaitFor(PersistSeq seq) {
    ASSERT_TRUE(loop_.RunUntil([&] { return events_.durable() >= seq || events_.failed(); }));
  }

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  OwnerLoop loop_;
  EventLog events_;
};

TEST_F(LevelDbStorageTest, BatchesThatGatherDuringASyncShareTheNext) {
  SlowFileSystem files;
  StorageOptions options;  // with a large buffer: what gathers is not written in parts
  options.free_bytes_min = 0;
  const auto storage = Open(files, options);
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});  // makes the log file and the first anchor
  WaitFor(PersistSeq{1});
  files.Stick();
  storage->Write(AcceptSlots(2, 2), PersistSeq{2});
  ASSERT_TRUE(files.WaitUntilStuckInSync());
  const std::uint64_t syncs = storage->syncs();
  for (std::uint64_t n = 3; n <= 50; ++n) storage->Write(AcceptSlots(n, n), PersistSeq{n});
  files.LetGo();
  WaitFor(PersistSeq{50});
  EXPECT_EQ(storage->syncs(), syncs + 1);
}

TEST_F(LevelDbStorageTest, SaysWhichBatchesFailedAndWhy) {
  FailingFileSystem files(QuickFileSystem::Get());
  const auto storage = Open(files);
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});
  WaitFor(PersistSeq{1});
  storage->Write(AcceptSlots(2, 2), PersistSeq{2});  // begins after the first anchor was written
  WaitFor(PersistSeq{2});
  files.FailAll();
  storage->Write(AcceptSlots(3, 3), PersistSeq{3});
  WaitFor(PersistSeq{3});
  ASSERT_TRUE(events_.failed());
  EXPECT_EQ(events_.failures[0].code(), ErrorCode::kIo);
  EXPECT_EQ(events_.failures[0].message().find("write batch 3: IO error: "), 0U)
      << events_.failures[0].message();
}

TEST_F(LevelDbStorageTest, StopsBeforeTheDiskIsFull) {
  FillingFileSystem files;
  StorageOptions options;
  options.anchor_interval = std::chrono::hours(1);
  const auto storage = Open(files, options);
  // The first batch is anchored at once, and space looked at with it.
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});
  WaitFor(PersistSeq{1});
  storage->Write(AcceptSlots(2, 2), PersistSeq{2});  // begins after that
  WaitFor(PersistSeq{2});
  files.SetFree(options.free_bytes_min - 1);
  std::uint64_t slot = 3;
  for (; !events_.failed() && slot < 100; ++slot) {
    storage->Write(AcceptSlots(slot, slot, 1 << 20), PersistSeq{slot});
    WaitFor(PersistSeq{slot});
  }
  ASSERT_TRUE(events_.failed());
  EXPECT_GT(slot, 4U);  // looked at every 2 MiB
  EXPECT_LT(slot, 7U);
  EXPECT_NE(events_.failures[0].message().find("only 79 MiB are free"), std::string::npos)
      << events_.failures[0].message();
}

TEST_F(LevelDbStorageTest, StopsWhenOthersFillTheDisk) {
  FillingFileSystem files;
  StorageOptions options;
  options.anchor_interval = std::chrono::milliseconds(0);
  const auto storage = Open(files, options);
  files.SetFree(options.free_bytes_min - 1);
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});
  EXPECT_TRUE(loop_.RunUntil([&] { return events_.failed(); }));
}

// [U1] The first release knows no other format than 1.
TEST_F(LevelDbStorageTest, WhatRaisesTheLogMakesItsDirectoryFormat2) {
  const SharedEntry raise(Entry{{1, NodeId{1}}, {}, {RaiseCommand({2, 1})}});
  {
    const auto storage = Open(QuickFileSystem::Get());
    storage->Write(AcceptSlots(1, 1), PersistSeq{1});
    WaitFor(PersistSeq{1});
    EXPECT_EQ(ReadIdentity(directory_)->format, 1U);
    storage->Write({AcceptedRecord{Slot{2}, {1, NodeId{1}}, raise}}, PersistSeq{2});
    WaitFor(PersistSeq{2});
    EXPECT_EQ(ReadIdentity(directory_)->format, 2U);
  }
  const auto storage = Open(QuickFileSystem::Get());
  EXPECT_EQ(storage->Recover()->accepted.back().entry, raise);
}

TEST_F(LevelDbStorageTest, TheLevelOfMembersMakesItFormat3ForGood) {
  const auto storage = Open(QuickFileSystem::Get());
  std::uint64_t slot = 0;
  for (const auto& [core, format] : {std::pair(2U, 2U), {3U, 3U}, {2U, 3U}}) {
    const SharedEntry raise(Entry{{1, NodeId{1}}, {}, {RaiseCommand({core, 1})}});
    ++slot;
    storage->Write({AcceptedRecord{Slot{slot}, {1, NodeId{1}}, raise}}, PersistSeq{slot});
    WaitFor(PersistSeq{slot});
    EXPECT_EQ(ReadIdentity(directory_)->format, format);
  }
}

TEST_F(LevelDbStorageTest, SoDoesAConfigurationThatComesBeforeTheRaise) {
  const auto storage = Open(QuickFileSystem::Get());
  const Configuration members{.version = 1, .members = {{.node = NodeId{1}}}};
  storage->Write({AcceptedRecord{Slot{5}, BallotOf(1), EntryOf(ConfigurationCommand(members))}},
                 PersistSeq{1});
  WaitFor(PersistSeq{1});
  EXPECT_EQ(ReadIdentity(directory_)->format, 3U);
}

TEST_F(LevelDbStorageTest, SoDoesTheFirstPartOfASnapshotOfThatLevel) {
  const auto storage = Open(QuickFileSystem::Get());
  SnapshotInfo snapshot = Describe(SnapshotInfo{Slot{9}}, "state");
  snapshot.position.levels.core = kMembersLevel;
  storage->ReceiveSnapshot(snapshot, 0, "st");
  ASSERT_TRUE(loop_.RunUntil([&] { return !events_.received.empty(); }));
  EXPECT_EQ(ReadIdentity(directory_)->format, 3U);
}

TEST_F(LevelDbStorageTest, ASnapshotOfThatLevelIsNotSavedWithoutTheMark) {
  const auto storage = Open(QuickFileSystem::Get());
  SnapshotInfo snapshot{Slot{9}};
  snapshot.position.levels.core = kMembersLevel;
  std::filesystem::create_directory(directory_ + "/identity.new");  // in the way
  storage->SaveSnapshot(snapshot, FrozenCopy("state"));
  ASSERT_TRUE(loop_.RunUntil([&] { return !events_.lost.empty(); }));
  EXPECT_FALSE(std::filesystem::exists(directory_ + "/snapshots"));
  std::filesystem::remove(directory_ + "/identity.new");
  storage->SaveSnapshot(snapshot, FrozenCopy("state"));
  ASSERT_TRUE(loop_.RunUntil([&] { return !events_.saved.empty(); }));
  EXPECT_EQ(ReadIdentity(directory_)->format, 3U);
}

// [L1] [U1] Programs that would not wait for a lease know formats 1 to 3.
TEST_F(LevelDbStorageTest, ItIsOfFormat4WhileItHasAReadLease) {
  const auto says_format = [&](const std::string& number) {
    return ReadFile(directory_ + "/identity")
        ->starts_with("quorate data directory, format " + number + "\n");
  };
  const auto storage = Open(QuickFileSystem::Get());
  ASSERT_EQ(storage->StoreReadLease(std::chrono::milliseconds{250}), Status::Ok());
  EXPECT_TRUE(says_format("4"));
  const SharedEntry raise(Entry{{1, NodeId{1}}, {}, {RaiseCommand({kMembersLevel, 1})}});
  storage->Write({AcceptedRecord{Slot{1}, {1, NodeId{1}}, raise}}, PersistSeq{1});
  WaitFor(PersistSeq{1});
  EXPECT_TRUE(says_format("4"));
  EXPECT_EQ(ReadIdentity(directory_)->read_lease, std::chrono::milliseconds{250});
  ASSERT_EQ(storage->StoreReadLease(Duration{}), Status::Ok());
  EXPECT_TRUE(says_format("3"));
}

TEST_F(LevelDbStorageTest, AReadLeaseThatCannotBeStoredLeavesTheOldOne) {
  const auto storage = Open(QuickFileSystem::Get());
  ASSERT_EQ(storage->StoreReadLease(std::chrono::milliseconds{250}), Status::Ok());
  std::filesystem::create_directory(directory_ + "/identity.new");  // in the way
  EXPECT_FALSE(storage->StoreReadLease(Duration{}).ok());
  std::filesystem::remove(directory_ + "/identity.new");
  const SharedEntry raise(Entry{{1, NodeId{1}}, {}, {RaiseCommand({2, 1})}});
  storage->Write({AcceptedRecord{Slot{1}, {1, NodeId{1}}, raise}}, PersistSeq{1});
  WaitFor(PersistSeq{1});
  EXPECT_EQ(ReadIdentity(directory_)->read_lease, std::chrono::milliseconds{250});
}

TEST_F(LevelDbStorageTest, TheEndWritesWhatWasHandedOverAndAnchorsIt) {
  {
    const auto storage = Open(QuickFileSystem::Get());
    for (std::uint64_t n = 1; n <= 50; ++n) storage->Write(AcceptSlots(n, n), PersistSeq{n});
  }
  const auto storage = Open(QuickFileSystem::Get());
  EXPECT_EQ(storage->Recover()->persisted, PersistSeq{50});
  const auto anchor = AnchorFile::Open(QuickFileSystem::Get(), directory_ + "/anchor");
  ASSERT_TRUE(anchor.has_value());
  EXPECT_EQ((*anchor)->newest().persisted, PersistSeq{50});
}

TEST_F(LevelDbStorageTest, TheFirstBatchIsAnchoredAtOnce) {
  const auto storage = Open(QuickFileSystem::Get());
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});
  WaitFor(PersistSeq{1});
  storage->Write(AcceptSlots(2, 2), PersistSeq{2});  // begins after the anchor was written
  WaitFor(PersistSeq{2});
  const auto anchor = AnchorFile::Open(QuickFileSystem::Get(), directory_ + "/anchor");
  ASSERT_TRUE(anchor.has_value());
  EXPECT_EQ((*anchor)->newest().persisted, PersistSeq{1});
}

using LevelDbStorageDeathTest = LevelDbStorageTest;

TEST_F(LevelDbStorageDeathTest, ASkippedNumberIsABug) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  const auto storage = Open(QuickFileSystem::Get());
  EXPECT_DEATH(storage->Write(AcceptSlots(1, 1), PersistSeq{2}), "check \\[D1\\] failed");
}

TEST_F(LevelDbStorageTest, ReadsNothingThatIsStillOnItsWayToTheDisk) {
  SlowFileSystem files;
  const auto storage = Open(files);
  storage->Write(AcceptSlots(1, 1), PersistSeq{1});
  WaitFor(PersistSeq{1});
  files.Stick();
  std::vector<Record> batch = AcceptSlots(2, 2);
  batch.push_back(ChosenMarkRecord{Slot{2}});
  storage->Write(std::move(batch), PersistSeq{2});
  ASSERT_TRUE(files.WaitUntilStuckInSync());
  const auto read = storage->ReadChosen(Slot{1}, Slot{2}, 1000);
  files.LetGo();
  ASSERT_FALSE(read.has_value());
  EXPECT_EQ(read.error().code(), ErrorCode::kNotFound) << read.error().ToString();
}

std::string AnchorBytes(const std::string& path) {
  std::string bytes(8192, '\0');
  std::ifstream(path, std::ios::binary).read(bytes.data(), 8192);
  return bytes;
}

// Whatever a write changes may be garbage after a loss of power.
TEST_F(LevelDbStorageTest, ATornAnchorLeavesTheOneBefore) {
  const std::string path = temp_ / "an anchor";
  const auto open = [&path] { return *AnchorFile::Open(QuickFileSystem::Get(), path); };
  ASSERT_TRUE(AnchorFile::Create(QuickFileSystem::Get(), path, Anchor{}).ok());
  for (std::uint64_t seq = 1; seq <= 5; ++seq) {
    const std::string before = AnchorBytes(path);
    ASSERT_TRUE(open()->Remember({.persisted = PersistSeq{seq}}).ok());
    const std::string after = AnchorBytes(path);
    std::string torn = after;
    for (std::size_t i = 0; i < torn.size(); ++i) {
      if (before[i] != after[i]) torn[i] = static_cast<char>(~after[i]);
    }
    std::ofstream(path, std::ios::binary) << torn;
    EXPECT_EQ(open()->newest().persisted, PersistSeq{seq - 1});
    std::ofstream(path, std::ios::binary) << after;
  }
}

TEST_F(LevelDbStorageTest, NotesNeverOverwriteTheLastSyncedAnchorEvenAfterAKill) {
  const std::string path = temp_ / "an anchor";
  RecordingFileSystem files(QuickFileSystem::Get());
  ASSERT_TRUE(AnchorFile::Create(files, path, {.persisted = PersistSeq{1}}).ok());
  files.TakeCalls();
  PersistSeq seq{1};
  for (int lives = 0; lives < 3; ++lives) {
    const auto anchor = *AnchorFile::Open(files, path);
    EXPECT_EQ(anchor->newest().persisted, seq);
    for (int notes = 0; notes < 3; ++notes) ASSERT_TRUE(anchor->Note({.persisted = ++seq}).ok());
    EXPECT_FALSE(anchor->IsLostAt(path));
  }
  std::set<std::uint64_t> unsynced_places;
  for (const RecordedCall& call : files.TakeCalls()) {
    if (call.call == Call::kSync) unsynced_places.clear();
    if (!call.bytes.empty()) unsynced_places.insert(call.offset);
    EXPECT_LE(unsynced_places.size(), 1U);
  }
  EXPECT_EQ(unsynced_places.size(), 1U);
}

TEST_F(LevelDbStorageTest, N1_OnlyASoleVoterNotesEachBatchAndThatCostsOneWrite) {
  RecordingFileSystem files(QuickFileSystem::Get());
  StorageOptions options = SmallFiles();
  options.anchor_interval = std::chrono::hours{1};
  const auto storage = *OpenNode(directory_, loop_.post(), files, options);
  bool votes_alone = false;
  storage->Start(events_, [&] { return votes_alone; });
  for (std::uint64_t n = 1; n <= 8; ++n) {
    votes_alone = n == 4 || n == 5;
    files.TakeCalls();
    storage->Write(AcceptSlots(n, n), PersistSeq{n});
    WaitFor(PersistSeq{n});
    if (n <= 2) continue;  // the first batch is anchored in any case
    EXPECT_EQ(std::ranges::count(files.TakeCalls(), directory_ + "/anchor", &RecordedCall::path),
              votes_alone ? 1 : 0);
    EXPECT_EQ(detail::ReadAnchor(directory_ + "/anchor")->persisted.value() == n, votes_alone);
  }
}

}  // namespace
}  // namespace paxos::storage::leveldb_storage_test
