// The contract suite finds a storage that syncs too little, and says what to do.
#include "storage/contract/file_disk.h"

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/storage/contract/flawed_store.h"

namespace paxos::storage::file_disk_test {
namespace {

template <class Disk>
struct Trial : StorageContract<Disk> {
  void TestBody() override {}
  void LosePower() { this->LosePowerAtReports(); }
  void Fail() {
    this->WriteDurably(AcceptSlots(1, 1));
    ASSERT_TRUE(this->FailWrites());
    this->Write(AcceptSlots(2, 2));
    this->WaitUntilFailed();
  }
  using StorageContract<Disk>::FailWrites;
};
using Watched = Trial<FileDisk<FlawedStore>>;
using Unwatched = Trial<UnwatchedDisk<FlawedStore>>;

// All that the suite says about a store with this habit.
template <class Kind>
std::string Complaints(Habit habit, void (Kind::*step)()) {
  FlawedStore::habit = habit;
  testing::TestPartResultArray failures;
  try {
    const testing::ScopedFakeTestPartResultReporter reporter(
        testing::ScopedFakeTestPartResultReporter::INTERCEPT_ALL_THREADS, &failures);
    Kind trial;
    (trial.*step)();
  } catch (const testing::AssertionException&) {
    EXPECT_GT(failures.size(), 0) << "the test was ended without a failure";
  }
  std::string all;
  for (int i = 0; i < failures.size(); ++i) all += failures.GetTestPartResult(i).message();
  return all;
}

void ExpectLoss(Habit habit, int batch, const std::string& advice) {
  const std::string said = Complaints(habit, &Watched::LosePower);
  const std::string loss = "batch " + std::to_string(batch) + " was reported as durable, but ";
  EXPECT_PRED_FORMAT2(testing::IsSubstring, loss, said);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, advice, said);
}

constexpr const char* kSyncTheFile =
    "/log had been written and not synced: call fdatasync before OnDurable";
constexpr const char* kSyncTheDirectory =
    "/log had been created or renamed, and its directory not synced: open /";

TEST(FileDiskTest, HasNoComplaintAboutAnyRightWayToSync) {
  for (const Habit habit :
       {Habit::kSyncs, Habit::kSyncsOnAThread, Habit::kOpensWithDsync, Habit::kRenames}) {
    EXPECT_EQ(Complaints(habit, &Watched::LosePower), "") << static_cast<int>(habit);
  }
}

TEST(FileDiskTest, FindsAStoreThatNeverSyncs) { ExpectLoss(Habit::kNeverSyncs, 1, kSyncTheFile); }

TEST(FileDiskTest, FindsAStoreThatSyncsOnlyItsFirstBatch) {
  ExpectLoss(Habit::kSyncsOnlyTheFirstBatch, 3, kSyncTheFile);
}

TEST(FileDiskTest, FindsASyncThatComesAfterTheReport) {
  ExpectLoss(Habit::kSyncsAfterTheReport, 1, kSyncTheFile);
}

TEST(FileDiskTest, FindsASyncThatRacesWithTheReport) {
  ExpectLoss(Habit::kPostsAndThenSyncsOnAThread, 1, kSyncTheFile);
}

TEST(FileDiskTest, FindsANewFileWhoseDirectoryIsNotSynced) {
  ExpectLoss(Habit::kNeverSyncsTheDirectory, 1, kSyncTheDirectory);
}

TEST(FileDiskTest, FindsARenameWhoseDirectoryIsNotSynced) {
  ExpectLoss(Habit::kRenamesWithoutSyncingTheDirectory, 1, kSyncTheDirectory);
}

TEST(FileDiskTest, TellsAStoreWithoutFilesHowToOptOut) {
  ExpectLoss(Habit::kWritesNoFile, 1, "use UnwatchedDisk");
}

TEST(FileDiskTest, FailsTheNextSyncOrTheWriteThatNeedsNone) {
  EXPECT_EQ(Complaints(Habit::kSyncs, &Watched::Fail), "");
  EXPECT_EQ(Complaints(Habit::kOpensWithDsync, &Watched::Fail), "");
}

TEST(FileDiskTest, D2_FindsAStoreThatRepeatsAFailedSync) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "never repeat a sync that has failed",
                      Complaints(Habit::kRepeatsAFailedSync, &Watched::Fail));
}

TEST(FileDiskTest, LeavesTheSyncsOfOtherFilesToTheSystem) {
  const FileDisk<FlawedStore> disk;
  EXPECT_EQ(::fdatasync(-1), -1);
  EXPECT_EQ(errno, EBADF);
}

TEST(UnwatchedDiskTest, AsksForNoSyncAndCannotFail) {
  EXPECT_EQ(Complaints(Habit::kNeverSyncs, &Unwatched::LosePower), "");
  EXPECT_FALSE(Unwatched().FailWrites());
}

}  // namespace
}  // namespace paxos::storage::file_disk_test
