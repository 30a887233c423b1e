#include <gtest/gtest.h>

#include <array>
#include <thread>

#include "storage/contract/batches.h"
#include "storage/contract/event_log.h"
#include "storage/contract/owner_loop.h"
#include "storage/journal/replay.h"
#include "tests/storage/journal/journaled_host.h"
#include "tests/storage/spoiling.h"

namespace paxos::storage::journal_test {

namespace fs = std::filesystem;

std::size_t DigestOf(const fs::path& folder) {
  std::size_t digest = 0;
  for (const auto& each : fs::recursive_directory_iterator(folder))
    digest += std::hash<std::string>()(each.path().string() +
                                       (each.is_directory() ? "" : spoiling::BytesOf(each.path())));
  return digest;
}

// Of a generation's removal, the recording has only that of its log file.
void FinishRemovals(const fs::path& journal) {
  if (!fs::exists(journal) || fs::exists(journal / "anchor")) return;
  const auto is_log = [](const auto& each) { return each.path().extension() == ".log"; };
  if (std::none_of(fs::recursive_directory_iterator(journal), {}, is_log)) fs::remove_all(journal);
}

// Fails each call on the paths that begin in one way.
class PartlyBrokenFiles final : public WrappedFileSystem {
 public:
  PartlyBrokenFiles() : WrappedFileSystem(&QuickFileSystem::Get()) {}
  std::atomic<const char*> broken = "none";

 private:
  Status Around(const Intent& intent, const std::function<Status()>& act) override {
    return intent.path.starts_with(broken.load()) ? Status(ErrorCode::kIo, "broken") : act();
  }
};

class JournalTest : public testing::Test {
 protected:
  static constexpr std::size_t kGroups = 2;

  JournalTest() { JournaledHost::Init(root_, kGroups, files_); }

  void Start(const std::function<void(detail::JournalOptions&)>& change = [](auto& /*options*/) {
  }) {
    change(host_.emplace(root_, kGroups, loop_.post(), files_).options);
    host_->Attach();
    events_ = {};
    for (std::size_t i = 0; i < kGroups; ++i)
      Group(i).Start(events_[i], [this, i] { return i == 0 && is_first_alone_; });
  }
  void Kill() {
    breaking_.broken = "";
    host_.reset();
    breaking_.broken = "none";
  }
  LevelDbStorage& Group(std::size_t group) { return **host_->groups.at(group); }
  void Write(std::size_t group, std::size_t bytes = 100) {
    const std::uint64_t seq = batches_[group].size() + 1;
    Write(group, AcceptSlots(seq, seq, bytes));
  }
  void Write(std::size_t group, const Batch& batch) {
    batches_[group].push_back(batch);
    Group(group).Write(batch, PersistSeq{batches_[group].size()});
  }
  bool Commit(std::size_t group, std::size_t bytes = 100) {
    Write(group, bytes);
    return AwaitDurable(group);
  }
  bool Commit(std::size_t group, const Batch& batch) {
    Write(group, batch);
    return AwaitDurable(group);
  }
  bool AwaitDurable(std::size_t group) {
    const EventLog& events = events_[group];
    EXPECT_TRUE(loop_.RunUntil(
        [&] { return events.failed() || events.durable().value() == batches_[group].size(); }));
    reported_[group][files_.count()] = events.durable();
    return !events.failed();
  }

  // What a start makes of each group: its last batch, with "?" in doubt, or why it is refused.
  std::vector<std::string> Outcome(const std::string& root) {
    std::vector<std::string> outcome;
    const JournaledHost host(root, kGroups, loop_.post());
    for (const auto& group : host.groups) {
      if (group) {
        DurableState state = *(*group)->Recover();
        state.read_lease = {};  // no batch holds it
        EXPECT_EQ(ReadAll(**group, state),
                  ExpectedAfter(batches_[outcome.size()], state.persisted));
        outcome.push_back(ShortText(state.persisted) + ((*group)->IsInDoubt() ? "?" : ""));
      } else {
        outcome.push_back(group.error().code() == ErrorCode::kDamaged ? "damaged"
                                                                      : group.error().message());
      }
    }
    return outcome;
  }
  void Expect(const std::vector<std::string>& outcome) { EXPECT_EQ(Outcome(root_), outcome); }

