// Backups, and a new cluster made from one (S24).
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class BackupTest : public ClusterTest {
 protected:
  std::string file() const { return dir() / "backup"; }

  boost::json::value Show() {
    const Ended shown = RunToEnd(LOCKCTL_PATH, {"-o", "json", "snapshot", "show", file()});
    EXPECT_EQ(shown.exit_code, 0) << shown.err;
    return boost::json::parse(shown.out);
  }
};

TEST_F(BackupTest, ABackupHasAllThatWasAcknowledged) {
  const auto held = Acquire("door", "10m");
  ASSERT_TRUE(held.has_value());
  const Ended saved = Ctl({"snapshot", "save", file()});
  ASSERT_EQ(saved.exit_code, 0) << saved.err;
  const boost::json::value state = Show();
  EXPECT_EQ(state.at("locks_held").to_number<std::uint64_t>(), 1U);
  EXPECT_EQ(state.at("last_token").to_number<std::uint64_t>(), held->token);
}

TEST_F(BackupTest, TwoBackupsToOneNameTakeTurns) {
  const std::string unfinished = file() + ".part";
  WriteAll(unfinished, "of the first");
  const int first = open(unfinished.c_str(), O_WRONLY | O_CLOEXEC);
  ASSERT_EQ(flock(first, LOCK_EX), 0);
  const auto second = StartCtl({"snapshot", "save", file()});
  EXPECT_TRUE(second->AwaitErr("waiting: another backup"));
  std::filesystem::rename(unfinished, dir() / "first");
  close(first);
  EXPECT_EQ(second->ExitCode(), 0);
  EXPECT_EQ(ReadAll(dir() / "first"), "of the first");
  EXPECT_EQ(Show().at("locks_held"), 0);
}

TEST_F(BackupTest, WhatIsNoBackupIsRefused) {
  EXPECT_EQ(Ctl({"snapshot", "save", "/dev/null"}).exit_code, 64);
  EXPECT_EQ(Ctl({"snapshot", "show", dir()}).exit_code, 64);
  EXPECT_EQ(RunToEnd(LOCKCTL_PATH, {"snapshot", "show", file()}).exit_code, 66);
  WriteAll(file(), "something else");
  EXPECT_EQ(RunToEnd(LOCKCTL_PATH, {"snapshot", "show", file()}).exit_code, 65);
}

TEST_F(BackupTest, ABackupReplacesAnOlderOneAndNothingElse) {
  EXPECT_EQ(RunToEnd(LOCKCTL_PATH, {"snapshot", "save", file()}).exit_code, 64);  // no endpoints
  WriteAll(file(), "something else");
  EXPECT_EQ(Ctl({"snapshot", "save", file()}).exit_code, 64);
  EXPECT_EQ(ReadAll(file()), "something else");
  EXPECT_EQ(Ctl({"snapshot", "save", dir()}).exit_code, 64);
  EXPECT_EQ(Ctl({"snapshot", "save", dir() / "no" / "backup"}).exit_code, 66);
  std::filesystem::remove(file());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Ctl({"snapshot", "save", file()}).exit_code, 0);
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);
  EXPECT_EQ(Ctl({"snapshot", "save", file()}).exit_code, 69);
  EXPECT_EQ(RunToEnd(LOCKCTL_PATH, {"snapshot", "show", file()}).exit_code, 0);
}

// S04 over clusters: a guard that has seen the old ones' tokens goes on working.
TEST_F(BackupTest, ANewClusterGoesOnWithHigherTokens) {
  const auto held = Acquire("door", "10m");
  ASSERT_TRUE(held.has_value());
  ASSERT_EQ(Ctl({"snapshot", "save", file()}).exit_code, 0);
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);

  const std::string cluster = dir() / "restored.json";
  const std::string data = dir() / "restored";
  const auto ports = FreePorts(2);
  const std::string client = "127.0.0.1:" + std::to_string(ports[1]);
  ASSERT_EQ(Lockd({"genesis", "--epoch", "1", "--out", cluster, "--node",
                   "n1=127.0.0.1:" + std::to_string(ports[0]) + "," + client})
                .exit_code,
            0);
  EXPECT_EQ(Lockd({"init", "--cluster", cluster, "--name", "n1", "--dir", data}).exit_code, 78);
  const auto restore = [&](const std::string& longest_ttl, const std::string& stopped_for) {
    return Lockd({"restore", "--cluster", cluster, "--name", "n1", "--dir", data, "--from", file(),
                  "--longest-ttl", longest_ttl, "--stopped-for", stopped_for});
  };
  EXPECT_EQ(restore("30s", "1h").exit_code, 78);  // the backup knows better
  const Ended too_soon = restore("10m", "1m");
  EXPECT_EQ(too_soon.exit_code, 75) << too_soon.err;
  const Ended restored = restore("10m", "11m");
  ASSERT_EQ(restored.exit_code, 0) << restored.err;

  const auto server = Start(LOCKD_PATH, {"run", "--cluster", cluster, "--dir", data});
  ASSERT_TRUE(server->AwaitOut("ready node=")) << server->Err();
  const Ended acquired =
      RunToEnd(LOCKCTL_PATH, {"--endpoints", client, "-o", "json", "acquire", "-w", "60", "door"});
  ASSERT_EQ(acquired.exit_code, 0) << acquired.err;
  const boost::json::value lock = boost::json::parse(acquired.out);
  EXPECT_GT(lock.at("token").to_number<std::uint64_t>(), held->token);
}

