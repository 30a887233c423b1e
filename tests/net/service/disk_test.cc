#include <atomic>

#include "paxos/session/disk_machine.h"
#include "quorate/admin.h"
#include "storage/sqlite_state.h"
#include "tests/net/service/cluster.h"
#include "tests/storage/spoiling.h"

namespace paxos::service::service_disk_test {

enum class Flaw : std::uint8_t { kNone, kCommitsItself, kCannotCommit, kCannotApply };

class Rows : public DiskMachine<storage::SqliteState> {
 public:
  explicit Rows(const std::atomic<Flaw>& flaw)
      : DiskMachine("CREATE TABLE rows(text)"), flaw_(flaw) {}

  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    if (flaw_ == Flaw::kCannotApply) Run("PRAGMA max_page_count = 1");
    Run("INSERT INTO rows VALUES (? || zeroblob(5000))", call);
    if (flaw_ == Flaw::kCommitsItself) static_cast<void>(SqliteState::Commit());
    return {Answer("")};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override {
    return std::to_string(SelectOne<int>("SELECT count(*) FROM rows").value_or(-1));
  }
  Status Commit() override {
    if (flaw_ == Flaw::kCannotCommit) return {ErrorCode::kIo, "No space left on device"};
    return SqliteState::Commit();
  }

 private:
  const std::atomic<Flaw>& flaw_;
};

class ServiceOnDiskTest : public ServiceCluster {
 protected:
  ServiceOnDiskTest() {
    ReplicaOptions& replica = options_.tuning.replica;
    replica.checkpoint_commands = 7;
    replica.snapshot_log_bytes = 2000;
    replica.covered_log_bytes = replica.tail_bytes_max = 100;
  }
  void TearDown() override { services_.clear(); }

  std::unique_ptr<ServiceMachine> Machine() { return std::make_unique<Rows>(flaw_); }
  void FoundOnDisk(const std::string& names) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    for (const char name : names) Restart(name);
  }
  void Restart(char name) {
    services_.erase(name);
    services_[name] = *Service::Start(OptionsOf(name), Machine());
  }
  std::string WhyItDoesNotStart(char name) {
    services_.erase(name);
    return MessageOf(Service::Start(OptionsOf(name), Machine()));
  }
  void Add(int rows) {
    for (int i = 0; i < rows; ++i) ASSERT_TRUE(services_['a']->Call("row").get());
  }
  // It returns with a stopped.
  void AddUntilTheLogIsCut(Slot behind = {}) {
    for (Slot snapshot; snapshot <= behind;
         snapshot = Examine(OptionsOf('a'), Machine())->snapshot) {
      Restart('a');
      Add(200);
      services_.erase('a');
    }
  }
  std::string RowsOf(char name) { return ClientOf(name)->AskLocal("", Duration{}).get()->answer; }
  static void Replace(const std::string& path, const std::string& by) {
    std::filesystem::remove_all(path);
    std::filesystem::copy(by, path, std::filesystem::copy_options::recursive);
  }

  std::atomic<Flaw> flaw_ = Flaw::kNone;
  const std::string database_ = folder_ / "a/machine";
};

TEST_F(ServiceOnDiskTest, K1_EachCallCountsOnceOverRestarts) {
  FoundOnDisk("a");
  for (int round = 0; round < 3; ++round) {
    Add(100);
    Restart('a');
  }
  EXPECT_EQ(RowsOf('a'), "300");
  EXPECT_TRUE(lines_.Await("went on with the checkpoint of slot"));
}

TEST_F(ServiceOnDiskTest, AServerThatJoinsGetsTheDatabaseAsASnapshot) {
  FoundOnDisk("a");
  AddUntilTheLogIsCut();
  Restart('a');
  const std::string rows = RowsOf('a');
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')}, Machine());
  EXPECT_TRUE(lines_.Await("went on with the snapshot of slot"));
  EXPECT_EQ(RowsOf('b'), rows);
  Restart('b');
  EXPECT_EQ(RowsOf('b'), rows);
}

