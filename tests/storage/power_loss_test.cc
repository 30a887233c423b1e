// INV-24 for the real disk code: whenever power is lost, what was reported durable is there, and
// what is there is a row of whole batches.
#include "tests/storage/power_loss.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "paxos/base/random.h"
#include "storage/contract/contract.h"
#include "storage/data_directory.h"
#include "storage/memory_storage.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::power_loss_test {
namespace {

// Reports with the number of calls that had been made when they came.
class TimedEvents final : public StorageEvents {
 public:
  explicit TimedEvents(RecordingFileSystem& files) : files_(files) {}
  void OnDurable(PersistSeq seq) override {
    durable_ = seq;
    durable_after_[files_.count()] = seq;
  }
  void OnWriteFailed(const Status& why) override { ADD_FAILURE() << why.ToString(); }
  void OnSnapshotSaved(const SnapshotInfo& snapshot) override { saved_ = snapshot; }
  void OnSnapshotReceived(const SnapshotInfo& /*snapshot*/, std::uint64_t bytes) override {
    received_ = bytes;
  }
  void OnSnapshotLost(Slot /*mark*/, const Status& why) override {
    ADD_FAILURE() << why.ToString();
  }

  const SnapshotInfo& saved() const { return saved_; }
  std::uint64_t received() const { return received_; }
  PersistSeq durable() const { return durable_; }
  // What had been reported when `calls` calls had been made.
  PersistSeq DurableAfter(std::size_t calls) const {
    const auto later = durable_after_.upper_bound(calls);
    return later == durable_after_.begin() ? PersistSeq{} : std::prev(later)->second;
  }

