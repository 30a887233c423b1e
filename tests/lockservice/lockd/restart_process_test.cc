// All servers die at once and come back: who held a lock still holds it, who waited waits on.
#include "tests/lockservice/process_cluster.h"
#include "tests/storage/spoiling.h"

namespace process {
namespace {

class RestartTest : public ClusterTest {
 protected:
  // Ends when `file` is there; holds the lock until then.
  std::unique_ptr<Process> RunUntil(const std::filesystem::path& file) {
    return StartCtl({"run", "door", "--", "sh", "-c",
                     "echo held; while ! [ -e " + file.string() + " ]; do sleep 0.05; done"});
  }
};

TEST_F(RestartTest, NoCommandEndsAndNobodyLosesTheirPlace) {
  const auto job = RunUntil(dir() / "end");
  ASSERT_TRUE(job->AwaitOut("held")) << job->Err();
  const std::string order = dir() / "order";
  std::vector<std::unique_ptr<Process>> waiters;
  for (std::size_t i = 1; i <= 3; ++i) {
    waiters.push_back(
        StartCtl({"run", "door", "--", "sh", "-c", "echo " + std::to_string(i) + " >>" + order}));
    ASSERT_TRUE(Eventually([&] { return WaitingFor("door") == i; }));
  }
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);
  for (std::size_t i = 0; i < NodeCount(); ++i) StartNode(i);
  for (std::size_t i = 0; i < NodeCount(); ++i) ASSERT_TRUE(AwaitReady(i)) << node(i).Err();
  EXPECT_EQ(WaitingFor("door"), 3U);
  EXPECT_FALSE(job->HasEnded()) << job->Err();
  WriteAll(dir() / "end", "");
  EXPECT_EQ(job->ExitCode(), 0) << job->Err();
  for (const auto& waiter : waiters) EXPECT_EQ(waiter->ExitCode(), 0) << waiter->Err();
  EXPECT_EQ(ReadAll(order), "1\n2\n3\n");
}

class SoleServerTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }
};

TEST_F(SoleServerTest, N1_ADamagedLastGrantIsNotGivenToASecondClient) {
  namespace spoiling = paxos::storage::spoiling;
  const std::string note = "the-note-of-ann";
  ASSERT_TRUE(Acquire("earlier", "10m"));  // or the damage may leave no chosen slot to salvage
  ASSERT_TRUE(Acquire("deploy", "10m", {"--note", note}));
  KillNode(0);
  for (const auto& [path, bytes] : spoiling::FilesIn(node_dir(0)))
    if (bytes.find(note) != std::string::npos) spoiling::FlipBit(path, bytes.rfind(note));
  StartNode(0);
  ASSERT_FALSE(AwaitReady(0)) << node(0).Err();
  EXPECT_EQ(node(0).ExitCode(), 65) << node(0).Err();
  const Ended doctor = Lockd({"doctor", node_dir(0)});
  EXPECT_NE(doctor.out.find("--accept-loss"), std::string::npos) << doctor.out;
  std::vector<std::string> salvage{"salvage", "--dir", node_dir(0), "--out", dir() / "backup"};
  EXPECT_EQ(Lockd(salvage).exit_code, 65);
  salvage.emplace_back("--accept-loss");
  EXPECT_EQ(Lockd(salvage).exit_code, 0);
}

}  // namespace
}  // namespace process
