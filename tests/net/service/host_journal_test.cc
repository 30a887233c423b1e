#include <gtest/gtest.h>

#include "quorate/admin.h"
#include "storage/data_directory.h"
#include "storage/witness.h"
#include "tests/net/service/hosts.h"
#include "tests/storage/spoiling.h"

namespace paxos::service::host_journal_test {

namespace fs = std::filesystem;

// Host a has crashed. Each of its groups "one" and "two" had counted to 3.
class HostJournalTest : public HostTest {
 protected:
  void SetUp() override {
    host_options_.has_journal = true;
    host_options_.directory = host_;
    for (const char* group : {"one", "two"}) {
      FoundGroup(group, "a");
      ASSERT_TRUE(Eventually(
          [&] { return At('a', group).AskForMembers().get()->levels.core == kCoreLevel; }));
      for (const char* sum : {"1", "2", "3"}) ASSERT_EQ(Add('a', group), sum);
    }
    Crash();
  }
  using Files = storage::spoiling::Files;
  [[nodiscard]] Files ReadFiles() const { return storage::spoiling::FilesIn(host_); }
  void Close() {
    groups_.clear();
    hosts_.clear();
  }
  // Kills host a as far as its files can tell.
  void Crash() {
    Files crashed;
    ASSERT_TRUE(Eventually([&] { return (crashed = ReadFiles()) == ReadFiles(); }));
    Close();
    storage::spoiling::PutBack(host_, crashed);
  }
  // Crashes with a bad record that has the group's vote for a call. `later` calls follow that one.
  void LoseAVoteOf(const std::string& group, int later) {
    const std::string call = "the call that is lost";
    const fs::path database = host_ / "groups" / group / "db";
    const fs::path unflushed = folder_ / "unflushed";
    const fs::path anchor = database.parent_path() / "anchor";
    const std::string anchored = storage::spoiling::BytesOf(anchor);
    fs::copy(database, unflushed);
    ASSERT_TRUE(At('a', group).Call(call).get());
    for (; later > 0; --later) ASSERT_TRUE(At('a', group).Call("add").get());
    StopHost('b');  // it must not see more on a's disk than the crash leaves
    ASSERT_TRUE(At('a', "two").Call("add").get());  // so that it is not the last record
    Crash();
    // A slow run may have been idle for long enough to flush.
    fs::remove_all(database);
    fs::rename(unflushed, database);
    storage::spoiling::Overwrite(anchor, 0, anchored);
    for (const auto& [path, bytes] : ReadFiles()) {
      if (path.parent_path().parent_path() == journal_ && bytes.find(call) != std::string::npos)
        storage::spoiling::FlipBit(path, bytes.find(call));
    }
  }
  std::string StartAndAdd(const std::string& group) {
    const Status started = StartGroup('a', group);
    return started.ok() ? Add('a', group) : started.message();
  }
  ServiceOptions Alone() {
    ServiceOptions options = OptionsOf('a');
    options.directory = one_;
    return options;
  }
  std::string AddAlone() {
    const auto alone = Service::Start(Alone(), std::make_unique<Tally>());
    return alone ? *(*alone)->Call("add").get() : MessageOf(alone);
  }
  Result<SalvageInfo> SalvageTo(const char* name, bool accepts_loss) {
    return Salvage(Alone(), folder_ / name, [] { return std::make_unique<Tally>(); },
                   {accepts_loss});
  }