 private:
  RecordingFileSystem& files_;
  SnapshotInfo saved_;
  std::uint64_t received_ = 0;
  PersistSeq durable_;
  std::map<std::size_t, PersistSeq> durable_after_;
};

class PowerLossTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(InitDirectory(directory_, kIdentity, kGroup, files_).ok());
    calls_of_init_ = files_.count();
  }

  // One life of the storage: some batches awaited, some not.
  void Live(std::size_t batches, std::size_t entry_bytes, const StorageOptions& options) {
    Live(std::vector(batches, entry_bytes), options);
  }
  void Live(const std::vector<std::size_t>& entry_bytes, const StorageOptions& options) {
    auto storage = OpenNode(directory_, loop_.post(), files_, options);
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    (*storage)->Start(events_, [this] { return votes_alone_; });
    for (std::size_t i = 0; i < entry_bytes.size(); ++i) {
      const std::uint64_t slot = 2 * batches_.size() + 1;
      batches_.push_back(AcceptSlots(slot, slot + 1, entry_bytes[i]));
      const PersistSeq seq{batches_.size()};
      (*storage)->Write(batches_.back(), seq);
      if (i % 3 == 2) {
        ASSERT_TRUE(loop_.RunUntil([&] { return events_.durable() == seq; }));
      }
    }
  }

  // What the disk must hold after each batch.
  void FillExpected() {
    MemoryDisk disk;
    expected_.push_back(ReadAll(disk, disk.Recover()));
    for (std::size_t n = 1; n <= batches_.size(); ++n) {
      const auto naming = namings_.find(PersistSeq{n});
      if (naming == namings_.end())
        disk.Apply(batches_[n - 1], PersistSeq{n});
      else
        disk.Name(naming->second, PersistSeq{n});
      expected_.push_back(ReadAll(disk, disk.Recover()));
    }
  }

  // Cuts the power after each call of the run and opens what may be left.
  void LosePowerEverywhere() {
    FillExpected();
    const std::vector<RecordedCall> calls = files_.TakeCalls();
    SimulatedDisk disk;
    for (std::size_t k = 0; k < calls.size(); ++k) {
      disk.Apply(calls[k]);
      if (k + 1 < calls_of_init_) continue;
      for (const Unsynced unsynced : kEveryLoss) {
        Check(disk, unsynced, events_.DurableAfter(k + 1),
              "after call " + std::to_string(k + 1) + " on " + calls[k].path + ", loss " +
                  std::to_string(static_cast<int>(unsynced)));
        if (HasFailure()) return;
      }
    }
    EXPECT_EQ(furthest_, PersistSeq{batches_.size()});
  }

  void Check(const SimulatedDisk& disk, Unsynced unsynced, PersistSeq reported,
             const std::string& moment) {
    const std::string copy = temp_ / "copy";
    std::filesystem::remove_all(copy);
    disk.WriteImage(unsynced, directory_, copy);
    ++disks_opened_;
    StorageOptions options = SmallFiles();
    options.heals = disks_opened_ % 2 == 0;  // which must find nothing to mend
    const auto storage = OpenNode(copy, loop_.post(), QuickFileSystem::Get(), options);
    ASSERT_TRUE(storage.has_value()) << moment << ": " << storage.error().ToString();
    const auto state = (*storage)->Recover();
    ASSERT_GE(state->persisted, reported) << moment;
    // [N2] Only a write that is there in part may raise a doubt.
    const bool may_doubt = unsynced == Unsynced::kTorn || unsynced == Unsynced::kReordered ||
                           unsynced == Unsynced::kGarbage;
    ASSERT_TRUE(may_doubt || !(*storage)->IsInDoubt()) << moment;
    ASSERT_EQ(ReadAll(**storage, *state), expected_.at(state->persisted.value())) << moment;
    if (!namings_.empty()) CheckSnapshots(**storage, state->snapshot, copy, moment);
    furthest_ = std::max(furthest_, state->persisted);
  }

  // The one that the log goes on with is whole, and nothing else is left but what may still come
  // from a peer.
  void CheckSnapshots(LevelDbStorage& storage, const SnapshotInfo& named, const std::string& copy,
                      const std::string& moment) {
    if (named.mark != Slot{}) {
      const auto state = storage.ReadSnapshot(named, 0, named.bytes);
      ASSERT_TRUE(state.has_value()) << moment << ": " << state.error().ToString();
      ASSERT_EQ(*state, states_.at(named.mark)) << moment;
    }
    std::promise<void> is_tidy;  // the rest is removed in the background
    storage.Start(events_);
    storage.DoInBackground([&] { is_tidy.set_value(); });
    is_tidy.get_future().wait();
    std::error_code none_yet;
    for (const auto& file : std::filesystem::directory_iterator(copy + "/snapshots", none_yet)) {
      const std::string name = file.path().filename().string();
      ASSERT_TRUE(name == ShortText(named.mark) || name == "receiving") << moment << ": " << name;
    }
  }

  static inline std::uint64_t disks_opened_ = 0;

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  RecordingFileSystem files_{QuickFileSystem::Get()};
  TimedEvents events_{files_};
  OwnerLoop loop_;
  std::size_t calls_of_init_ = 0;
  std::vector<Batch> batches_;
  std::map<PersistSeq, SnapshotNaming> namings_;  // in place of the batch of that number
  std::map<Slot, std::string> states_;            // of the snapshots
  std::vector<Content> expected_;                 // after n batches
  PersistSeq furthest_;
  bool votes_alone_ = false;
};

TEST_F(PowerLossTest, LosesNothingReportedInOneLogFile) {
  Live(30, 100, SmallFiles());
  LosePowerEverywhere();
}

TEST_F(PowerLossTest, N1_TheNotesOfASoleVoterRefuseNoTornWrite) {
  votes_alone_ = true;
  for (int lives = 0; lives < 2; ++lives) Live(12, 100, SmallFiles());
  LosePowerEverywhere();
}

// Entries larger than a block of the log file: one record is written in several pieces.
TEST_F(PowerLossTest, LosesNothingReportedOfBigEntries) {
  StorageOptions options = SmallFiles();
  options.write_buffer_bytes = 1 << 20;
  Live(5, 100 * 1000, options);
  LosePowerEverywhere();
}

