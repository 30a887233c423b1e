// lockd run --read-lease [L1]: switched on, used, survived, and switched off again.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class ReadLeaseProcessTest : public ClusterTest {
 protected:
  std::unique_ptr<Process> StartServer(std::size_t /*node*/,
                                       std::vector<std::string> arguments) override {
    arguments.insert(arguments.end(), {"--read-lease", lease_, "--http", "127.0.0.1:0"});
    return Start(LOCKD_PATH, std::move(arguments));
  }

  bool HasMetric(std::size_t i, const std::string& line) {
    const std::string ready = node(i).Out();
    const std::size_t begin = ready.find("http=") + 5;
    const std::string address = ready.substr(begin, ready.find_first_of(" \n", begin) - begin);
    const Ended curl = RunToEnd("/usr/bin/env",
                                {"curl", "-s", "--noproxy", "*", "http://" + address + "/metrics"});
    return curl.out.find("\nquorate_" + line + "\n") != std::string::npos;
  }
  bool LeaderReadsByLease() {
    return Eventually([&] {
      const std::size_t leader = Leader();
      Ctl({"get", "door"});
      return HasMetric(leader, "read_lease_held 1") &&
             !HasMetric(leader, "read_lease_reads_total 0");
    });
  }
  [[nodiscard]] bool StoresALease(std::size_t i) const {
    return ReadAll(node_dir(i) + "/identity").find("\nread lease ") != std::string::npos;
  }

  std::string lease_ = "400ms";
};

TEST_F(ReadLeaseProcessTest, L1_ReadsGoByLeaseUnderEachLeaderAndLeasesCanBeSwitchedOffAgain) {
  const auto held = Acquire("door", "60s");
  ASSERT_TRUE(held);
  EXPECT_TRUE(LeaderReadsByLease());

  const std::size_t stopped = Leader();
  node(stopped).Signal(SIGTERM);  // it hands over
  EXPECT_EQ(node(stopped).ExitCode(), 0);
  EXPECT_TRUE(LeaderReadsByLease());
  EXPECT_TRUE(StoresALease(stopped));

  lease_ = "0";
  StartNode(stopped);
  ASSERT_TRUE(AwaitReady(stopped));
  EXPECT_TRUE(Eventually([&] { return !StoresALease(stopped); }));

  // One server with leases and one without are no quorum of granters.
  const std::size_t leader = Leader();
  KillNode(leader != stopped ? leader : (stopped + 1) % 3);
  EXPECT_EQ(HolderToken("door"), held->token);
  EXPECT_TRUE(Eventually([&] { return HasMetric(Leader(), "read_lease_held 0"); }));
}

class ReadLeaseFlagTest : public ProcessTest {};

TEST_F(ReadLeaseFlagTest, ADurationOutOfRangeIsRefusedWithTheRange) {
  for (const char* lease : {"99ms", "501ms", "250"}) {
    const Ended ended = Lockd({"run", "--dir", dir() / "n1", "--read-lease", lease});
    EXPECT_EQ(ended.exit_code, 64);
    EXPECT_NE(ended.err.find("from 100ms to 500ms"), std::string::npos) << ended.err;
  }
}

}  // namespace
}  // namespace process
