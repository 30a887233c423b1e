// Clusters whose log is cut, as their users meet them.
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>

#include "tests/lockservice/process_cluster.h"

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

  // About 8 KiB of log each.
  void Work(int runs) {
    const std::string note(4000, 'x');
    for (int i = 0; i < runs; ++i)
      ASSERT_EQ(Ctl({"run", "--note", note, "work", "--", "true"}).exit_code, 0);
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
    return ReadAll(std::filesystem::path(node_dir(2)) / "identity").find("format 2") !=
           std::string::npos;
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
  Work(1);
}

TEST_F(SnapshotTest, ADirectoryStaysSmall) {
  Work(150);
  EXPECT_TRUE(Eventually([&] {
    return CtlJson({"status"}).at(0).at("log_bytes").to_number<std::uint64_t>() < (256U << 10);
  }));
  KillNode(0);  // or files come and go meanwhile
  std::uint64_t bytes = 0;
  for (const auto& file : std::filesystem::recursive_directory_iterator(node_dir(0)))
    if (file.is_regular_file() && file.path().parent_path().filename() == "snapshots")
      bytes += file.file_size();
  EXPECT_GT(bytes, 0U);
  EXPECT_LT(bytes, 100U * 1024);
}

}  // namespace
}  // namespace process
