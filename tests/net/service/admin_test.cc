#include "quorate/admin.h"

#include <unistd.h>

#include <filesystem>

#include "net/service/certificates.h"
#include "storage/files/file_system.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::admin_test {
namespace {

namespace fs = std::filesystem;

struct Other : Tally {
  Status Restore(std::string_view /*snapshot*/) override {
    return {ErrorCode::kDamaged, "not mine"};
  }
};

class ServiceAdminTest : public ServiceCluster {
 protected:
  Result<BackupInfo> BackUp(const std::string& tls = {}) {
    return Backup({.servers = ClientAddress('a'), .tls = tls, .timeout = kPatience}, file_);
  }
  // Leaves a backup with the sum 2, and no cluster.
  void BackUpAndLose(const std::string& names) {
    Found(names);
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(services_['a']->Call("add").get());
    const Result<BackupInfo> backup = BackUp();
    ASSERT_TRUE(backup) << MessageOf(backup);
    tag_ = backup->tag;
    for (const char name : names) Lose(name);
  }
  void Lose(char name) {
    services_.erase(name);
    fs::remove_all(OptionsOf(name).directory);
  }
  Founding Restored(char self, const std::string& names) {
    Founding founding = FoundingOf(self, names);
    founding.cluster += tag_;
    return founding;
  }
  Status RestoreOne(char self, const std::string& names) {
    return Restore(OptionsOf(self), Restored(self, names), file_, std::make_unique<Tally>());
  }
  void RestoreAndStart(const std::string& names) {
    for (const char name : names) ASSERT_EQ(RestoreOne(name, names), Status::Ok());
    for (const char name : names) Start(name);
  }
  Result<DirectoryInfo> ExamineA() { return Examine(OptionsOf('a'), std::make_unique<Tally>()); }
  std::map<fs::path, std::string> FilesOfA() {
    std::map<fs::path, std::string> files;
    for (const auto& entry : fs::recursive_directory_iterator(OptionsOf('a').directory))
      if (entry.is_regular_file()) files[entry] = *storage::ReadFile(entry.path());
    return files;
  }
  void Join(char name, const std::string& replaces) {
    auto joined = Service::Join(OptionsOf(name), {Server(name), ClientAddress('a'), replaces},
                                std::make_unique<Tally>());
    ASSERT_TRUE(joined) << MessageOf(joined);
    services_[name] = *std::move(joined);
  }

  const std::string file_ = folder_ / "backup";
  std::string tag_;
};

TEST_F(ServiceAdminTest, TheBackupOfALostClusterOutlastsThoseOfANewOne) {
  BackUpAndLose("a");
  Found("a");
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(services_['a']->Call("add").get());
    if (i >= 3) {
      ASSERT_TRUE(BackUp());
    }
  }
  EXPECT_NE(CheckBackup(file_)->tag, tag_);
  EXPECT_EQ(CheckBackup(file_ + tag_)->tag, tag_);
  EXPECT_EQ(storage::ListDirectory(folder_ / "")->size(), 3U);  // with the server's directory
}

TEST_F(ServiceAdminTest, ARestoredClusterGoesOnAndItsServersCanBeReplaced) {
  BackUpAndLose("abc");
  EXPECT_EQ(CheckBackup(file_)->tag, tag_);
  RestoreAndStart("abc");
  EXPECT_EQ(*services_['a']->Call("add").get(), "3");
  AwaitMembersLevel();
  Lose('c');
  Join('d', "c");
  ASSERT_TRUE(services_['a']->HandOver("d").get());
  EXPECT_EQ(*services_['d']->Call("add").get(), "4");
}

TEST_F(ServiceAdminTest, N1_AFounderThatIsRestoredASecondTimeEnds) {
  BackUpAndLose("a");
  RestoreAndStart("abc");
  AwaitMembersLevel();
  Lose('c');
  ASSERT_EQ(RestoreOne('c', "abc"), Status::Ok());
  Start('c');
  EXPECT_TRUE(Says(services_['c']->Wait().message(), "has been part of the cluster"));
}

TEST_F(ServiceAdminTest, N1_AllFoundersMustBeginWithTheSameBackup) {
  BackUpAndLose("a");
  EXPECT_TRUE(
      Says(Service::Init(OptionsOf('b'), Restored('b', "ab")).message(), "made by Restore"));
  RestoreAndStart("a");
  ASSERT_TRUE(services_['a']->Call("add").get());
  const std::string later = BackUp()->tag;
  EXPECT_TRUE(Says(RestoreOne('b', "ab").message(), "must end in " + later));
  EXPECT_FALSE(fs::exists(OptionsOf('b').directory));
}

TEST_F(ServiceAdminTest, RestoreRefusesWhatItCannotUseAndMakesNothing) {
  options_.machine_level = 2;
  BackUpAndLose("a");
  EXPECT_TRUE(
      Says(Restore(OptionsOf('a'), Restored('a', "a"), file_, std::make_unique<Other>()).message(),
           "not mine"));
  options_.machine_level = 1;
  EXPECT_TRUE(Says(RestoreOne('a', "a").message(), "machine_level 2"));
  fs::resize_file(file_, fs::file_size(file_) - 1);
  EXPECT_EQ(RestoreOne('a', "a").code(), ErrorCode::kDamaged);
  EXPECT_FALSE(fs::exists(OptionsOf('a').directory));
}

TEST_F(ServiceAdminTest, APaddedBackupIsRefusedUntilItIsCutToTheSizeThatTheErrorGives) {
  BackUpAndLose("a");
  const std::uintmax_t size = fs::file_size(file_);
  for (const std::uintmax_t padding : {1U, 512U, 1U << 30}) {
    fs::resize_file(file_, size + padding);
    EXPECT_TRUE(Says(MessageOf(CheckBackup(file_)), "first " + std::to_string(size) + " bytes"));
    EXPECT_EQ(RestoreOne('a', "a").code(), ErrorCode::kDamaged);
  }
  fs::resize_file(file_, size);
  EXPECT_EQ(RestoreOne('a', "a"), Status::Ok());
}

