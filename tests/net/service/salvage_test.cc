#include "quorate/admin.h"
#include "quorate/host.h"
#include "service/tools/scratch_copy.h"
#include "storage/data_directory.h"
#include "tests/net/service/cluster.h"
#include "tests/net/service/notebooks.h"
#include "tests/storage/spoiling.h"

namespace paxos::service::salvage_test {

namespace fs = std::filesystem;
using storage::spoiling::BytesOf;

class SalvageTest : public ServiceCluster, public testing::WithParamInterface<const char*> {
 protected:
  // Each note takes its own blocks of the log's tables.
  static std::string Note(char letter) { return std::string(9000, letter); }
  static bool IsOnDisk() { return std::string_view(GetParam()) == "disk"; }
  static std::unique_ptr<ServiceMachine> Machine() { return MakeNotebook(GetParam()); }

  void Restart() {
    services_.clear();
    services_['a'] = *Service::Start(OptionsOf('a'), Machine());
  }
  void Write(std::string_view letters) {
    for (const char letter : letters) ASSERT_TRUE(services_['a']->Call(Note(letter)).get());
  }
  // A snapshot has A to C. All entries but that of H are in tables.
  void SetUp() override {
    options_.tuning.stop_time_max = {};  // or each stop would save a snapshot
    ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
    Restart();
    Write("ABC");
    ASSERT_TRUE(Backup({.servers = ClientAddress('a'), .timeout = kPatience}, folder_ / "old"));
    Write("DEFG");
    Restart();
    Write("H");
    services_.clear();
  }

  std::map<fs::path, std::string> Files() const {
    std::map<fs::path, std::string> files;
    for (const auto& each : fs::recursive_directory_iterator(directory_))
      if (each.is_regular_file()) files[each.path()] = BytesOf(each.path());
    return files;
  }
  void Spoil(const char* folder, char letter) {
    bool is_found = false;
    for (const auto& each : fs::directory_iterator(directory_ / folder)) {
      const std::size_t at = BytesOf(each.path()).find(std::string(500, letter));
      if (at == std::string::npos) continue;
      storage::spoiling::FlipBit(each.path(), at + 100);
      is_found = true;
    }
    ASSERT_TRUE(is_found) << folder;
  }

  // The notes of a cluster that is restored from the directory, or why there is no backup.
  std::string Rescue(const SalvageOptions& how = {}) {
    const auto before = Files();
    std::vector<std::string> sources = others_;
    sources.insert(sources.begin(), directory_);
    const Result<SalvageInfo> saved = others_.empty()
                                          ? Salvage({.directory = directory_}, file_, Machine, how)
                                          : Salvage({}, sources, file_, Machine, how);
    EXPECT_TRUE(Files() == before);
    EXPECT_EQ(fs::exists(file_), saved.has_value());
    if (!saved) return saved.error().message();
    said_ = Describe(*saved);
    Founding founding = FoundingOf('b', "b");
    founding.cluster += saved->backup.tag;
    EXPECT_EQ(Restore(OptionsOf('b'), founding, file_, Machine()), Status::Ok());
    return *(*Service::Start(OptionsOf('b'), Machine()))->Ask("").get();
  }
  std::string RescueWithLoss() {
    EXPECT_TRUE(Says(Rescue(), "accepts_loss takes the state after command"));
    return Rescue({.accepts_loss = true});
  }

  // Returns a copy of the directory as it was. The directory itself gets I.
  std::string LeaveCopyBehind() {
    fs::copy(directory_, folder_ / "behind", fs::copy_options::recursive);
    Restart();
    Write("I");
    services_.clear();
    return folder_ / "behind";
  }