// New log files, tables, their merging, an orderly end, a restart, and the anchor at every step.
TEST_F(PowerLossTest, LosesNothingReportedOverLogFilesTablesAndRestarts) {
  StorageOptions options = SmallFiles();
  options.anchor_interval = std::chrono::milliseconds(0);
  Live(14, 6000, options);
  Live(14, 6000, options);
  Live(4, 100, options);
  LosePowerEverywhere();
}

TEST_F(PowerLossTest, LosesNothingReportedWithoutZeroedLogFiles) {
  StorageOptions options = SmallFiles();
  options.log_step_bytes = 0;
  Live(20, 100, options);
  LosePowerEverywhere();
}

TEST_F(PowerLossTest, LosesNothingReportedWhileTheZerosAheadStopAndResume) {
  StorageOptions options = SmallFiles();
  options.write_buffer_bytes = 4 << 20;
  std::vector<std::size_t> entry_bytes(18, 1500);
  entry_bytes[2] = 600'000;
  Live(entry_bytes, options);
  LosePowerEverywhere();
}

// ---- snapshots [F1] -------------------------------------------------------------------------

// Saves its state, forgets what that covers, and gets a peer's in parts.
class SnapshotPowerLossTest : public PowerLossTest {
 protected:
  void SetUp() override {
    PowerLossTest::SetUp();
    auto storage = OpenNode(directory_, loop_.post(), files_);
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    storage_ = *std::move(storage);
    storage_->Start(events_);
  }

  void WriteSlots(std::uint64_t first, std::uint64_t last, std::size_t padding = 0) {
    for (std::uint64_t slot = first; slot <= last; ++slot) {
      batches_.push_back({LearnedRecord{Slot{slot}, EntryOf("command " + std::to_string(slot) +
                                                            std::string(padding, '.'))},
                          ChosenMarkRecord{Slot{slot}}});
      storage_->Write(batches_.back(), PersistSeq{batches_.size()});
    }
  }

  SnapshotInfo Expect(std::uint64_t mark, const std::string& state) {
    states_[Slot{mark}] = state;
    return Describe(SnapshotInfo{Slot{mark}}, state);
  }

  void Save(std::uint64_t mark, const std::string& state, std::uint64_t forgotten) {
    const SnapshotInfo snapshot = Expect(mark, state);
    storage_->SaveSnapshot(SnapshotInfo{Slot{mark}}, FrozenCopy(state));
    ASSERT_TRUE(loop_.RunUntil([&] { return events_.saved() == snapshot; }));
    Name(snapshot, forgotten);
  }

  void Receive(std::uint64_t mark, const std::string& state, std::size_t part_bytes) {
    const SnapshotInfo snapshot = Expect(mark, state);
    for (std::size_t at = 0; at < state.size(); at += part_bytes) {
      storage_->ReceiveSnapshot(snapshot, at, state.substr(at, part_bytes));
      ASSERT_TRUE(loop_.RunUntil(
          [&] { return events_.saved() == snapshot || events_.received() == at + part_bytes; }));
    }
    ASSERT_EQ(events_.saved(), snapshot);
    Name(snapshot, mark);
  }

  void Name(const SnapshotInfo& snapshot, std::uint64_t forgotten) {
    batches_.push_back({});
    const PersistSeq seq{batches_.size()};
    namings_[seq] = {snapshot, Slot{forgotten}};
    storage_->NameSnapshot(namings_[seq], seq);
    ASSERT_TRUE(loop_.RunUntil([&] { return events_.durable() == seq; }));
  }

  std::unique_ptr<LevelDbStorage> storage_;
};