  [[nodiscard]] fs::path LogFile() const {
    for (const auto& each : fs::recursive_directory_iterator(journal_))
      if (each.path().extension() == ".log") return each.path();
    return {};
  }
  void SpoilLastVoteIn(const std::string& slot) const {
    spoiling::FlipBit(LogFile(), spoiling::BytesOf(LogFile()).rfind("of slot " + slot));
  }
  void AwaitAnchorAbove(PersistSeq number) const {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{30};
    while (Anchored() <= number) {
      ASSERT_LT(std::chrono::steady_clock::now(), end);
      std::this_thread::yield();
    }
  }
  [[nodiscard]] PersistSeq Anchored() const {
    return detail::ReadAnchor(journal_ + "/anchor").value_or(Anchor{}).persisted;
  }

  TempDirectory temp_;
  const std::string root_ = temp_ / "host";
  const std::string journal_ = root_ + "/journal";
  const std::string first_ = root_ + "/0";
  PartlyBrokenFiles breaking_;
  RecordingFileSystem files_{breaking_};
  OwnerLoop loop_;
  std::array<EventLog, kGroups> events_;
  std::array<std::vector<Batch>, kGroups> batches_;
  std::array<std::map<std::size_t, PersistSeq>, kGroups> reported_;  // after so many calls
  bool is_first_alone_ = false;                                      // the only voter of its group
  std::optional<JournaledHost> host_;
};

TEST_F(JournalTest, N2_AGroupRemembersAnUncleanStopAfterItsReplay) {
  Start();
  host_.reset();
  Start();
  EXPECT_FALSE(Group(0).WasInterrupted());
  Kill();
  Start();
  host_.reset();
  Start();
  EXPECT_TRUE(Group(0).WasInterrupted());
}

TEST_F(JournalTest, D1_PowerIsLostAfterEachCallOfWritesRotationsAReplayAndAStop) {
  const std::size_t calls_of_init = files_.count();
  for (auto& reported : reported_) reported[0] = {};
  is_first_alone_ = true;
  Start([](auto& options) { options.anchor_interval = {}; });
  for (int i = 0; i < 6; ++i) {
    Write(0, i == 1 ? 40'000 : 2000);
    ASSERT_TRUE(Commit(0, 1500) && Commit(1));
  }
  Kill();
  ASSERT_FALSE(fs::exists(journal_ + "/1"));
  Start();
  ASSERT_TRUE(Commit(0) && Commit(1));
  host_.reset();

  SimulatedDisk disk;
  std::map<std::size_t, std::vector<std::string>> outcomes;  // many losses leave the same files
  std::size_t done = 0;
  for (const RecordedCall& call : files_.TakeCalls()) {
    disk.Apply(call);
    if (++done < calls_of_init) continue;
    for (const Unsynced loss : kEveryLoss) {
      SCOPED_TRACE(testing::Message() << done << " " << call.path << " " << static_cast<int>(loss));
      fs::remove_all(temp_ / "copy");
      disk.WriteImage(loss, root_, temp_ / "copy");
      FinishRemovals(temp_ / "copy/journal");
      std::vector<std::string>& outcome = outcomes[DigestOf(temp_ / "copy")];
      if (outcome.empty()) outcome = Outcome(temp_ / "copy");
      const bool may_doubt =
          loss == Unsynced::kTorn || loss == Unsynced::kReordered || loss == Unsynced::kGarbage;
      for (std::size_t i = 0; i < kGroups; ++i) {
        ASSERT_TRUE(std::isdigit(outcome[i][0])) << outcome[i];
        ASSERT_GE(std::stoull(outcome[i]),
                  std::prev(reported_[i].upper_bound(done))->second.value());
        ASSERT_TRUE(may_doubt || !outcome[i].ends_with('?'));
        ASSERT_FALSE(*detail::HasMissedVotes(JournaledHost::GroupIn(temp_ / "copy", i)));
      }
    }
  }
}

TEST_F(JournalTest, SmallBatchesCostTheirGroupNoSyncAndCanBeRead) {
  Start();
  const std::uint64_t syncs = Group(0).syncs();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Commit(0));
  EXPECT_EQ(Group(0).syncs(), syncs);
  ASSERT_TRUE(Commit(0, 40'000));
  EXPECT_GT(Group(0).syncs(), syncs);
  ASSERT_TRUE(Commit(0) && Commit(0));
  EXPECT_EQ(*Group(0).ReadChosen(Slot{1}, Slot{9}, 99'999),
            ExpectedAfter(batches_[0], PersistSeq{8}).chosen);
  EXPECT_EQ(Group(0).ReadChosen(Slot{6}, Slot{9}, 1)->size(), 1U);
}

TEST_F(JournalTest, N1_OnlyACleanStopFreesADirectory) {
  for (const bool is_clean : {false, true}) {
    Start();
    Group(0).journaled_files()("note", is_clean ? "clean" : "killed");
    ASSERT_EQ(Group(0).StoreReadLease(Duration{is_clean ? 7 : 5}), Status::Ok());
    ASSERT_TRUE(Commit(0));
    is_clean ? host_.reset() : Kill();
    EXPECT_EQ(OpenNode(first_, loop_.post()).has_value(), is_clean);
    EXPECT_EQ(ReadFile(first_ + "/identity")->find(", format 6") == std::string::npos, is_clean);
    EXPECT_EQ(fs::exists(journal_), !is_clean);
    Expect({is_clean ? "2" : "1", "0"});
    EXPECT_EQ(*ReadFile(first_ + "/note"), is_clean ? "clean" : "killed");
    EXPECT_EQ(ReadIdentity(first_)->read_lease, Duration{is_clean ? 7 : 5});
    EXPECT_EQ(detail::ReadAnchor(first_ + "/anchor")->persisted.value(), batches_[0].size());
    EXPECT_EQ(ReadIdentity(first_)->format, 1U);
  }
}

TEST_F(JournalTest, N2_ABadLastRecordPutsEveryGroupInDoubtForGood) {
  Start();
  ASSERT_TRUE(Commit(1) && Commit(0) && Commit(0));
  Kill();
  SpoilLastVoteIn("2");
  Expect({"1?", "1?"});
  fs::remove_all(journal_);
  Expect({"1?", "1?"});
}

TEST_F(JournalTest, N1_NoDamageTakesAVoteFromASoleVoterUnnoticed) {
  is_first_alone_ = true;
  Start();
  ASSERT_TRUE(Commit(1, 10) && Commit(0, 10) && Commit(0, 10));
  Kill();
  const std::string copy = temp_ / "copy";
  const fs::path log = copy / fs::relative(LogFile(), root_);
  const std::string bytes = spoiling::BytesOf(LogFile());
  for (std::size_t at = bytes.find_last_not_of('\0'); at > 10; at -= 11) {
    for (const std::string_view harm : {"flip", "zeros", "cut"}) {
      fs::remove_all(copy);
      fs::copy(root_, copy, fs::copy_options::recursive);
      if (harm == "flip") spoiling::FlipBit(log, at);
      if (harm == "zeros") spoiling::Overwrite(log, at, std::string(bytes.size() - at, '\0'));
      if (harm == "cut") fs::resize_file(log, at);
      const std::string outcome = Outcome(copy)[0];
      EXPECT_TRUE(outcome.starts_with('2') || !std::isdigit(outcome[0]) ||
                  *detail::HasMissedVotes(copy + "/0"))
          << harm << " at " << at << ": " << outcome;
    }
  }
}

TEST_F(JournalTest, N2_ALostNotedRecordLeavesOtherGroupsInDoubtAndOutlastsItsGeneration) {
  is_first_alone_ = true;
  Start();
  ASSERT_TRUE(Commit(1) && Commit(0) && Commit(0));
  Kill();
  SpoilLastVoteIn("2");
  for (int starts = 0; starts < 2; ++starts)  // without the groups' directories
    ASSERT_TRUE(
        detail::Journal::Open({.folder = journal_}, *detail::ReadJournal(journal_), files_));
  Expect({"1?", "1?"});
  EXPECT_TRUE(*detail::HasMissedVotes(first_));
}

TEST_F(JournalTest, N2_TwoBadRecordsInARowAreNoTornWrite) {
  Start();
  ASSERT_TRUE(Commit(1) && Commit(0) && Commit(1) && Commit(1));
  Kill();
  SpoilLastVoteIn("1");
  SpoilLastVoteIn("2");
  EXPECT_EQ(Outcome(root_)[0], "0?");
  EXPECT_TRUE(*detail::HasMissedVotes(first_));
}

TEST_F(JournalTest, H1_ABadRecordInTheMiddleHarmsOnlyItsGroup) {
  Start();
  ASSERT_TRUE(Commit(0) && Commit(0) && Commit(1));
  Kill();
  SpoilLastVoteIn("2");
  Expect({"damaged", "1"});
}

// The first group is opened as a host opens it.
class JournalGapTest : public JournalTest {
 protected:
  void LoseRecordWith(const std::string& slot) {
    ASSERT_TRUE(Commit(1));  // so that it is not the last record
    Kill();
    SpoilLastVoteIn(slot);
    share_ = detail::ReadJournal(journal_)->shares.at(
        detail::ShareId{ReadIdentity(first_)->journal_share});
  }
  Status Open() {
    disk_.reset();
    StorageOptions options = SmallFiles();
    options.heals = true;
    auto opened = OpenNode(first_, loop_.post(), breaking_, options, {.journal_share = &share_});
    if (!opened) return opened.error();
    disk_ = *std::move(opened);
    state_ = *disk_->Recover();
    return Status::Ok();
  }
  // Of each chosen slot: its number, or "-" if it is lost.
  std::string Chosen() {
    std::string slots;
    const Content whole = ExpectedAfter(batches_[0], state_.persisted);
    for (Slot slot{1}; slot <= state_.chosen_prefix; ++slot) {
      const auto read = disk_->ReadChosen(slot, slot, 1);
      EXPECT_TRUE(read ? read->front() == whole.chosen.at(slot.value() - 1)
                       : read.error().code() == ErrorCode::kDamaged);
      slots += read ? ShortText(slot) : "-";
    }
    return slots;
  }

  detail::JournalShare share_;
  std::unique_ptr<LevelDbStorage> disk_;
  DurableState state_;
};

TEST_F(JournalGapTest, H1_OnlySlotsThatTheLostBatchCouldHaveWrittenAreLost) {
  Start();
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(Commit(0));
  LoseRecordWith("3");
  for (int starts = 0; starts < 2; ++starts) {
    ASSERT_EQ(Open(), Status::Ok());
    EXPECT_EQ(Chosen(), "1--45");
    EXPECT_EQ(state_.accepted, ExpectedAfter(batches_[0], PersistSeq{6}).state.accepted);
    EXPECT_EQ(state_.persisted, PersistSeq{6});
    EXPECT_FALSE(disk_->IsInDoubt());
  }
}

TEST_F(JournalGapTest, C1_ALaterMarkDoesNotChooseAVoteThatTheLostBatchHasReplaced) {
  Start();
  ASSERT_TRUE(Commit(0, 40'000));  // the losing vote is in the database
  ASSERT_TRUE(Commit(0, {AcceptedRecord{Slot{1}, BallotOf(2), EntryOf("winner of slot one")}}));
  ASSERT_TRUE(Commit(0, Batch{ChosenMarkRecord{Slot{1}}}));
  LoseRecordWith("one");
  ASSERT_EQ(Open(), Status::Ok());
  EXPECT_EQ(Chosen(), "-");
  EXPECT_EQ(state_.log_bytes, 0U);
}

TEST_F(JournalGapTest, A1_ALostPromiseAndALostBallotComeBack) {
  Start();
  ASSERT_TRUE(
      Commit(0, {LearnedRecord{Slot{1}, EntryOf("entry of slot one")}, ChosenMarkRecord{Slot{1}},
                 BallotUsedRecord{BallotOf(7)}, PromisedRecord{BallotOf(8)}}));
  LoseRecordWith("one");
  ASSERT_EQ(Open(), Status::Ok());
  EXPECT_EQ(state_.ballot_used, BallotOf(7));
  EXPECT_EQ(state_.promised, BallotOf(8));
  EXPECT_EQ(Chosen(), "-");
  EXPECT_FALSE(disk_->IsInDoubt());
}

TEST_F(JournalGapTest, N2_ALostVoteAboveTheCommitIndexRaisesADoubtBeforeTheLogChanges) {
  Start();
  ASSERT_TRUE(Commit(0) && Commit(0) && Commit(0));
  LoseRecordWith("3");
  const std::string doubt = detail::DoubtPath(first_);
  breaking_.broken = doubt.c_str();
  EXPECT_FALSE(Open().ok());
  breaking_.broken = "none";
  ASSERT_EQ(Open(), Status::Ok());
  EXPECT_EQ(Chosen(), "1-");
  EXPECT_TRUE(disk_->IsInDoubt() && *detail::HasMissedVotes(first_));
}

TEST_F(JournalGapTest, N2_WithoutAHeadAnyGapRaisesADoubt) {
  Start();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Commit(0));
  LoseRecordWith("3");
  share_.head.reset();
  ASSERT_EQ(Open(), Status::Ok());
  EXPECT_EQ(Chosen(), "1--4");
  EXPECT_TRUE(disk_->IsInDoubt());
}

TEST_F(JournalGapTest, H1_AnIdleGroupFlushesAndSoLosesNothing) {
  Start([](auto& options) { options.idle_time = milliseconds{1}; });
  ASSERT_TRUE(Commit(0));
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{30};
  while (!host_->journal->SharesOf(kIdentity.cluster).begin()->second.batches.empty()) {
    ASSERT_LT(std::chrono::steady_clock::now(), end);
    std::this_thread::yield();
  }
  ASSERT_TRUE(Commit(1, Batch{PromisedRecord{BallotOf(1)}}));
  Kill();
  SpoilLastVoteIn("1");
  Expect({"1", "1"});
}

TEST_F(JournalTest, H1_ARunningJournalIsWrittenAnewFromMemory) {
  Start([](auto& options) { options.generation_time = milliseconds{5}; });
  ASSERT_TRUE(Commit(0));
  for (int i = 0; i < 3; ++i) AwaitAnchorAbove(Anchored());
  Kill();
  Expect({"1", "0"});
}

TEST_F(JournalTest, N1_AJournalThatEndsBeforeItsAnchorIsRefused) {
  Start([](auto& options) { options.anchor_interval = {}; });
  const std::string old = spoiling::BytesOf(LogFile());
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(Commit(0));
  Kill();
  spoiling::Overwrite(LogFile(), 0, old);
  Expect({"damaged", "damaged"});
  fs::remove(journal_ + "/anchor");
  Expect({"damaged", "damaged"});
}

TEST_F(JournalTest, N1_NoFlippedBitLosesAVoteUnnoticed) {
  Start();
  ASSERT_TRUE(Commit(0, 10) && Commit(1, 10) && Commit(0, 10) && Commit(1, 10));
  Kill();
  const std::string copy = temp_ / "copy";
  for (std::size_t at = spoiling::BytesOf(LogFile()).find_last_not_of('\0'); at > 2; at -= 3) {
    fs::remove_all(copy);
    fs::copy(root_, copy, fs::copy_options::recursive);
    spoiling::FlipBit(copy / fs::relative(LogFile(), root_), at);
    for (const std::string& each : Outcome(copy))
      EXPECT_TRUE(each == "2" || each == "damaged" || each.ends_with('?')) << at << ": " << each;
  }
}

TEST_F(JournalTest, D2_AFailedGroupKeepsItsShareAndPinsNoGeneration) {
  Start();
  ASSERT_TRUE(Commit(0));
  breaking_.broken = first_.c_str();
  EXPECT_FALSE(Commit(0, 40'000));
  host_->groups[0]->reset();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(Commit(1, 5000));
  EXPECT_FALSE(fs::exists(journal_ + "/1"));
  host_.reset();
  EXPECT_EQ(detail::ReadJournal(journal_)->shares.size(), 1U);
  Expect({"1", "20"});
}

TEST_F(JournalTest, D2_AFailedJournalEndsAllGroupsWhichThenFlushFromMemory) {
  Start();
  ASSERT_TRUE(Commit(0) && Commit(1));
  breaking_.broken = journal_.c_str();
  EXPECT_FALSE(Commit(0));
  EXPECT_TRUE(loop_.RunUntil([&] { return events_[1].failed(); }));
  host_.reset();
  fs::remove_all(journal_);
  Expect({"2", "1"});
}

TEST_F(JournalTest, D2_AGenerationThatCannotBeFinishedTakesNoRoom) {
  Start();
  const std::string draft = journal_ + "/anchor.new";
  breaking_.broken = draft.c_str();
  for (int i = 0; i < 20 && Commit(0, 5000);) ++i;
  ASSERT_TRUE(events_[0].failed());
  Kill();
  const auto is_generation = [](const auto& each) { return each.is_directory(); };
  EXPECT_EQ(std::count_if(fs::directory_iterator(journal_), {}, is_generation), 1);
  EXPECT_TRUE(fs::exists(journal_ + "/1"));
}

TEST_F(JournalTest, D2_ItKeepsTheReserveOfTheDisk) {
  Start([](auto& options) {
    options.free_bytes_min = std::uint64_t{1} << 60;
    options.anchor_interval = {};
  });
  Write(0, 10);
  ASSERT_TRUE(loop_.RunUntil([&] { return events_[0].failed(); }));
  EXPECT_EQ(host_->journal->failure().reason(), ErrorReason::kDiskFull);
}

TEST_F(JournalTest, N2_ADatabaseThatIsAheadOfTheJournalIsInDoubtToo) {
  Start();
  ASSERT_TRUE(Commit(0, 40'000) && Commit(0));
  Kill();
  SpoilLastVoteIn("2");
  Expect({"1?", "0?"});
}

TEST_F(JournalTest, N1_WhatARollCallCarriesIsAnchoredToo) {
  Start([](auto& options) { options.anchor_interval = {}; });
  const auto number = std::make_shared<PersistSeq>();
  Group(0).TimeSyncs([this, number, put = Group(0).journaled_files()](Duration /*time*/) {
    if (*number != PersistSeq{}) return;
    *number = PersistSeq{detail::ReadJournal(journal_)->last_number};
    put("note", "for the next record");
  });
  ASSERT_TRUE(Commit(0));
  AwaitAnchorAbove(*number);
}

TEST_F(JournalTest, H1_EitherPlaceOfANewAnchorServes) {
  Start();
  ASSERT_TRUE(Commit(0));
  Kill();
  for (const std::size_t at : {8U, 4104U}) {
    spoiling::FlipBit(journal_ + "/anchor", at);
    EXPECT_TRUE(detail::ReadJournal(journal_));
    spoiling::FlipBit(journal_ + "/anchor", at);
  }
}

TEST(JournalWriterTest, ANewGenerationHasTheNewestOfEachFile) {
  detail::JournalWriter writer;
  const detail::ShareId id{1};
  writer.Attach(id, {});
  for (const char* bytes : {"old", "new"}) writer.PutFile(id, "note", bytes);
  const std::string bytes = writer.TakeRecord(detail::JournalWriter::Scope::kAll).bytes;
  EXPECT_EQ(Decode<detail::JournalRecord>(bytes)->shares.at(id).files.at("note"), "new");
}

}  // namespace paxos::storage::journal_test
