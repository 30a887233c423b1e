// Clusters whose log is cut, as their users meet them.
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

#include "paxos/levels.h"
#include "tests/lockservice/process_cluster.h"
#include "tests/rig/disk_faults.h"

namespace process {
namespace {

// 64 KiB of log and more are worth a snapshot here.
class SnapshotTest : public ClusterTest {
 protected:
  std::unique_ptr<Process> StartServer(std::size_t node,
                                       std::vector<std::string> arguments) override {
    arguments.insert(arguments.end(), {"--log-max", "512KiB"});
    return ClusterTest::StartServer(node, std::move(arguments));
  }

  void SetUp() override {
    ClusterTest::SetUp();
    ASSERT_TRUE(Acquire("work", "1h").has_value());
  }

  // About 8 KiB of log each. The tries are refused, since the events of grants would grow the
  // state.
  void Work(int runs) {
    const std::string note(4000, 'x');
    for (int i = 0; i < runs; ++i)
      ASSERT_EQ(Ctl({"run", "-n", "--note", note, "work", "--", "true"}).exit_code, 1);
  }
  std::uint64_t SnapshotOf(std::size_t node) {
    return CtlJson({"status"}).at(node).at("snapshot").to_number<std::uint64_t>();
  }
  void Restart(std::size_t i) {
    KillNode(i);
    StartNode(i);
    ASSERT_TRUE(AwaitReady(i));
  }
};

// F1
TEST_F(SnapshotTest, AServerThatWasAwayGetsTheStateInPlaceOfTheLog) {
  const auto held = Acquire("held", "10m");
  ASSERT_TRUE(held.has_value());
  ASSERT_TRUE(Eventually([&] {  // nothing is cut until all are known to understand snapshots
    const std::string levels(CtlJson({"member", "ls"}).at("levels").as_string());
    return std::stoul(levels) >= paxos::kSnapshotLevel;
  }));
  KillNode(2);
  Work(40);
  for (const std::size_t i : {0, 1}) {
    EXPECT_TRUE(Eventually([&] { return SnapshotOf(i) > 0; }));
    Restart(i);  // and remembers no entries that it could send
    EXPECT_TRUE(node(i).AwaitErr("went on with the snapshot of slot")) << node(i).Err();
  }
  StartNode(2);
  ASSERT_TRUE(AwaitReady(2));
  EXPECT_TRUE(node(2).AwaitErr("went on with the snapshot of slot")) << node(2).Err();
  KillNode(0);  // the third one is needed for a quorum, and may lead
  EXPECT_EQ(HolderToken("held"), held->token);
  EXPECT_EQ(Ctl({"run", "-w", "0", "held", "--", "true"}).exit_code, 1);
  EXPECT_EQ(Ctl({"run", "free", "--", "true"}).exit_code, 0);
}

TEST_F(SnapshotTest, ADirectoryStaysSmall) {
  Work(150);
  EXPECT_TRUE(Eventually([&] {
    return CtlJson({"status"}).at(0).at("log_bytes").to_number<std::uint64_t>() < (256U << 10);
  }));
  EXPECT_NE(Ctl({"status"}).out.find(" %)"), std::string::npos);  // the log's share
  KillNode(0);                                                    // or files come and go meanwhile
  std::uint64_t bytes = 0;
  for (const auto& file : std::filesystem::recursive_directory_iterator(node_dir(0)))
    if (file.is_regular_file() && file.path().parent_path().filename() == "snapshots")
      bytes += file.file_size();
  EXPECT_GT(bytes, 0U);
  EXPECT_LT(bytes, 100U * 1024);
}

class SnapshotKillTest : public SnapshotTest {
 protected:
  static constexpr std::size_t kVictim = 2;
  // Around two writes, two syncs, the renaming, and the removal of the old snapshot.
  static constexpr int kStepsMin = 12;

  void SetUp() override {
    SnapshotTest::SetUp();
    ASSERT_TRUE(Eventually([&] {
      Work(1);
      return OnlySnapshot(kVictim) > 0;
    }));
  }

