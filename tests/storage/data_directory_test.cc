#include "storage/data_directory.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>

#include "storage/contract/batches.h"
#include "storage/contract/event_log.h"
#include "storage/contract/owner_loop.h"
#include "storage/files/directory_lock.h"
#include "tests/storage/leveldb_disk.h"

namespace paxos::storage::data_directory_test {
namespace {

namespace fs = std::filesystem;

class DataDirectoryTest : public testing::Test {
 protected:
  Status Init() { return InitDirectory(directory_, kIdentity, kGroup, QuickFileSystem::Get()); }

  Status OpenAs(ClusterId cluster, NodeId node) {
    const auto storage = OpenStorage(directory_, cluster, node, kGroup, SmallFiles(), loop_.post(),
                                     QuickFileSystem::Get());
    return storage ? Status::Ok() : storage.error();
  }
  Status Open() { return OpenAs(kIdentity.cluster, kIdentity.node); }

  TempDirectory temp_;
  std::string directory_ = temp_ / "node";
  OwnerLoop loop_;
};

// With the real syncs.
TEST_F(DataDirectoryTest, OpensWhatWasInitialised) {
  ASSERT_TRUE(InitDirectory(directory_, kIdentity, kGroup).ok());
  const auto storage =
      OpenStorage(directory_, kIdentity.cluster, kIdentity.node, kGroup, {}, loop_.post());
  ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
  EXPECT_EQ((*storage)->identity(), kIdentity);
  EXPECT_EQ(*(*storage)->Recover(), DurableState{});
  EXPECT_EQ(*ReadIdentity(directory_), kIdentity);
}

TEST_F(DataDirectoryTest, N2_RemembersAnUncleanStopThroughCleanOnesUntilTheNodeHasRecovered) {
  ASSERT_TRUE(Init().ok());
  const auto start = [this](const std::string& directory) {
    return *OpenNode(directory, loop_.post());
  };
  const std::string killed = temp_ / "killed";
  {
    EventLog events;
    const auto running = start(directory_);
    running->Start(events);
    running->Write(AcceptSlots(1, 1), PersistSeq{1});
    ASSERT_TRUE(loop_.RunUntil([&] { return events.durable() == PersistSeq{1}; }));
    fs::copy(directory_, killed, fs::copy_options::recursive);
  }
  EXPECT_FALSE(start(directory_)->WasInterrupted());
  EXPECT_TRUE(start(killed)->WasInterrupted());
  EXPECT_TRUE(start(killed)->WasInterrupted());
  start(killed)->EndDoubt();
  EXPECT_FALSE(start(killed)->WasInterrupted());
}

TEST_F(DataDirectoryTest, N2_TheEndOfADoubtBecomesDurableEvenIfTheFirstRemovalFails) {
  struct Files final : WrappedFileSystem {
    Files() : WrappedFileSystem(&QuickFileSystem::Get()) {}
    Status Around(const Intent& intent, const std::function<Status()>& act) override {
      if (intent.call == Call::kRemove && intent.path.ends_with("/doubt") && failures-- > 0)
        return {ErrorCode::kIo, "broken"};
      if (intent.call == Call::kSyncDirectory && intent.path.ends_with("/node"))
        is_durable = !fs::exists(intent.path + "/doubt");
      return act();
    }
    std::atomic<int> failures = 0;
    std::atomic<bool> is_durable = false;
  };
  ASSERT_TRUE(Init().ok());
  for (const int failures : {0, 1}) {
    Files files;
    files.failures = failures;
    std::ofstream(directory_ + "/doubt").flush();
    (*OpenNode(directory_, loop_.post(), files))->EndDoubt();
    EXPECT_TRUE(files.is_durable) << failures;
  }
}

TEST_F(DataDirectoryTest, ACondemnedOneDoesNotOpenAgainAndSaysWhy) {
  ASSERT_TRUE(Init().ok());
  {
    const auto storage =
        OpenStorage(directory_, kIdentity.cluster, kIdentity.node, kGroup, {}, loop_.post());
    ASSERT_TRUE(storage.has_value()) << storage.error().ToString();
    (*storage)->Condemn({ErrorCode::kDamaged, "wrong up to command 7"});
  }
  const Status opened = Open();
  EXPECT_EQ(opened.code(), ErrorCode::kDamaged);
  EXPECT_NE(opened.message().find("wrong up to command 7"), std::string::npos);
}

TEST_F(DataDirectoryTest, IsForItsOwnerAlone) {
  ASSERT_TRUE(Init().ok());
  struct ::stat status = {};
  ASSERT_EQ(::stat(directory_.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777U, 0700U);
}

TEST_F(DataDirectoryTest, TakesAnEmptyDirectory) {
  fs::create_directories(directory_ + "/lost+found");
  ASSERT_TRUE(Init().ok());
  EXPECT_TRUE(Open().ok());
}

// A host would take an empty directory for a disk that is not mounted, and never fill it.
TEST_F(DataDirectoryTest, AFailedInitLeavesNoEmptyDirectoryAndCanBeRepeated) {
  for (int call = 1;; ++call) {
    fs::remove_all(directory_);
    FailingFileSystem failing(QuickFileSystem::Get());
    failing.Fail(call, Fault::kError);
    if (InitDirectory(directory_, kIdentity, kGroup, failing).ok() && !failing.has_failed()) break;
    EXPECT_FALSE(fs::exists(directory_) && fs::is_empty(directory_)) << call;
    const Status again = Init();
    EXPECT_TRUE(again.ok() || again.reason() == ErrorReason::kExists) << call;
    EXPECT_TRUE(Open().ok()) << call;
  }
}

TEST_F(DataDirectoryTest, IsNeverInitialisedTwice) {
  ASSERT_TRUE(Init().ok());
  EXPECT_EQ(Init().code(), ErrorCode::kConflict);
  EXPECT_TRUE(Open().ok());
}

TEST_F(DataDirectoryTest, N1_LeftoversOfAnInitDoNotLetARepeatReplaceALog) {
  ASSERT_TRUE(Init().ok());
  fs::copy(directory_, temp_ / "new", fs::copy_options::recursive);
  fs::remove(directory_ + "/identity");
  std::ofstream(directory_ + "/db/vote") << "yes";
  EXPECT_EQ(Init().code(), ErrorCode::kConflict);
  for (const char* leftover : {"/making.new", "/making"}) {
    fs::copy(temp_ / "new", directory_ + leftover, fs::copy_options::recursive);
    EXPECT_EQ(Init().code(), ErrorCode::kConflict) << leftover;
    EXPECT_TRUE(fs::exists(directory_ + "/db/vote"));
    EXPECT_FALSE(Open().ok());
  }
}

TEST_F(DataDirectoryTest, N1_ADraftOnWhichANodeHasRunIsKept) {
  const std::string anchor = directory_ + "/making.new/anchor";
  fs::create_directories(DirectoryOf(anchor));
  ASSERT_TRUE(
      AnchorFile::Create(QuickFileSystem::Get(), anchor, {.persisted = PersistSeq{2}}).ok());
  EXPECT_EQ(Init().code(), ErrorCode::kConflict);
  EXPECT_TRUE(fs::exists(anchor));
}

TEST_F(DataDirectoryTest, ANearlyMadeOneIsFinishedOnlyForItsNode) {
  ASSERT_TRUE(Init().ok());
  fs::create_directory(directory_ + "/making");
  fs::rename(directory_ + "/identity", directory_ + "/making/identity");
  EXPECT_EQ(InitDirectory(directory_, {kIdentity.cluster, NodeId{2}}, kGroup).code(),
            ErrorCode::kConflict);
  EXPECT_EQ(Open().code(), ErrorCode::kNotFound);
  EXPECT_EQ(Init(), Status::Ok());
  EXPECT_EQ(Open(), Status::Ok());
}

TEST_F(DataDirectoryTest, LeavesOtherPeoplesFilesAlone) {
  fs::create_directory(directory_);
  std::ofstream(directory_ + "/thesis.txt") << "mine";
  EXPECT_EQ(Init().code(), ErrorCode::kConflict);
  EXPECT_EQ(fs::file_size(directory_ + "/thesis.txt"), 4U);
}

TEST_F(DataDirectoryTest, RefusesAnIdentityOfNobody) {
  const Identity nobody{ClusterId{7}, NodeId{0}, "a"};
  EXPECT_EQ(InitDirectory(directory_, nobody, kGroup).code(), ErrorCode::kInvalidArgument);
  const Identity two_lines{ClusterId{7}, NodeId{1}, "a\nnode 2"};
  EXPECT_EQ(InitDirectory(directory_, two_lines, kGroup).code(), ErrorCode::kInvalidArgument);
  EXPECT_FALSE(fs::exists(directory_));
}

TEST_F(DataDirectoryTest, IsNotMadeByOpening) {
  const Status error = Open();
  EXPECT_EQ(error.code(), ErrorCode::kNotFound);
  EXPECT_NE(error.message().find(directory_), std::string::npos);
  EXPECT_NE(error.message().find("when the node is initialised"), std::string::npos);
  EXPECT_FALSE(fs::exists(directory_));
}

TEST_F(DataDirectoryTest, AnEmptyOneWasNeverInitialised) {
  fs::create_directory(directory_);
  EXPECT_EQ(Open().code(), ErrorCode::kNotFound);
  EXPECT_TRUE(fs::is_empty(directory_));
}

TEST_F(DataDirectoryTest, OneWithoutAnIdentityIsDamaged) {
  ASSERT_TRUE(Init().ok());
  fs::remove(directory_ + "/identity");
  EXPECT_EQ(Open().code(), ErrorCode::kDamaged);
}

TEST_F(DataDirectoryTest, NamesBothOwnersWhenItIsForeign) {
  ASSERT_TRUE(Init().ok());
  const Status other_node = OpenAs(kIdentity.cluster, NodeId{2});
  EXPECT_EQ(other_node.code(), ErrorCode::kForeign);
  EXPECT_NE(other_node.message().find(
                "it belongs to node 1 (a) of cluster 7, not to node 2 of cluster 7"),
            std::string::npos)
      << other_node.ToString();
  EXPECT_EQ(OpenAs(ClusterId{8}, kIdentity.node).code(), ErrorCode::kForeign);
}

TEST_F(DataDirectoryTest, IsOpenOnceAtATime) {
  ASSERT_TRUE(Init().ok());
  {
    const auto first = OpenNode(directory_, loop_.post());
    ASSERT_TRUE(first.has_value());
    const Status second = Open();
    EXPECT_EQ(second.code(), ErrorCode::kUnavailable);
    EXPECT_NE(second.message().find(directory_ + " is in use"), std::string::npos);
  }
  EXPECT_TRUE(Open().ok());
}

TEST_F(DataDirectoryTest, IsClosedToOtherProcesses) {
  ASSERT_TRUE(Init().ok());
  const auto first = OpenNode(directory_, loop_.post());
  ASSERT_TRUE(first.has_value());
  const ::pid_t child = ::fork();
  if (child == 0) {
    const auto lock = DirectoryLock::Take(directory_);
    ::_exit(!lock && lock.error().code() == ErrorCode::kUnavailable ? 0 : 1);
  }
  int outcome = -1;
  ASSERT_EQ(::waitpid(child, &outcome, 0), child);
  EXPECT_EQ(outcome, 0);
}

TEST_F(DataDirectoryTest, IsNotOpenedOnAFullDisk) {
  ASSERT_TRUE(Init().ok());
  StorageOptions options = SmallFiles();
  options.free_bytes_min = ~std::uint64_t{0};
  const auto storage = OpenNode(directory_, loop_.post(), QuickFileSystem::Get(), options);
  ASSERT_FALSE(storage.has_value());
  EXPECT_EQ(storage.error().code(), ErrorCode::kIo);
  EXPECT_NE(storage.error().message().find("MiB are free"), std::string::npos);
}

// A user whom permissions bind, also where the tests run as root.
class OrdinaryUser {
 public:
  OrdinaryUser() { EXPECT_EQ(before_ == 0 ? ::seteuid(65534) : 0, 0); }
  ~OrdinaryUser() { EXPECT_EQ(::seteuid(before_), 0); }
  OrdinaryUser(const OrdinaryUser&) = delete;
  OrdinaryUser& operator=(const OrdinaryUser&) = delete;

 private:
  const ::uid_t before_ = ::geteuid();
};

TEST_F(DataDirectoryTest, TakesAVolumeOfAnotherUserUnlessEverybodyMayWrite) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root makes a folder of another user";
  fs::create_directory(directory_);
  fs::permissions(temp_ / "", fs::perms{0755});
  fs::permissions(directory_, fs::perms{0777});
  {
    const OrdinaryUser user;
    EXPECT_NE(Init().message().find("a new folder inside it"), std::string::npos);
  }
  fs::permissions(directory_, fs::perms{02775});
  const OrdinaryUser user;
  ASSERT_EQ(Init(), Status::Ok());
  EXPECT_EQ(Open(), Status::Ok());
}

// As after a start by root, which leaves files that only root can read.
TEST(OpenStorageTest, AFileOfAnotherUserIsNoFailedDisk) {
  const OrdinaryUser user;
  const TempDirectory temp;
  const std::string directory = temp / "node";
  OwnerLoop loop;
  ASSERT_TRUE(InitDirectory(directory, kIdentity, kGroup, QuickFileSystem::Get()).ok());
  for (const char* name : {"identity", "anchor", "db", "db/CURRENT", "db/MANIFEST-000002"}) {
    const fs::path path = directory + "/" + name;
    const fs::perms before = fs::status(path).permissions();
    fs::permissions(path, fs::perms::none);
    const auto storage = OpenNode(directory, loop.post());
    fs::permissions(path, before);
    ASSERT_FALSE(storage.has_value()) << name;
    EXPECT_EQ(storage.error().code(), ErrorCode::kNotPermitted) << storage.error().ToString();
    EXPECT_NE(storage.error().message().find(name), std::string::npos);
  }
  EXPECT_TRUE(OpenNode(directory, loop.post()).has_value());
}

TEST(InitDirectoryTest, ANewDirectorysNameIsDurable) {
  class Recorder final : public WrappedFileSystem {
   public:
    Recorder() : WrappedFileSystem(&QuickFileSystem::Get()) {}
    std::vector<std::string> synced{};

   private:
    Status Around(const Intent& intent, const std::function<Status()>& act) override {
      if (intent.call == Call::kSyncDirectory) synced.push_back(intent.path);
      return act();
    }
  };
  TempDirectory temp;
  Recorder files;
  ASSERT_TRUE(InitDirectory(temp / "node", kIdentity, kGroup, files).ok());
  EXPECT_EQ(std::count(files.synced.begin(), files.synced.end(), DirectoryOf(temp / "node")), 1);
}

}  // namespace
}  // namespace paxos::storage::data_directory_test