  fs::path directory_ = folder_ / "a";
  std::vector<std::string> others_;  // further sources
  const std::string file_ = folder_ / "saved";
  std::string said_;
};

INSTANTIATE_TEST_SUITE_P(Machines, SalvageTest, testing::Values("memory", "disk"),
                         [](const auto& each) { return std::string(each.param); });

TEST_P(SalvageTest, AWholeDirectoryGivesEveryCallWithoutAWarning) {
  EXPECT_EQ(Rescue(), "ABCDEFGH");
  EXPECT_FALSE(Says(said_, "warning")) << said_;
  EXPECT_EQ(Salvage(OptionsOf('a'), file_, Machine).error().code(), ErrorCode::kConflict);
}

TEST_P(SalvageTest, AFailureOfTheScratchFolderIsNoDamageOfTheDirectory) {
  detail::ScratchCopy copy;
  ASSERT_EQ(copy.Make(directory_), Status::Ok());
  const auto code_of = [&](const char* call) {
    return copy.OfOriginal(storage::SystemFailure(call, copy.path() + "/db/7.ldb", EIO)).code();
  };
  EXPECT_EQ(code_of("write"), detail::ScratchCopy::kOwnFailure);
  EXPECT_EQ(code_of("read"), ErrorCode::kIo);

  fs::create_directories(directory_ / "own/inner");
  fs::copy(directory_ / "identity", directory_ / "own/inner/file");
  fs::resize_file(directory_ / "own/inner/file", 2U << 20U);
  const std::string target = copy.path() + "/own/inner/file";
  EXPECT_EQ(copy.CopyFolder("own"), Status::Ok());
  EXPECT_TRUE(BytesOf(target) == BytesOf(directory_ / "own/inner/file"));
  fs::remove(target);
  fs::create_directory(target);
  EXPECT_EQ(copy.CopyFolder("own").code(), detail::ScratchCopy::kOwnFailure);
}

TEST_P(SalvageTest, AnEntryThatTheSnapshotCoversIsNotNeeded) {
  Spoil("db", 'B');
  fs::remove_all(directory_ / "machine");
  EXPECT_EQ(Rescue(), "ABCDEFGH");
}

TEST_P(SalvageTest, TheLogReplacesADamagedSnapshotAndDatabase) {
  Spoil("snapshots", 'B');
  if (IsOnDisk()) Spoil("machine", 'B');
  EXPECT_EQ(Rescue(), "ABCDEFGH");
}

TEST_P(SalvageTest, AGapEndsTheStateAndIsNamed) {
  Spoil("db", 'E');
  fs::remove_all(directory_ / "machine");
  EXPECT_EQ(RescueWithLoss(), "ABCD");
  EXPECT_TRUE(Says(said_, "the log has a gap"));
}

TEST_P(SalvageTest, WithoutALogTheSnapshotIsLeft) {
  fs::remove_all(directory_ / "db");
  fs::remove_all(directory_ / "machine");
  EXPECT_EQ(RescueWithLoss(), "ABC");
  EXPECT_TRUE(Says(said_, "the log cannot be replayed"));
}

TEST_P(SalvageTest, WithoutALogAndASnapshotOnlyADatabaseHelps) {
  fs::remove_all(directory_ / "db");
  Spoil("snapshots", 'B');
  EXPECT_TRUE(Says(Rescue({.accepts_loss = true}), IsOnDisk() ? "ABC" : "no state can be made"));
}

TEST_P(SalvageTest, ALogThatIsShorterThanItsAnchorIsALoss) {
  const std::string behind = LeaveCopyBehind();
  fs::rename(directory_ / "anchor", behind + "/anchor");
  directory_ = behind;
  EXPECT_EQ(RescueWithLoss(), "ABCDEFGH");
  EXPECT_TRUE(Says(said_, "has lost its last writes"));
}

TEST_P(SalvageTest, DamagedSmallFilesCostNoCall) {
  for (const char* name : {"identity", "service"})
    storage::spoiling::FlipBit(directory_ / name, 40);
  EXPECT_EQ(Rescue(), "ABCDEFGH");
}

TEST_P(SalvageTest, ItWarnsOfDoubtAForkADifferingStateAndALostAnchor) {
  for (const char* name : {"doubt", "differs", "anchor"}) std::ofstream(directory_ / name) << "";
  std::ofstream(directory_ / "forked") << "7\n";
  EXPECT_EQ(Rescue(), "ABCDEFGH");
  for (const char* words :
       {"in doubt", "has forked", "may be wrong", "whether the end of the log is lost"})
    EXPECT_TRUE(Says(said_, words));
}

TEST_P(SalvageTest, ACondemnedStateIsGivenOnlyOnRequest) {
  std::ofstream(directory_ / "condemned") << "wrong up to command 7\n";
  EXPECT_EQ(RescueWithLoss(), "ABCDEFGH");
  EXPECT_TRUE(Says(said_, "wrong up to command 7"));
}

TEST_P(SalvageTest, AGroupIsSalvagedOnceItHasStoppedWhileItsHostRuns) {
  const auto host = *Host::Open({.directory = folder_ / "host",
                                 .self = Server('c'),
                                 .log = {},
                                 .clients_max = 16,
                                 .free_bytes_min = 0});
  ASSERT_EQ(host->Init("one", {Server('c')}), Status::Ok());
  directory_ = host->DirectoryOf("one");
  EXPECT_TRUE(Says(Rescue(), "is empty"));
  auto group = *host->Start("one", Machine(), options_);
  ASSERT_TRUE(group->Call("X").get());
  EXPECT_EQ(Salvage({.directory = directory_}, file_, Machine).error().code(),
            ErrorCode::kUnavailable);
  group.reset();
  EXPECT_EQ(Rescue(), "X");
}

TEST_P(SalvageTest, OfSeveralSourcesTheNewestIsTaken) {
  others_ = {LeaveCopyBehind(), folder_ / "old"};
  EXPECT_EQ(Rescue(), "ABCDEFGHI");
  EXPECT_TRUE(Says(said_, "It is from " + directory_.string()));
  for (const std::string& other : others_)
    EXPECT_TRUE(Says(said_, other + " is passed over: it ends at command"));
  EXPECT_FALSE(Says(said_, "warning")) << said_;
}

TEST_P(SalvageTest, ABackupThatIsNewerThanEachDirectoryIsTaken) {
  const std::string behind = LeaveCopyBehind();
  Restart();
  others_ = {folder_ / "new"};
  ASSERT_TRUE(Backup({.servers = ClientAddress('a'), .timeout = kPatience}, others_[0]));
  directory_ = behind;
  EXPECT_EQ(Rescue(), "ABCDEFGHI");
  EXPECT_TRUE(BytesOf(file_) == BytesOf(others_[0]));
}

TEST_P(SalvageTest, ADifferingStateIsPassedOverAlsoAsASalvagedFile) {
  const std::string behind = LeaveCopyBehind();
  std::ofstream(directory_ / "differs") << "";
  others_ = {folder_ / "from-afar"};
  ASSERT_TRUE(Salvage({.directory = directory_}, others_[0], Machine));
  directory_ = behind;
  EXPECT_TRUE(Says(Rescue(), "may have had later calls, but its state has differed"));
  EXPECT_EQ(Rescue({.accepts_loss = true}), "ABCDEFGH");
}

TEST_P(SalvageTest, AGapIsNoLossIfAnotherDirectoryHasIt) {
  others_ = {LeaveCopyBehind()};
  directory_ = std::exchange(others_[0], directory_);
  Spoil("db", 'E');
  for (const char* part : {"machine", "snapshots"}) fs::remove_all(directory_ / part);
  EXPECT_EQ(Rescue(), "ABCDEFGHI");
}

TEST_P(SalvageTest, ADirectoryThatCannotBeReadIsGivenUpOnlyOnRequest) {
  others_ = {folder_ / "old"};
  for (const char* part : {"db", "machine", "snapshots"}) fs::remove_all(directory_ / part);
  EXPECT_TRUE(Says(Rescue(), "may have had later calls, but it cannot be read"));
  EXPECT_EQ(Rescue({.accepts_loss = true}), "ABC");
}

TEST_P(SalvageTest, ADamagedBackupThatIsOlderHoldsNothingUp) {
  others_ = {folder_ / "old"};
  storage::spoiling::FlipBit(others_[0], 5000);
  EXPECT_EQ(Rescue(), "ABCDEFGH");
}

TEST_P(SalvageTest, N3_ASourceOfAnotherClusterOrAMisspelledOneIsRefused) {
  ASSERT_EQ(Service::Init(OptionsOf('c'), FoundingOf('c', "c")), Status::Ok());
  ASSERT_TRUE((*Service::Start(OptionsOf('c'), Machine()))->Call("X").get());
  others_ = {folder_ / "c"};
  EXPECT_TRUE(Says(Rescue({.accepts_loss = true}), "are of different clusters"));
  directory_ = std::exchange(others_[0], folder_ / "old");
  EXPECT_TRUE(Says(Rescue({.accepts_loss = true}), "are of different clusters"));
  others_ = {folder_ / "odl"};
  EXPECT_TRUE(Says(Rescue({.accepts_loss = true}), "there is no directory or file"));
}

TEST_P(SalvageTest, ARestoredClusterIsNewerThanTheOneThatItHasReplaced) {
  const std::string old = folder_ / "old";
  Founding founding = FoundingOf('c', "c");
  founding.cluster += CheckBackup(old)->tag;
  ASSERT_EQ(Restore(OptionsOf('c'), founding, old, Machine()), Status::Ok());
  ASSERT_TRUE((*Service::Start(OptionsOf('c'), Machine()))->Call("X").get());
  others_ = {folder_ / "c", old};
  EXPECT_EQ(Rescue(), "ABCX");
  EXPECT_TRUE(Says(said_, "a restore has replaced its cluster"));
}

TEST_P(SalvageTest, ADirectoryOfAnotherKindIsRefused) {
  directory_ = folder_ / "bare";
  ASSERT_EQ(storage::InitDirectory(directory_, {ClusterId{1}, NodeId{1}}, GroupId{}), Status::Ok());
  EXPECT_TRUE(Says(Rescue(), "is no Service's directory"));
}

}  // namespace paxos::service::salvage_test
