// lockd run --gather and --spare-delay.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class BatchingFlagTest : public ProcessTest {};

TEST_F(BatchingFlagTest, ADurationOutOfRangeIsRefusedWithTheRange) {
  for (const char* flag : {"--gather", "--spare-delay"}) {
    for (const char* wait : {"21ms", "4", "soon", ""}) {
      const Ended ended = Lockd({"run", "--dir", dir() / "n1", flag, wait});
      EXPECT_EQ(ended.exit_code, 64) << flag << " " << wait;
      EXPECT_NE(ended.err.find("from 1ms to 20ms"), std::string::npos) << ended.err;
    }
  }
}

class BatchingProcessTest : public ClusterTest {
 protected:
  std::unique_ptr<Process> StartServer(std::size_t node,
                                       std::vector<std::string> arguments) override {
    if (node == 0) arguments.insert(arguments.end(), {"--gather", "0", "--spare-delay", "20ms"});
    return Start(LOCKD_PATH, std::move(arguments));
  }
};

TEST_F(BatchingProcessTest, ServersWithDifferentWaitsServeTogether) {
  EXPECT_TRUE(node(0).AwaitErr("up to 0 ms, and spare servers wait up to 20 ms"));
  EXPECT_TRUE(node(1).AwaitErr("up to 1 ms, and spare servers wait up to 4 ms"));
  const auto held = Acquire("door", "60s");
  ASSERT_TRUE(held);
  KillNode(Leader());
  EXPECT_EQ(HolderToken("door"), held->token);
}

}  // namespace
}  // namespace process
