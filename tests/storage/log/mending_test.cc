// H1 for the real disk code: a storage that heals loses only what is damaged, and never lies.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/contract/contract.h"
#include "tests/storage/leveldb_disk.h"
#include "tests/storage/spoiling.h"

namespace paxos::storage::mending_test {
namespace {

namespace fs = std::filesystem;
using spoiling::BytesOf;
using spoiling::FlipBit;
using Slots = std::vector<std::uint64_t>;

constexpr std::size_t kBlockOfItsOwn = 5000;

class MendingTest : public testing::Test {
 protected:
  void SetUp() override {
    options_.heals = true;
    options_.write_buffer_bytes = 1 << 20;  // so that no merge moves what a test spoils
    ASSERT_TRUE(InitDirectory(directory_, kIdentity, kGroup, QuickFileSystem::Get()).ok());
    ASSERT_TRUE(Reopen().ok());
  }

  // Makes a table of the log file.
  Status Reopen(FileSystem& files = QuickFileSystem::Get()) {
    storage_.reset();
    events_ = std::make_unique<EventLog>();
    auto opened = OpenNode(directory_, loop_.post(), files, options_);
    if (!opened) return opened.error();
    storage_ = *std::move(opened);
    recovered_ = *storage_->Recover();
    storage_->Start(*events_);
    loop_.RunWaiting();
    return Status::Ok();
  }

  void Write(Batch batch) {
    batches_.push_back(std::move(batch));
    const PersistSeq seq{batches_.size()};
    storage_->Write(batches_.back(), seq);
    ASSERT_TRUE(loop_.RunUntil([&] { return events_->durable() == seq || events_->failed(); }));
    ASSERT_FALSE(events_->failed()) << events_->failures[0].ToString();
  }
  void WriteSlots(std::uint64_t first, std::uint64_t last, std::size_t bytes = kBlockOfItsOwn) {
    for (std::uint64_t slot = first; slot <= last; ++slot) Write(AcceptSlots(slot, slot, bytes));
  }

  void Spoil(const std::string& text) const {
    int spoiled = 0;
    for (const auto& file : fs::recursive_directory_iterator(directory_)) {
      const std::size_t at = file.is_regular_file() && file.path().filename() != "LOCK"
                                 ? BytesOf(file).find(text)
                                 : std::string::npos;
      if (at == std::string::npos) continue;
      FlipBit(file, at);
      ++spoiled;
    }
    ASSERT_GT(spoiled, 0) << text;
  }

  // All else must be as it was written.
  Slots LostSlots() {
    Content expected = ExpectedAfter(batches_, PersistSeq{batches_.size()});
    Slots lost;
    for (const ChosenEntry& chosen : expected.chosen) {
      const auto read = storage_->ReadChosen(chosen.slot, chosen.slot, 1);
      if (read) {
        EXPECT_EQ(*read, std::vector{chosen});
      } else {
        EXPECT_EQ(read.error().code(), ErrorCode::kDamaged) << read.error().ToString();
        lost.push_back(chosen.slot.value());
      }
    }
    expected.state.log_bytes = recovered_.log_bytes;
    if (recovered_.persisted == expected.state.persisted) {
      EXPECT_EQ(recovered_, expected.state);
    }
    return lost;
  }

  void AwaitDamage() {
    ASSERT_TRUE(loop_.RunUntil([&] { return !events_->damage.empty() || events_->failed(); }));
    ASSERT_FALSE(events_->failed()) << events_->failures[0].ToString();
  }

  SnapshotInfo CutAt(std::uint64_t slot, const std::string& state) {
    storage_->SaveSnapshot(SnapshotInfo{Slot{slot}}, FrozenCopy(state));
    EXPECT_TRUE(loop_.RunUntil([&] { return !events_->saved.empty(); }));
    batches_.emplace_back();
    const PersistSeq seq{batches_.size()};
    storage_->NameSnapshot({events_->saved.at(0), Slot{slot}}, seq);
    EXPECT_TRUE(loop_.RunUntil([&] { return events_->durable() == seq; }));
    return events_->saved.at(0);
  }

