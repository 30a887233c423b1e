// A file or directory of another user is no failed disk: it has an exit code of its own.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class PermissionTest : public ProcessTest {
 protected:
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "only root can be another user";
    std::filesystem::permissions(dir(), std::filesystem::perms{0755});
    std::filesystem::create_directory(hidden());
    std::filesystem::permissions(hidden(), std::filesystem::perms{0700});
  }
  [[nodiscard]] std::filesystem::path hidden() const { return dir() / "hidden"; }

  void ExpectNotPermitted(std::vector<std::string> lockd) {
    lockd.insert(lockd.begin(), {"--reuid=65534", "--regid=65534", "--clear-groups", LOCKD_PATH});
    const Ended ended = RunToEnd("/usr/bin/setpriv", std::move(lockd));
    EXPECT_EQ(ended.exit_code, 77) << ended.err;
    const bool is_named = ended.err.find("Permission denied") != std::string::npos ||
                          ended.err.find("not permitted") != std::string::npos;
    EXPECT_TRUE(is_named) << ended.err;
  }
};

TEST_F(PermissionTest, AnotherUsersFilesAndDirectoriesEndLockdWithACodeOfTheirOwn) {
  const std::string cluster = dir() / "cluster.json";
  const std::string secret = hidden() / "cluster.json";
  const std::string disk = hidden() / "n1";
  const std::string empty = dir() / "empty";
  const std::string node = "n1=127.0.0.1:7101,127.0.0.1:7201";
  ASSERT_EQ(Lockd({"genesis", "--out", cluster, "--node", node}).exit_code, 0);
  ExpectNotPermitted({"genesis", "--out", secret, "--node", node});
  ExpectNotPermitted({"init", "--cluster", secret, "--name", "n1", "--dir", dir() / "n1"});
  ExpectNotPermitted({"init", "--cluster", cluster, "--name", "n1", "--dir", disk});
  std::filesystem::create_directory(empty);
  ExpectNotPermitted({"init", "--cluster", cluster, "--name", "n1", "--dir", empty});
  ASSERT_EQ(Lockd({"init", "--cluster", cluster, "--name", "n1", "--dir", disk}).exit_code, 0);
  ExpectNotPermitted({"run", "--cluster", cluster, "--dir", disk});
}

TEST_F(PermissionTest, AJobThatLockctlCouldNotEndIsRefusedBeforeTheLockIsAskedFor) {
  const std::string sudo = dir() / "sudo";
  std::filesystem::copy_file("/bin/true", sudo);
  const auto run = [this](const std::vector<std::string>& job) {
    std::vector<std::string> words{"--reuid=65534", "--regid=65534", "--clear-groups"};
    words.insert(words.end(), {"env", "PATH=/nowhere:" + dir().string(), LOCKCTL_PATH});
    words.insert(words.end(), {"--endpoints", "127.0.0.1:" + std::to_string(rig::FreePorts(1)[0])});
    words.insert(words.end(), {"--patience", "1ms", "run", "a"});
    words.insert(words.end(), job.begin(), job.end());
    return RunToEnd("/usr/bin/setpriv", std::move(words)).exit_code;
  };
  EXPECT_EQ(run({"--", "sudo", "job"}), 69);
  std::filesystem::permissions(sudo, std::filesystem::perms{04755});
  EXPECT_EQ(run({"--", "sudo", "job"}), 77);
  EXPECT_EQ(run({"--", sudo}), 77);
  EXPECT_EQ(run({"-c", " sudo job | cat"}), 77);
}

}  // namespace
}  // namespace process