TEST_F(ServiceOnDiskTest, ABackupHasEveryCallAndFoundsANewCluster) {
  FoundOnDisk("a");
  Add(1000);
  const std::string file = folder_ / "backup";
  const auto backup = Backup({.servers = ClientAddress('a'), .log = lines_.log()}, file);
  ASSERT_TRUE(backup) << MessageOf(backup);
  services_.clear();
  Founding founding = FoundingOf('b', "b");
  founding.cluster += backup->tag;
  ASSERT_EQ(Restore(OptionsOf('b'), founding, file, Machine()), Status::Ok());
  Restart('b');
  EXPECT_EQ(*services_['b']->Call("row").get(), "1001");
}

TEST_F(ServiceOnDiskTest, K1_AMachineThatComesBackAheadOfItsCheckpointIsRefused) {
  options_.tuning.replica.checkpoint_commands = 1000;
  options_.tuning.stop_time_max = {};
  flaw_ = Flaw::kCommitsItself;
  FoundOnDisk("a");
  Add(3);
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "came back ahead of its checkpoint"));
}

TEST_F(ServiceOnDiskTest, AnOldDatabaseIsRefusedOnlyOnceTheLogDoesNotContinueIt) {
  FoundOnDisk("a");
  services_.clear();
  Replace(folder_ / "old", database_);
  Restart('a');
  Add(10);
  services_.clear();
  Replace(database_, folder_ / "old");
  Restart('a');
  EXPECT_EQ(RowsOf('a'), "10");
  EXPECT_TRUE(lines_.Await("has no checkpoint: the log will fill it"));

  AddUntilTheLogIsCut(Slot{100});
  Replace(database_, folder_ / "old");
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "an old copy of it was put back. No other server"));
  EXPECT_TRUE(Says(MessageOf(Examine(OptionsOf('a'), Machine())), "the log is whole"));
}

TEST_F(ServiceOnDiskTest, K2_ADatabaseThatIsAheadOfItsLogIsRefused) {
  FoundOnDisk("a");
  services_.clear();
  Replace(folder_ / "old", folder_ / "a");
  Restart('a');
  Add(30);
  services_.clear();
  Replace(folder_ / "old/machine", database_);
  Replace(folder_ / "a", folder_ / "old");
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "an old copy of the log was put back"));
  ASSERT_EQ(storage::detail::MakeEmptyFile(database_ + "/state-2.db"), Status::Ok());  // set aside
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "an old copy of the log was put back"));
}

TEST_F(ServiceOnDiskTest, TheDatabaseOfAnotherClusterIsRefused) {
  FoundOnDisk("a");
  Add(30);
  services_.clear();
  ASSERT_EQ(Service::Init(OptionsOf('b'), {"other", "b", {Server('b')}}), Status::Ok());
  Replace(folder_ / "b/machine", database_);
  EXPECT_TRUE(Says(WhyItDoesNotStart('b'), "belongs to another cluster"));
}

TEST_F(ServiceOnDiskTest, TheDatabaseOfAClusterWithTheSameNameAndFoundersIsRefused) {
  FoundOnDisk("a");
  Add(10);
  services_.clear();
  std::filesystem::rename(folder_ / "a", folder_ / "twin");
  FoundOnDisk("a");
  Add(20);
  services_.clear();
  Replace(database_, folder_ / "twin/machine");
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "belongs to another cluster"));
}

TEST_F(ServiceOnDiskTest, AMachineInMemoryIsToldWhoseDirectoryItIs) {
  FoundOnDisk("a");
  AddUntilTheLogIsCut();
  EXPECT_TRUE(Says(MessageOf(Service::Start(OptionsOf('a'), std::make_unique<Tally>())),
                   "as that of a state machine on disk is"));
}

TEST_F(ServiceOnDiskTest, ACheckpointThatFailsEndsTheServerAndLosesNothing) {
  FoundOnDisk("a");
  Add(1);
  flaw_ = Flaw::kCannotCommit;
  std::atomic<int> acknowledged = 1;
  for (int i = 0; i < 20; ++i)
    services_['a']->Call("row",
                         [&](const Result<std::string>& reply) { acknowledged += reply ? 1 : 0; });
  EXPECT_TRUE(Says(services_['a']->Wait().message(),
                   "a checkpoint of the state machine has failed: No space left on device"));
  flaw_ = Flaw::kNone;
  Restart('a');
  const int rows = std::stoi(RowsOf('a'));
  EXPECT_TRUE(acknowledged <= rows && rows <= 21) << rows;
}