  const fs::path host_ = folder_ / "host-a";
  const fs::path one_ = host_ / "groups/one";
  const fs::path journal_ = host_ / "groups.journal";
};

TEST_F(HostJournalTest, OpenReplaysAllGroupsAlsoWithoutTheOption) {
  host_options_.has_journal = false;
  EXPECT_EQ(StartAndAdd("two"), "4");
  Close();
  EXPECT_FALSE(fs::exists(journal_));
  EXPECT_EQ(AddAlone(), "4");
}

TEST_F(HostJournalTest, N1_ADirectoryRunsAloneOnlyAfterAFlush) {
  EXPECT_TRUE(Says(AddAlone(), "Host::FlushJournal"));
  fs::copy(one_, host_ / "groups/a-copy", fs::copy_options::recursive);
  EXPECT_EQ(Host::FlushJournal(host_options_), Status::Ok());
  EXPECT_FALSE(fs::exists(journal_));
  EXPECT_EQ(AddAlone(), "4");
  EXPECT_TRUE(Says(Host::FlushJournal({.directory = one_}).message(), "no host's directory"));
}

TEST_F(HostJournalTest, AGroupThatIsAwayOrCannotOpenKeepsItsShare) {
  fs::rename(one_, folder_ / "away");
  fs::rename(host_ / "groups/two/anchor", folder_ / "anchor");
  EXPECT_TRUE(
      Says(Host::FlushJournal(host_options_).message(), "two: the journal is not replayed"));
  EXPECT_TRUE(Says(StartAndAdd("two"), "anchor"));
  EXPECT_EQ(HostOf('a').Delete("two"), Status::Ok());
  fs::rename(folder_ / "away", one_);
  EXPECT_EQ(StartAndAdd("one"), "4");
  Close();
  EXPECT_FALSE(fs::exists(journal_));
}

TEST_F(HostJournalTest, ExamineAndSalvageReadTheJournalAndChangeNothing) {
  const Files before = ReadFiles();
  const auto info = Examine(Alone(), std::make_unique<Tally>());
  const auto saved = SalvageTo("first", false);
  EXPECT_TRUE(ReadFiles() == before);
  ASSERT_EQ(Host::FlushJournal(host_options_), Status::Ok());
  EXPECT_EQ(info->chosen, Examine(Alone(), std::make_unique<Tally>())->chosen);
  EXPECT_EQ(saved->end, SalvageTo("second", false)->end);
}

TEST_F(HostJournalTest, N1_ALostJournalRefusesItsGroupsAndNoOthers) {
  fs::remove(journal_ / "anchor");
  EXPECT_TRUE(Says(MessageOf(Open('a')), "move that folder away"));
  fs::remove_all(journal_);
  EXPECT_TRUE(Says(StartAndAdd("one"), "replace this server"));
  EXPECT_TRUE(Says(MessageOf(Examine(Alone(), std::make_unique<Tally>())), "journal"));
  EXPECT_TRUE(Says(MessageOf(SalvageTo("backup", false)), "may be missing"));
  EXPECT_EQ(MessageOf(SalvageTo("backup", true)), "no error");
  FoundGroup("three", "a");
  EXPECT_EQ(Add('a', "three"), "1");
}

TEST_F(HostJournalTest, H1_AReplicaGetsWhatABadRecordHeldFromItsPeer) {
  other_ = [](std::string_view) { return "done"; };
  EXPECT_EQ(StartAndAdd("two"), "4");
  FoundGroup("three", "ab");
  ASSERT_TRUE(Eventually(
      [&] { return At('a', "three").AskForMembers().get()->levels.core == kCoreLevel; }));
  LoseAVoteOf("three", 3);
  ASSERT_EQ(StartGroup('b', "three"), Status::Ok());
  EXPECT_EQ(StartAndAdd("three"), "4");
}

TEST_F(HostJournalTest, N2_ASoleVoterDoesNotGoOnWithoutAVoteThatItHasLost) {
  other_ = [](std::string_view) { return "done"; };
  EXPECT_EQ(StartAndAdd("two"), "4");
  ASSERT_EQ(StartGroup('a', "one"), Status::Ok());
  ASSERT_TRUE(At('a', "one").Ask("sum").get());
  LoseAVoteOf("one", 0);
  EXPECT_TRUE(Says(MessageOf(SalvageTo("before", false)), "may be missing"));
  for (int starts = 0; starts < 2; ++starts)
    EXPECT_TRUE(Says(StartAndAdd("one"), "estore a backup"));
  EXPECT_NE(storage::ReadIdentity(one_)->journal_share, 0U);  // nothing was dropped
  EXPECT_TRUE(Says(MessageOf(SalvageTo("after", false)), "missing"));
}

// On a slow machine a later record or the group's database has the call, which is no silent loss.
TEST_F(HostJournalTest, N1_ASoleVoterDoesNotGoOnWithoutTheJournalsLastRecord) {
  const std::string call = "the call that is lost";
  const auto has_it = std::make_shared<std::atomic<bool>>(false);
  other_ = [has_it](std::string_view) {
    *has_it = true;
    return "done";
  };
  EXPECT_EQ(StartAndAdd("one"), "4");
  ASSERT_TRUE(At('a', "one").Call(call).get());
  Crash();
  for (const auto& [path, bytes] : ReadFiles()) {
    if (path.parent_path().parent_path() == journal_ && bytes.find(call) != std::string::npos)
      storage::spoiling::FlipBit(path, bytes.find(call));
  }
  *has_it = false;
  const std::string salvaged = MessageOf(SalvageTo("backup", false));
  EXPECT_TRUE(*has_it || Says(salvaged, "accepts_loss")) << salvaged;
  for (int starts = 0; starts < 2; ++starts) {
    *has_it = false;
    const std::string outcome = StartAndAdd("one");
    EXPECT_TRUE(*has_it || Says(outcome, "estore a backup")) << outcome;
    Close();
  }
}

TEST_F(HostJournalTest, H1_AReplicaWhosePeersWereRemovedKeepsWhatSalvageCanSave) {
  other_ = [](std::string_view) { return "done"; };
  EXPECT_EQ(StartAndAdd("two"), "4");
  FoundGroup("three", "ab");
  ASSERT_EQ(Add('a', "three"), "1");
  const NodeId peer = At('b', "three").status().node;
  ASSERT_TRUE(Eventually([&] { return At('a', "three").ChangeMembers(RemoveMember{peer}).get(); }));
  ASSERT_TRUE(Eventually([&] { return At('a', "three").status().health.peers.empty(); }));
  LoseAVoteOf("three", 3);
  EXPECT_TRUE(Says(StartAndAdd("three"), "or Salvage"));
  EXPECT_NE(storage::ReadIdentity(host_ / "groups/three")->journal_share, 0U);
}

TEST_F(HostJournalTest, N2_ASoleVoterWithAReadReplicaDoesNotGoOnWithoutALostVote) {
  other_ = [](std::string_view) { return "done"; };
  EXPECT_EQ(StartAndAdd("two"), "4");
  ASSERT_EQ(StartGroup('a', "one"), Status::Ok());
  ASSERT_EQ(Keep('b', "one",
                 HostOf('b').Join("one", {.servers = ClientAddress('a'), .is_read_replica = true},
                                  std::make_unique<Tally>(other_), options_)),
            Status::Ok());
  LoseAVoteOf("one", 0);
  ASSERT_EQ(StartGroup('b', "one"), Status::Ok());
  const auto has_it = std::make_shared<std::atomic<bool>>(false);
  other_ = [has_it](std::string_view) {
    *has_it = true;
    return "done";
  };
  // It ends, or goes on healing if its read replica was stopped too early to help.
  const bool serves =
      StartGroup('a', "one").ok() && At('a', "one").Call("add", std::chrono::seconds{3}).get();
  EXPECT_TRUE(!serves || *has_it);
}

TEST_F(HostJournalTest, D2_AFailedJournalEndsTheHostAndLosesNothing) {
  EXPECT_EQ(StartAndAdd("one"), "4");
  other_ = [](std::string_view) { return "done"; };
  EXPECT_EQ(StartAndAdd("two"), "4");
  fs::rename(journal_, folder_ / "gone");
  EXPECT_TRUE(Eventually([&] { return !At('a', "two").Call(std::string(30'000, 'x')).get(); }));
  EXPECT_TRUE(Says(HostOf('a').Wait().message(), "the host's journal has failed"));
  Close();
  fs::create_directories(journal_ / "7");  // damage that no group suffers from
  EXPECT_EQ(StartAndAdd("one"), "5");
}

TEST_F(HostJournalTest, AHostThatOpensOnAFullDiskStartsItsGroupsOnceThereIsRoom) {
  fs::rename(host_ / "groups/two/anchor", folder_ / "anchor");  // so its share is kept
  fs::create_symlink("/dev/full", journal_ / "anchor.new");
  for (int tries = 0; tries < 2; ++tries)
    EXPECT_EQ(StartGroup('a', "one").reason(), ErrorReason::kDiskFull);
  EXPECT_EQ(HostOf('a').Delete("two"), Status::Ok());
  fs::remove(journal_ / "anchor.new");
  EXPECT_EQ(StartAndAdd("one"), "4");
  EXPECT_NE(storage::ReadIdentity(one_)->journal_share, 0U);
  Close();
  EXPECT_FALSE(fs::exists(journal_));
}

TEST_F(HostJournalTest, AHostThatOpensOnAFullDiskEndsWellOnceThereIsRoom) {
  fs::create_symlink("/dev/full", journal_ / "anchor.new");
  HostOf('a').Stop();
  fs::remove(journal_ / "anchor.new");
  EXPECT_EQ(HostOf('a').Wait(), Status::Ok());
}

TEST_F(HostJournalTest, SmallFilesReachTheDirectoryAtTheStop) {
  FoundGroup("three", "ab");
  for (const char host : {'a', 'b'}) ASSERT_TRUE(At(host, "three").Call("add").get());
  ASSERT_EQ(*At('a', "three").Ask("sum").get(), "2");
  const fs::path three = HostOf('a').DirectoryOf("three");
  EXPECT_FALSE(fs::exists(three / "history") || fs::exists(three / "witnessed"));
  Close();
  EXPECT_TRUE(fs::exists(three / "history"));
  EXPECT_EQ(storage::ReadWitnessed(three).durable.size(), 1U);
}

TEST_F(HostJournalTest, N1_AnOlderDirectoryIsRefusedAndTakesNothingFromTheRightOne) {
  fs::rename(one_, folder_ / "right");
  ASSERT_EQ(Service::Init({.directory = one_}, {"one", "a", {Server('a')}}), Status::Ok());
  EXPECT_TRUE(Says(StartAndAdd("one"), "older than the host's journal"));
  fs::remove_all(one_);
  fs::rename(folder_ / "right", one_);
  EXPECT_EQ(StartAndAdd("one"), "4");
}

TEST_F(HostJournalTest, AJournalOnAnotherDiskStaysThere) {
  fs::rename(journal_, folder_ / "fast");
  fs::create_directory_symlink(folder_ / "fast", journal_);
  EXPECT_EQ(StartAndAdd("one"), "4");
  Close();
  EXPECT_TRUE(fs::is_symlink(journal_) && fs::is_empty(journal_));
}

TEST_F(HostJournalTest, ARefusedDeletionKeepsTheShare) {
  fs::rename(one_, folder_ / "away");
  EXPECT_FALSE(HostOf('a').Delete("one").ok());
  fs::rename(folder_ / "away", one_);
  EXPECT_EQ(StartAndAdd("one"), "4");
}

TEST_F(HostJournalTest, TheShareOfAFormerReplicaDoesNotSpoilAStop) {
  FoundGroup("three", "abc");
  ASSERT_EQ(Add('a', "three"), "1");
  Crash();
  fs::remove_all(host_ / "groups/three");
  for (const char host : {'b', 'c'}) ASSERT_EQ(StartGroup(host, "three"), Status::Ok());
  ASSERT_EQ(Keep('a', "three",
                 HostOf('a').Join("three", {.servers = ClientAddress('b'), .replaces = "a"},
                                  std::make_unique<Tally>(), options_)),
            Status::Ok());
  HostOf('a').Stop();
  EXPECT_EQ(HostOf('a').Wait(), Status::Ok());
}

TEST_F(HostJournalTest, AStopThatCannotFreeADirectorySaysSo) {
  EXPECT_EQ(StartAndAdd("one"), "4");
  fs::create_directory(one_ / "identity.new");
  HostOf('a').Stop();
  EXPECT_TRUE(Says(HostOf('a').Wait().message(), "group one could not be flushed"));
  Close();
  fs::remove(one_ / "identity.new");
  EXPECT_EQ(StartAndAdd("one"), "5");
}

}  // namespace paxos::service::host_journal_test