  std::unique_ptr<Process> StartServer(std::size_t node,
                                       std::vector<std::string> arguments) override {
    if (kill_step_ == 0) return SnapshotTest::StartServer(node, std::move(arguments));
    arguments.insert(arguments.end(), {"--log-max", "512KiB"});
    return Start(LOCKD_PATH, std::move(arguments),
                 {{"LD_PRELOAD", "libdisk_faults.so"},  // a path here could have no space
                  {"LD_LIBRARY_PATH", std::filesystem::path(LOCKD_PATH).parent_path()},
                  {"ASAN_OPTIONS", "verify_asan_link_order=0"},
                  {rig::kKillStepVariable, std::to_string(std::exchange(kill_step_, 0))}});
  }

  // Its mark; 0 if the node has none, or anything else beside it.
  std::uint64_t OnlySnapshot(std::size_t node) {
    std::error_code none;
    const std::vector<std::filesystem::path> files(
        std::filesystem::directory_iterator(node_dir(node) + "/snapshots", none), {});
    return files.size() == 1 ? std::strtoull(files[0].filename().c_str(), nullptr, 10) : 0;
  }

  // Lets the victim replace its snapshot again and again, and kills it one step later each time,
  // until it gets through.
  void KillAtEachStep(const std::function<void()>& while_away,
                      const std::function<void()>& while_running) {
    for (int step = 1;; ++step) {
      SCOPED_TRACE(step);
      const std::string name = "held/" + std::to_string(step);
      tokens_[name] = Acquire(name, "1h").value().token;
      const std::uint64_t old = SnapshotOf(kVictim);
      KillNode(kVictim);
      while_away();
      kill_step_ = step;
      StartNode(kVictim);
      ASSERT_TRUE(Eventually([&] {
        while_running();
        return node(kVictim).HasEnded() || OnlySnapshot(kVictim) > old;
      }));
      const bool is_through = OnlySnapshot(kVictim) > old;
      if (node(kVictim).HasEnded())
        ++deaths_;
      else
        KillNode(kVictim);
      ASSERT_EQ(node(kVictim).ExitCode(), 128 + SIGKILL) << node(kVictim).Err();
      ASSERT_NO_FATAL_FAILURE(ExpectItToRecover());
      if (is_through && step >= kStepsMin) break;
    }
    EXPECT_GE(deaths_, kStepsMin / 2) << "the preloaded library kills nobody";
  }

  // Its peers would refuse it if it lacked anything that it has acknowledged [N1].
  void ExpectItToRecover() {
    StartNode(kVictim);
    ASSERT_TRUE(AwaitReady(kVictim)) << node(kVictim).Err();
    ASSERT_TRUE(Eventually([&] {
      const auto all = CtlJson({"status"});
      const auto* own = all.at(kVictim).as_object().if_contains("applied");
      const auto* other = all.at(0).as_object().if_contains("applied");
      return own != nullptr && other != nullptr && *own == *other && OnlySnapshot(kVictim) > 0;
    })) << node(kVictim).Err();
  }

  void ExpectItToKnowAllLocks() {
    for (std::size_t leader = Leader(); leader != kVictim; leader = Leader()) Restart(leader);
    for (const auto& [name, token] : tokens_) EXPECT_EQ(HolderToken(name), token) << name;
  }

 private:
  int deaths_ = 0;     // at a step
  int kill_step_ = 0;  // of the server that starts next
  std::map<std::string, std::uint64_t> tokens_;
};

TEST_F(SnapshotKillTest, NoStepOfSavingNamingOrDeletingLosesALockOrLeavesGarbage) {
  ASSERT_NO_FATAL_FAILURE(KillAtEachStep([] {}, [this] { Work(1); }));
  ExpectItToKnowAllLocks();
}

TEST_F(SnapshotKillTest, NoStepOfInstallingLosesALockOrLeavesGarbage) {
  const auto cut_the_other_logs = [this] {
    Work(40);
    for (const std::size_t i : {0, 1}) Restart(i);  // they remember no entries that they could send
  };
  ASSERT_NO_FATAL_FAILURE(KillAtEachStep(cut_the_other_logs, [] {}));
  ExpectItToKnowAllLocks();
}

}  // namespace
}  // namespace process