  // The slots are then in four tables and the log file, and their merge waits for a cut.
  void PostponeAMerge() {
    options_.write_buffer_bytes = 256 * 1024;
    ASSERT_TRUE(Reopen().ok());
    WriteSlots(1, 230);
  }

  [[nodiscard]] fs::path FileOf(const std::string& extension) const {
    for (const auto& file : fs::directory_iterator(directory_ + "/db"))
      if (file.path().extension() == extension) return file;
    return {};
  }

  // Keeps the directory as it is, for PutBack.
  void PutAside() {
    storage_.reset();
    fs::copy(directory_, aside_, fs::copy_options::recursive);
  }
  void PutBack() {
    storage_.reset();
    fs::remove_all(directory_);
    fs::copy(aside_, directory_, fs::copy_options::recursive);
  }

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  std::string aside_ = temp_ / "aside";
  StorageOptions options_ = SmallFiles();
  OwnerLoop loop_;
  std::unique_ptr<EventLog> events_;
  std::unique_ptr<LevelDbStorage> storage_;
  DurableState recovered_;
  std::vector<Batch> batches_;
};

TEST_F(MendingTest, ABadBlockOfATableCostsItsSlotUntilASnapshotCoversIt) {
  WriteSlots(1, 40);
  ASSERT_TRUE(Reopen().ok());
  storage_.reset();
  Spoil("command of slot 17.");
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  EXPECT_EQ(LostSlots(), Slots{17});
  EXPECT_EQ(events_->damage.at(0).message(), "bad blocks have cost the log these slots: 17");
  EXPECT_EQ(storage_->ReadChosen(Slot{15}, Slot{20}, 1 << 20)->size(), 2U);

  WriteSlots(41, 80);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(LostSlots(), Slots{17});
  CutAt(30, "state");
  options_.heals = false;
  EXPECT_EQ(Reopen().ToString(), Status::Ok().ToString());
  EXPECT_FALSE(fs::exists(directory_ + "/db.new"));
}

// Slot 4 was still open, so the lost record might have replaced it.
TEST_F(MendingTest, ABadRecordOfTheLogFileCostsWhatItCouldHaveHeld) {
  WriteSlots(1, 10, 100);
  storage_.reset();
  Spoil("command of slot 5.");
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  EXPECT_EQ(LostSlots(), (Slots{4, 5}));
}

TEST_F(MendingTest, AReplacedVoteBehindABadBlockIsNotTakenForTheChosenEntry) {
  WriteSlots(1, 5);
  ASSERT_TRUE(Reopen().ok());
  Write({LearnedRecord{Slot{5}, EntryOf("what was chosen" + std::string(kBlockOfItsOwn, '.'))},
         ChosenMarkRecord{Slot{5}}});
  ASSERT_TRUE(Reopen().ok());
  WriteSlots(6, 8);
  storage_.reset();
  Spoil("what was chosen");
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  const Slots lost = LostSlots();
  EXPECT_EQ(std::ranges::count(lost, 5), 1);
}

TEST_F(MendingTest, ALostVoteIsRefusedAndTheDatabaseKept) {
  Write(AcceptSlots(1, 5, kBlockOfItsOwn));
  ASSERT_TRUE(Reopen().ok());
  storage_.reset();
  Spoil("command of slot 3.");
  const Status refused = Reopen();
  EXPECT_EQ(refused.code(), ErrorCode::kDamaged);
  EXPECT_NE(refused.message().find("a vote behind slot 0 is lost"), std::string::npos)
      << refused.ToString();
  EXPECT_FALSE(fs::exists(directory_ + "/db.new"));
  EXPECT_NO_FATAL_FAILURE(Spoil("command of slot 4."));
}

TEST_F(MendingTest, AFlippedBitAnywhereIsRefusedOrCostsOnlyChosenSlots) {
  WriteSlots(1, 60, 2000);
  options_.write_buffer_bytes = SmallFiles().write_buffer_bytes;
  for (std::uint64_t slot = 61; slot <= 70; ++slot) {  // each vote is replaced
    Write({AcceptedRecord{Slot{slot}, BallotOf(1), EntryOf("an earlier vote")}});
    if (slot == 65) static_cast<void>(Reopen());
    WriteSlots(slot, slot, 100);
  }
  PutAside();
  int mended = 0;
  int refused = 0;
  for (const auto& file : fs::directory_iterator(aside_ + "/db")) {
    const std::size_t used = BytesOf(file).find_last_not_of('\0') + 1;
    for (std::size_t byte = 0; byte < used; byte += used / 40 + 1) {
      SCOPED_TRACE(file.path().string() + " byte " + std::to_string(byte));
      PutBack();
      FlipBit(directory_ / fs::relative(file, aside_), byte);
      if (const Status opened = Reopen(); !opened.ok()) {
        EXPECT_EQ(opened.code(), ErrorCode::kDamaged) << opened.ToString();
        ++refused;
        continue;
      }
      EXPECT_EQ(recovered_.persisted, PersistSeq{batches_.size()});
      mended += LostSlots().empty() ? 0 : 1;
    }
  }
  EXPECT_GT(mended, 60);
  EXPECT_GT(refused, 10);
}

TEST_F(MendingTest, AMendingThatIsCutShortAtAnyCallLosesNothingMore) {
  WriteSlots(1, 30);
  ASSERT_TRUE(Reopen().ok());
  storage_.reset();
  Spoil("command of slot 17.");
  PutAside();
  // From some call on, none has an effect: as if the process had ended there.
  class Ending final : public WrappedFileSystem {
   public:
    explicit Ending(int calls) : WrappedFileSystem(&QuickFileSystem::Get()), left(calls) {}
    std::atomic<int> left;

   private:
    Status Around(const Intent& /*intent*/, const std::function<Status()>& act) override {
      return left-- > 0 ? act() : Status(ErrorCode::kIo, "the process has ended");
    }
  };
  for (int calls = 0, is_through = 0; is_through == 0; ++calls) {
    SCOPED_TRACE(calls);
    PutBack();
    Ending files(calls);
    is_through = Reopen(files).ok() ? 1 : 0;
    ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
    EXPECT_EQ(LostSlots(), Slots{17});
  }
}

TEST_F(MendingTest, ARunningStorageTellsOfABadBlockAndGoesOn) {
  WriteSlots(1, 30);
  options_.write_buffer_bytes = 256 * 1024;
  ASSERT_TRUE(Reopen().ok());
  Spoil("command of slot 17.");
  EXPECT_EQ(LostSlots(), Slots{17});
  AwaitDamage();
  WriteSlots(31, 600);  // merges meet it
  EXPECT_EQ(LostSlots(), Slots{17});
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(LostSlots(), Slots{17});
}

TEST_F(MendingTest, TheLastRecordOfARunningLogIsMendedFromMemory) {
  WriteSlots(1, 5);
  ASSERT_TRUE(Reopen().ok());
  Write({LearnedRecord{Slot{5}, EntryOf("what was chosen")}, ChosenMarkRecord{Slot{5}}});
  Spoil("what was chosen");
  Spoil("command of slot 2.");
  CutAt(3, "state");
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(storage_->ReadChosen(Slot{5}, Slot{5}, 1)->at(0).entry, EntryOf("what was chosen"));
  EXPECT_TRUE(storage_->ReadChosen(Slot{4}, Slot{4}, 1).has_value());
}

TEST_F(MendingTest, AMissingLogFileIsRefused) {
  WriteSlots(1, 5);
  ASSERT_TRUE(Reopen().ok());
  storage_.reset();
  fs::rename(FileOf(".log"), directory_ + "/db/000099.log");
  Spoil("command of slot 2.");
  const Status refused = Reopen();
  EXPECT_NE(refused.message().find(".log is missing"), std::string::npos) << refused.ToString();
}

TEST_F(MendingTest, ACutThatMeetsABadBlockGoesOn) {
  WriteSlots(1, 30);
  ASSERT_TRUE(Reopen().ok());
  Spoil("command of slot 17.");
  const SnapshotInfo snapshot = CutAt(20, "state");
  WriteSlots(31, 35);
  options_.heals = false;
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  EXPECT_EQ(recovered_.snapshot, snapshot);
  EXPECT_EQ(storage_->ReadChosen(Slot{21}, Slot{34}, 1 << 20)->size(), 14U);
}

TEST_F(MendingTest, AStorageStopsWhileAMergeIsPostponed) {
  PostponeAMerge();
  ASSERT_EQ(Reopen(), Status::Ok());
  EXPECT_EQ(storage_->ReadChosen(Slot{3}, Slot{229}, 2 << 20)->size(), 227U);
}

TEST_F(MendingTest, H1_AStorageMendsWhileAMergeIsPostponed) {
  PostponeAMerge();
  fs::remove(directory_ + "/db/CURRENT");
  ASSERT_EQ(Reopen(), Status::Ok());
  EXPECT_EQ(storage_->ReadChosen(Slot{3}, Slot{229}, 2 << 20)->size(), 227U);
}

// The cut itself reads only the entries of its last megabyte.
TEST_F(MendingTest, H1_ABadBlockThatOnlyTheMergeOfACutReadsIsToldAndCostsNothing) {
  options_.write_buffer_bytes = 4 << 20;
  ASSERT_TRUE(Reopen().ok());
  WriteSlots(1, 30, 100'000);
  ASSERT_TRUE(Reopen().ok());
  Spoil("command of slot 5.");
  CutAt(25, "state");
  AwaitDamage();
  WriteSlots(31, 35);
  options_.heals = false;
  ASSERT_EQ(Reopen(), Status::Ok());
  EXPECT_EQ(storage_->ReadChosen(Slot{26}, Slot{34}, 1 << 20)->size(), 9U);
}

TEST_F(MendingTest, TheBackgroundCheckFindsABadBlockThatNobodyReads) {
  WriteSlots(1, 30);
  options_.check_interval = std::chrono::milliseconds{1};
  ASSERT_TRUE(Reopen().ok());
  Spoil("command of slot 17.");
  AwaitDamage();
  EXPECT_EQ(LostSlots(), Slots{17});
}

TEST_F(MendingTest, TheBackgroundCheckFindsADamagedSnapshot) {
  WriteSlots(1, 5);
  CutAt(4, "the state of the machine");
  options_.check_interval = std::chrono::milliseconds{1};
  ASSERT_TRUE(Reopen().ok());
  Spoil("the state of the machine");
  AwaitDamage();
  EXPECT_NE(events_->damage[0].message().find("snapshots/"), std::string::npos)
      << events_->damage[0].ToString();
}

// Its naming may be among what a mending has lost.
TEST_F(MendingTest, ALaterSnapshotIsKeptIfTheNamedOneIsGone) {
  WriteSlots(1, 9, 100);
  CutAt(2, "named");
  const auto save = [this](std::uint64_t slot) {
    events_->saved.clear();
    storage_->SaveSnapshot(SnapshotInfo{Slot{slot}}, FrozenCopy("state"));
    return loop_.RunUntil([&] { return !events_->saved.empty(); });
  };
  ASSERT_TRUE(save(5));
  storage_.reset();
  ASSERT_TRUE(fs::remove(directory_ + "/snapshots/2"));
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  ASSERT_TRUE(save(8));  // behind the start's own work
  EXPECT_TRUE(fs::exists(directory_ + "/snapshots/5"));
}

TEST_F(MendingTest, H1_ARunningStorageMendsEachFileThatAStartReads) {
  WriteSlots(1, 5);
  PutAside();
  options_.check_interval = std::chrono::milliseconds{1};
  for (const std::string name : {"CURRENT", "MANIFEST", ".ldb", "identity", "anchor"}) {
    for (const std::string harm : {"flip", "cut", "remove"}) {
      SCOPED_TRACE(testing::Message() << harm << " " << name);
      PutBack();
      batches_.resize(5);
      ASSERT_TRUE(Reopen().ok());
      fs::path file;
      for (const auto& each : fs::recursive_directory_iterator(directory_))
        if (each.path().filename().string().find(name) != std::string::npos) file = each;
      // The anchor's older half is written over soon, and a table's blocks are not in memory.
      const std::size_t end = name == "anchor" ? 100 : fs::file_size(file);
      if (harm == "flip" && name == "anchor") continue;
      if (harm == "flip") FlipBit(file, name == ".ldb" ? end - 60 : end - 2);
      if (harm == "cut") fs::resize_file(file, end - 2);
      if (harm == "remove") fs::remove(file);
      AwaitDamage();
      WriteSlots(6, 6);
      ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
      EXPECT_EQ(recovered_.accepted.size(), 1U);
    }
  }
}

TEST_F(MendingTest, N2_ABadLastRecordLeavesADoubtUntilItIsEnded) {
  WriteSlots(1, 4, 100);
  ASSERT_TRUE(Reopen().ok());
  EXPECT_FALSE(storage_->IsInDoubt());
  const std::string anchor = BytesOf(directory_ + "/anchor");
  WriteSlots(5, 5, 100);
  storage_.reset();
  spoiling::Overwrite(directory_ + "/anchor", 0, anchor);
  Spoil("command of slot 5.");
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(Reopen().ok());
    EXPECT_TRUE(storage_->IsInDoubt());
  }
  storage_->EndDoubt();
  ASSERT_TRUE(Reopen().ok());
  EXPECT_FALSE(storage_->IsInDoubt());
}

// A sole voter goes on after a bad last record, but not after votes that a journal has lost.
TEST_F(MendingTest, N2_ABadLastRecordKeepsTheReasonOfAnEarlierDoubt) {
  WriteSlots(1, 4, 100);
  ASSERT_TRUE(Reopen().ok());
  const std::string anchor = BytesOf(directory_ + "/anchor");
  WriteSlots(5, 5, 100);
  storage_.reset();
  spoiling::Overwrite(directory_ + "/anchor", 0, anchor);
  Spoil("command of slot 5.");
  std::ofstream(directory_ + "/doubt") << "votes are lost";
  ASSERT_TRUE(Reopen().ok());
  EXPECT_EQ(BytesOf(directory_ + "/doubt"), "votes are lost");
}

TEST_F(MendingTest, N2_ABadLastRecordIsNoticedWithAndWithoutZerosAhead) {
  options_.write_buffer_bytes = 4 << 20;
  options_.log_step_bytes = 1 << 20;
  PutAside();
  // The log's last record is large, or small without zeros ahead, or small with zeros again.
  for (const std::uint64_t last : {2U, 3U, 20U}) {
    for (const bool is_spoiled : {false, true}) {
      SCOPED_TRACE(last);
      PutBack();
      batches_.clear();
      ASSERT_TRUE(Reopen().ok());
      for (std::uint64_t slot = 1; slot <= last; ++slot)
        WriteSlots(slot, slot, slot == 2 ? 1'300'000 : 1000);
      storage_.reset();
      const std::string log = BytesOf(FileOf(".log"));
      EXPECT_EQ(log.size() == 2 * options_.log_step_bytes, last == 20);
      spoiling::Overwrite(directory_ + "/anchor", 0, BytesOf(aside_ + "/anchor"));
      if (is_spoiled) FlipBit(FileOf(".log"), log.find_last_not_of('\0'));
      ASSERT_EQ(Reopen(), Status::Ok());
      EXPECT_EQ(storage_->IsInDoubt(), is_spoiled);
      EXPECT_EQ(recovered_.persisted, PersistSeq{is_spoiled ? last - 1 : last});
    }
  }
}

TEST_F(MendingTest, H1_ACleanStopMendsWhatTheCheckHasNotSeenYet) {
  WriteSlots(1, 5);
  for (const char* name : {"/db/CURRENT", "/identity", "/anchor"}) fs::remove(directory_ + name);
  ASSERT_EQ(Reopen().ToString(), Status::Ok().ToString());
  EXPECT_EQ(LostSlots(), Slots{});
}

}  // namespace
}  // namespace paxos::storage::mending_test
