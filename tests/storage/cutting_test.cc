// What cutting the log does to a directory: room comes back, and a failing disk is told as such.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "storage/contract/contract.h"
#include "storage/leveldb_storage.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::cutting_test {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

// For what the storage does without a report.
bool ComesTrue(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::yield();
  }
  return true;
}

class SteeredFileSystem final : public WrappedFileSystem {
 public:
  SteeredFileSystem() : WrappedFileSystem(&QuickFileSystem::Get()) {}
  Result<std::uint64_t> FreeBytes(const std::string& /*path*/) override { return free.load(); }

  std::atomic<std::uint64_t> free = 1000 * kMiB;
  std::atomic<int> tables = 0;      // that were synced
  std::atomic<int> held_table = 0;  // the sync of this one waits
  std::atomic<std::uint64_t> written = 0;
  std::atomic<bool> syncs_fail = false;

 private:
  Status Around(const Intent& intent, const std::function<Status()>& act) override {
    written += intent.bytes.size();
    if (intent.call != Call::kSync) return act();
    if (intent.path.ends_with(".ldb")) {
      const int table = ++tables;
      EXPECT_TRUE(ComesTrue([&] { return held_table != table; }));
    }
    return syncs_fail ? Status(ErrorCode::kIo, "sync: Input/output error") : act();
  }
};

class CuttingTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(InitDirectory(directory_, kIdentity, kGroup, files_).ok());
    Open();
  }
  void Open() {
    auto storage = OpenNode(directory_, loop_.post(), files_, StorageOptions{});
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    storage_ = *std::move(storage);
    storage_->Start(events_);
  }

  // Of 1 MiB each. All but the last are chosen.
  void WriteSlots(int count) {
    for (int i = 0; i < count; ++i) {
      ++slot_;
      storage_->Write(AcceptSlots(slot_, slot_, kMiB), ++seq_);
      ASSERT_TRUE(loop_.RunUntil([&] { return events_.durable() >= seq_ || events_.failed(); }));
    }
  }
  bool Save() {
    events_.saved.clear();
    events_.lost.clear();
    storage_->SaveSnapshot(SnapshotInfo{Slot{slot_ - 1}}, FrozenCopy("state"));
    EXPECT_TRUE(loop_.RunUntil([&] { return !events_.saved.empty() || !events_.lost.empty(); }));
    return events_.lost.empty();
  }
  void Cut() {
    ASSERT_TRUE(Save());
    storage_->NameSnapshot({events_.saved[0], events_.saved[0].mark}, ++seq_);
  }
  // Returns once the room is back, and the removal has had the turn in which it notices that.
  void CutAllBut16() {
    ASSERT_TRUE(Save());
    storage_->NameSnapshot({events_.saved[0], Slot{slot_ - 16}}, ++seq_);
    ASSERT_TRUE(ComesTrue([&] { return DatabaseBytes() < 18 * kMiB; })) << DatabaseBytes();
    for (int turn = 0; turn < 2; ++turn) {
      const auto done = std::make_shared<std::promise<void>>();
      const std::future<void> future = done->get_future();
      storage_->DoInBackground([done] { done->set_value(); });
      future.wait();
    }
  }
  [[nodiscard]] bool Has(const std::string& file) const {
    return std::filesystem::exists(directory_ + "/snapshots/" + file);
  }
  [[nodiscard]] std::uint64_t DatabaseBytes() const {
    std::uint64_t sum = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_ + "/db")) {
      std::error_code is_gone;
      const std::uint64_t bytes = file.file_size(is_gone);
      if (!is_gone) sum += bytes;
    }
    return sum;
  }

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  SteeredFileSystem files_;
  OwnerLoop loop_;
  EventLog events_;
  std::unique_ptr<LevelDbStorage> storage_;
  std::uint64_t slot_ = 0;
  PersistSeq seq_{};
};

TEST_F(CuttingTest, TheRoomComesBackWithoutFurtherWrites) {
  WriteSlots(40);
  EXPECT_GT(DatabaseBytes(), 39 * kMiB);
  Cut();
  EXPECT_TRUE(ComesTrue([&] { return DatabaseBytes() < 5 * kMiB; })) << DatabaseBytes();
}