TEST_F(BackupTest, S24_ValuesAndDurableLocksGoOnFromTheOneBackupThatTheClusterFileNames) {
  ASSERT_EQ(Ctl({"run", "--durable", "--owner", "job", "door", "--", "false"}).exit_code, 1);
  ASSERT_EQ(Ctl({"snapshot", "save", dir() / "older"}).exit_code, 0);
  ASSERT_EQ(Ctl({"value", "set", "colour", "blue"}).exit_code, 0);
  ASSERT_EQ(Ctl({"snapshot", "save", file()}).exit_code, 0);
  for (std::size_t i = 0; i < NodeCount(); ++i) KillNode(i);

  const auto ports = FreePorts(2);
  const std::string client = "127.0.0.1:" + std::to_string(ports[1]);
  const std::string node = "n1=127.0.0.1:" + std::to_string(ports[0]) + "," + client;
  Lockd({"genesis", "--epoch", "1", "--out", dir() / "unnamed", "--node", node});
  Lockd({"genesis", "--epoch", "1", "--out", dir() / "named", "--node", node, "--from", file()});
  const auto restore = [&](const char* cluster, const std::string& backup) {
    return Lockd({"restore", "--cluster", dir() / cluster, "--name", "n1", "--dir", dir() / "new",
                  "--from", backup, "--stopped-for", "2d"});
  };
  EXPECT_EQ(restore("unnamed", file()).exit_code, 78);
  EXPECT_EQ(restore("named", dir() / "older").exit_code, 78);
  const Ended restored = restore("named", file());
  ASSERT_NE(restored.out.find("1 durable lock and 1 value"), std::string::npos) << restored.err;

  const auto server =
      Start(LOCKD_PATH, {"run", "--cluster", dir() / "named", "--dir", dir() / "new"});
  ASSERT_TRUE(server->AwaitOut("ready node=")) << server->Err();
  const auto ctl = [&](std::vector<std::string> words) {
    return RunToEnd(LOCKCTL_PATH, std::move(words), {{"LOCK_ENDPOINTS", client}});
  };
  EXPECT_EQ(ctl({"value", "get", "colour"}).out, "blue");
  EXPECT_GT(std::stoull(ctl({"value", "set", "colour", "red"}).out), std::uint64_t{1} << 48);
  EXPECT_EQ(ctl({"run", "--p", "60", "-n", "door", "--", "true"}).exit_code, 1);
  EXPECT_EQ(ctl({"run", "-n", "--durable", "--owner", "job", "door", "--", "true"}).exit_code, 0);
}

using RestoreInputTest = ProcessTest;

TEST_F(RestoreInputTest, S24_NoWayToWriteANumberShortensTheWaitOrLowersTheEpoch) {
  const std::string cluster = dir() / "cluster.json";
  const std::string node = "n1=127.0.0.1:7101,127.0.0.1:7201";  // it is never started
  const Ended made = Lockd({"genesis", "--epoch", "010", "--out", cluster, "--node", node});
  ASSERT_NE(made.out.find("in epoch 10."), std::string::npos) << made.out << made.err;
  const auto restore = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"restore", "--cluster", cluster, "--name", "n1", "--dir",
                                 dir() / "n1", "--stopped-for"});
    return Lockd(std::move(words));
  };
  EXPECT_EQ(restore({"9m", "--longest-ttl", "010m"}).exit_code, 75);
  for (const char* ttl : {"200000d", "0s", "10", "-1s", ""})
    EXPECT_EQ(restore({"9m", "--longest-ttl", ttl}).exit_code, 64) << ttl;
  EXPECT_EQ(restore({"2d", "--from", ""}).exit_code, 64);
  const Ended restored = restore({"1h40m", "--longest-ttl", "1.5h"});
  EXPECT_EQ(restored.exit_code, 0) << restored.err;
}

}  // namespace
}  // namespace process