TEST_F(ServiceOnDiskTest, K3_AnErrorInApplyEndsTheServerBeforeAnyReply) {
  FoundOnDisk("a");
  Add(1);
  flaw_ = Flaw::kCannotApply;
  const Future<std::string> reply = services_['a']->Call("row");
  EXPECT_TRUE(Says(services_['a']->Wait().message(), "database or disk is full"));
  services_.clear();
  EXPECT_FALSE(reply.get());
  flaw_ = Flaw::kNone;
  Restart('a');
  EXPECT_EQ(RowsOf('a'), "2");
}

TEST_F(ServiceOnDiskTest, K4_ADamagedDatabaseEndsItsServerAndIsReplacedByAPeerAtTheNextStart) {
  FoundOnDisk("a");
  AddUntilTheLogIsCut(Slot{100});
  Restart('a');
  const std::string rows = RowsOf('a');
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')}, Machine());
  services_.erase('a');
  storage::spoiling::FlipBit(database_ + "/state-1.db", 40'000);
  std::filesystem::remove_all(folder_ / "a/snapshots");
  options_.storage.check_interval = std::chrono::milliseconds{1};
  {
    const auto started = Service::Start(OptionsOf('a'), Machine());
    EXPECT_TRUE(
        Says(started ? (*started)->Wait().message() : MessageOf(started), "wrong checksum"));
  }
  Restart('a');
  EXPECT_TRUE(lines_.Await("the peers have sent what was lost"));
  EXPECT_EQ(RowsOf('a'), rows);
}

TEST_F(ServiceOnDiskTest, K1_ALoneServerTakesBackAWholeDatabaseThatWasSetAside) {
  FoundOnDisk("a");
  AddUntilTheLogIsCut(Slot{100});
  Restart('a');
  const std::string rows = RowsOf('a');
  services_.clear();
  storage::spoiling::FlipBit(database_ + "/state-1.db", 1000);
  EXPECT_TRUE(Says(WhyItDoesNotStart('a'), "No other server"));
  storage::spoiling::FlipBit(database_ + "/state-1.db", 1000);
  EXPECT_TRUE(Examine(OptionsOf('a'), Machine()));
  Restart('a');
  EXPECT_TRUE(lines_.Await("is used again"));
  EXPECT_EQ(RowsOf('a'), rows);
}

TEST_F(ServiceOnDiskTest, K4_AnIdleServerReplacesAWalAtWhichARecoveryWouldEndEarly) {
  constexpr std::size_t kSaltOfFirstFrame = 42;
  options_.storage.check_interval = std::chrono::milliseconds{1};
  options_.tuning.replica.checkpoint_commands = 30;
  FoundOnDisk("a");
  Add(35);
  storage::spoiling::FlipBit(database_ + "/state-1.db-wal", kSaltOfFirstFrame);
  EXPECT_TRUE(lines_.Await("the damaged part of the database is replaced"));
  EXPECT_EQ(RowsOf('a'), "35");
  Restart('a');
  EXPECT_EQ(RowsOf('a'), "35");
}

TEST_F(ServiceOnDiskTest, K4_ExamineFindsABadPageAndALoneServerReplaysItsWholeLog) {
  options_.tuning.replica.snapshot_log_bytes = 1 << 20;
  FoundOnDisk("a");
  Add(30);
  services_.clear();
  storage::spoiling::FlipBit(database_ + "/state-1.db", 40'000);
  EXPECT_TRUE(Says(MessageOf(Examine(OptionsOf('a'), Machine())), "wrong checksum"));
  Restart('a');
  EXPECT_TRUE(lines_.Await("the database is damaged"));
  EXPECT_EQ(RowsOf('a'), "30");
}

}  // namespace paxos::service::service_disk_test