// Once to the log file, once to a table, and the entries that stay once more.
TEST_F(CuttingTest, EntriesThatAreAboutToBeDeletedAreNotRewritten) {
  for (int round = 0; round < 2; ++round) {
    files_.written = 0;
    WriteSlots(70);
    CutAllBut16();
    EXPECT_LT(files_.written, (2 * 70 + 16 + 10) * kMiB);
  }
}

TEST_F(CuttingTest, SlotsThatWereNeverStoredAreNotDeletedOneByOne) {
  WriteSlots(8);
  storage_->ReceiveSnapshot(Describe(SnapshotInfo{Slot{1'000'000'000}}, "state"), 0, "state");
  ASSERT_TRUE(loop_.RunUntil([&] { return !events_.saved.empty(); }));
  files_.written = 0;
  storage_->NameSnapshot({events_.saved[0], events_.saved[0].mark}, ++seq_);
  EXPECT_TRUE(ComesTrue([&] { return DatabaseBytes() < 2 * kMiB; })) << DatabaseBytes();
  EXPECT_LT(files_.written, 10 * kMiB);
}

// [D2]
TEST_F(CuttingTest, ASyncThatFailsDuringTheMergeIsReported) {
  WriteSlots(4);
  const int merged = files_.tables + 2;  // the first table is what was in memory
  files_.held_table = merged;
  Cut();
  ASSERT_TRUE(ComesTrue([&] { return files_.tables == merged; }));
  files_.syncs_fail = true;
  WriteSlots(1);
  files_.held_table = 0;
  EXPECT_TRUE(events_.failed());
  EXPECT_LT(events_.durable(), seq_);
}

TEST_F(CuttingTest, AStartMakesUpForAMergeThatWasCutShort) {
  WriteSlots(8);
  const int merged = files_.tables + 10;  // the table of what was in memory takes nine syncs
  files_.held_table = merged;
  Cut();
  ASSERT_TRUE(ComesTrue([&] { return files_.tables == merged; }));
  files_.syncs_fail = true;
  files_.held_table = 0;
  storage_.reset();
  files_.syncs_fail = false;
  ASSERT_GT(DatabaseBytes(), 8 * kMiB);
  Open();
  EXPECT_TRUE(ComesTrue([&] { return DatabaseBytes() < 3 * kMiB; })) << DatabaseBytes();
}

TEST_F(CuttingTest, ATightDiskTakesTheSnapshotThatWillFreeIt) {
  WriteSlots(70);
  files_.free = 100 * kMiB;  // the log would soon be at its reserve
  EXPECT_FALSE(Save());
  files_.free = 135 * kMiB;  // less than a start needs
  EXPECT_TRUE(Save());
}

TEST_F(CuttingTest, ASnapshotThatCannotBeSyncedLeavesNoFile) {
  WriteSlots(2);
  files_.syncs_fail = true;
  EXPECT_FALSE(Save());
  EXPECT_FALSE(Has("saving"));
}

TEST_F(CuttingTest, AHalfReceivedSnapshotGoesOnceTheLogHasPassedIt) {
  storage_->ReceiveSnapshot(Describe(SnapshotInfo{Slot{1}}, "the state"), 0, "the");
  ASSERT_TRUE(loop_.RunUntil([&] { return !events_.received.empty(); }));
  EXPECT_TRUE(Has("receiving"));
  WriteSlots(3);
  Cut();
  EXPECT_TRUE(ComesTrue([&] { return !Has("receiving"); }));
}

TEST_F(CuttingTest, F1_ACutOfManySmallSlotsEndsAtItsLastSlot) {
  slot_ = 5000;
  storage_->Write(AcceptSlots(1, slot_, 1), ++seq_);
  WriteSlots(1);
  ASSERT_TRUE(Save());
  const int before = files_.tables;
  storage_->NameSnapshot({events_.saved[0], Slot{4500}}, ++seq_);
  ASSERT_TRUE(ComesTrue([&] { return files_.tables > before; }));  // after the deletions
  const auto kept = storage_->ReadChosen(Slot{4501}, Slot{4502}, kMiB);
  ASSERT_TRUE(kept.has_value()) << kept.error().ToString();
  EXPECT_EQ(kept->size(), 2U);
}

}  // namespace
}  // namespace paxos::storage::cutting_test