TEST_F(ServiceAdminTest, NeitherAFailedBackupNorARestoreOverwritesAnything) {
  BackUpAndLose("a");
  EXPECT_FALSE(
      Backup({.servers = ClientAddress('a'), .timeout = std::chrono::milliseconds{1}}, file_));
  EXPECT_EQ(RestoreOne('a', "a"), Status::Ok());
  EXPECT_EQ(RestoreOne('a', "a").code(), ErrorCode::kConflict);
}

TEST_F(ServiceAdminTest, OnlyAnAdministratorGetsABackup) {
  const auto certify = [&](Holder holder, const std::string& name) {
    std::string tls = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({.authority = folder_ / "authority",
                                .cluster = "tally",
                                .holder = holder,
                                .name = name,
                                .folder = tls}),
              Status::Ok());
    return tls;
  };
  has_tls_ = true;
  certify(Holder::kFounder, "a");
  Found("a");
  EXPECT_EQ(BackUp(certify(Holder::kUser, "ann")).error().code(), ErrorCode::kNotPermitted);
  EXPECT_EQ(MessageOf(BackUp(certify(Holder::kUser, "admin"))), "no error");
}

TEST_F(ServiceAdminTest, ACopyOfTheProcessWritesTheSnapshotIfAsked) {
  struct Telling : Tally {
    [[nodiscard]] std::string Snapshot() const override { return ::getpid() == server ? "1" : "7"; }
    const pid_t server = ::getpid();
  };
  options_.forks_for_snapshots = true;
  ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Telling>());
  ASSERT_EQ(MessageOf(BackUp()), "no error");
  services_.clear();
  Start('a');
  EXPECT_EQ(*services_['a']->Ask("sum").get(), "7");
}

TEST_F(ServiceAdminTest, ExamineReadsAStoppedServersDirectoryAndChangesNothing) {
  EXPECT_EQ(ExamineA().error().code(), ErrorCode::kNotFound);
  Found("a");
  ASSERT_TRUE(services_['a']->Call("add").get());
  EXPECT_EQ(ExamineA().error().code(), ErrorCode::kUnavailable);
  services_.clear();
  const auto before = FilesOfA();
  const Result<DirectoryInfo> info = ExamineA();
  ASSERT_TRUE(info) << MessageOf(info);
  EXPECT_GT(info->chosen, Slot{});
  EXPECT_TRUE(Says(Describe(*info), ClientAddress('a')));
  EXPECT_TRUE(FilesOfA() == before);
  fs::remove(OptionsOf('a').directory + "/db/CURRENT");
  EXPECT_TRUE(Says(MessageOf(ExamineA()), "Replace this server"));
}

TEST_F(ServiceAdminTest, ExamineDoesNotBlameTheDirectoryForAWrongProgram) {
  BackUpAndLose("a");
  ASSERT_EQ(RestoreOne('a', "a"), Status::Ok());
  EXPECT_TRUE(Says(MessageOf(Examine(OptionsOf('a'), std::make_unique<Other>())), "so keep it"));
}

TEST_F(ServiceAdminTest, AFounderAndAJoinedServerStartAtNewAddresses) {
  Found("a");
  AwaitMembersLevel();
  Join('b', "");
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(services_['a']->Call("add").get());
  services_.clear();
  options_.moved = {"a" + Server('c').substr(1), "b" + Server('d').substr(1), Server('c')};
  Start('a');
  Start('b');
  EXPECT_EQ(*ClientOf('c')->Call("add").get(), "3");
  EXPECT_EQ(*ClientOf('d')->Call("add").get(), "4");
  EXPECT_TRUE(lines_.Await("left out: \"c\""));
}

TEST_F(ServiceAdminTest, AServerThatListensAtItsOldAddressesSaysSo) {
  Found("a");
  AwaitMembersLevel();
  const NodeId self = services_['a']->status().node;
  ASSERT_TRUE(services_['a']
                  ->ChangeMembers(UpdateMember{.node = self, .client_address = ClientAddress('b')})
                  .get());
  ASSERT_TRUE(services_['a']->Call("add").get());
  services_.clear();
  Start('a');
  EXPECT_TRUE(Says(lines_.text(), ClientAddress('b') + ". To listen there"));
}

TEST_F(ServiceAdminTest, OnlyABusyDirectoryIsWorthAnotherTry) {
  Found("a");
  EXPECT_TRUE(Service::Start(OptionsOf('a'), std::make_unique<Tally>()).error().IsSafeToRetry());
  EXPECT_FALSE(Service::Init(OptionsOf('a'), FoundingOf('a', "a")).RetryCanHelp());
  EXPECT_FALSE(Service::Start(OptionsOf('b'), std::make_unique<Tally>()).error().RetryCanHelp());
}

TEST_F(ServiceAdminTest, MetricsSayWhetherItIsReady) {
  Found("ab");
  const auto await = [&](const std::string& line) {
    while (!Says(services_['a']->metrics(), "\n" + line + "\n")) std::this_thread::yield();
  };
  await("quorate_ready 1");
  EXPECT_TRUE(Says(services_['a']->metrics(), "quorate_voters 2\n"));
  services_.erase('b');
  await("quorate_ready 0");
  EXPECT_TRUE(Says(services_['a']->metrics(), "quorate_sync_seconds_count"));
  EXPECT_FALSE(Says(services_['a']->metrics(), "quorate_sync_seconds_count 0"));
}

}  // namespace
}  // namespace paxos::service::admin_test