TEST_F(SnapshotPowerLossTest, NoStepOfSavingOrInstallingLosesAnything) {
  WriteSlots(1, 10);
  Save(6, std::string(70'000, 'a'), 4);
  WriteSlots(11, 20);
  Save(18, "a smaller one", 18);
  WriteSlots(21, 22);
  Receive(40, std::string(50'000, 'b'), 20'000);
  WriteSlots(41, 45);
  ASSERT_TRUE(loop_.RunUntil([&] { return events_.durable() == PersistSeq{batches_.size()}; }));
  storage_.reset();
  LosePowerEverywhere();
}

// Each long entry fills a write buffer.
TEST_F(SnapshotPowerLossTest, NoStepOfAPostponedMergeLosesAnything) {
  WriteSlots(1, 4, 66'000);
  const std::string first_table = directory_ + "/db/000005.ldb";
  ASSERT_TRUE(std::filesystem::exists(first_table));
  Save(3, "state", 3);
  while (std::filesystem::exists(first_table)) std::this_thread::yield();
  storage_.reset();
  LosePowerEverywhere();
}

// ---- drawn lives ----------------------------------------------------------------------------

// A life that a seed draws: batches and entries of any size, files that fill early, restarts. There
// are a few of them here; QUORATE_POWER_LOSS_LIVES=1000 makes as many.
class DrawnPowerLossTest : public PowerLossTest, public testing::WithParamInterface<int> {
 protected:
  static void TearDownTestSuite() {
    std::printf("%llu disks were opened after a loss of power\n",
                static_cast<unsigned long long>(disks_opened_));
  }
};

TEST_P(DrawnPowerLossTest, LosesNothingReported) {
  Random random(static_cast<std::uint64_t>(GetParam()));
  StorageOptions options = SmallFiles();
  options.log_step_bytes = random.Below(2) * options.log_step_bytes;
  options.write_buffer_bytes <<= random.Below(3);
  options.anchor_interval = std::chrono::milliseconds(random.Below(2) * 1000);
  constexpr std::size_t kEntryBytes[] = {1, 100, 1000, 6000, 40'000};
  for (std::uint64_t lives = 1 + random.Below(3); lives > 0; --lives)
    Live(1 + random.Below(12), kEntryBytes[random.Below(std::size(kEntryBytes))], options);
  LosePowerEverywhere();
}

int Lives() {
  const char* wanted = std::getenv("QUORATE_POWER_LOSS_LIVES");
  return wanted == nullptr ? 2 : std::atoi(wanted);
}

INSTANTIATE_TEST_SUITE_P(Seeds, DrawnPowerLossTest, testing::Range(1, 1 + Lives()));

// Half-made is not made: such a directory never opens as an empty log.
TEST_F(PowerLossTest, AnInterruptedInitialisationIsNoDiskAndCanBeRepeated) {
  bool is_renamed = false;
  bool is_synced = false;
  const std::vector<RecordedCall> calls = files_.TakeCalls();
  SimulatedDisk disk;
  for (std::size_t k = 0; k + 1 < calls_of_init_; ++k) {
    disk.Apply(calls[k]);
    is_synced = is_renamed;
    is_renamed = is_renamed || calls[k].to == directory_ + "/identity";
    for (const Unsynced unsynced : {Unsynced::kLost, Unsynced::kNamesOnly, Unsynced::kGarbage}) {
      const std::string copy = temp_ / "copy";
      std::filesystem::remove_all(copy);
      disk.WriteImage(unsynced, directory_, copy);
      const bool is_made = unsynced == Unsynced::kLost ? is_synced : is_renamed;
      EXPECT_EQ(OpenNode(copy, loop_.post()).has_value(), is_made) << k;
      EXPECT_EQ(InitDirectory(copy, kIdentity, kGroup, QuickFileSystem::Get()).ok(), !is_made) << k;
      EXPECT_TRUE(OpenNode(copy, loop_.post()).has_value()) << k;
    }
  }
}

}  // namespace
}  // namespace paxos::storage::power_loss_test
