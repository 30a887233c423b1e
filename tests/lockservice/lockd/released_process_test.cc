// A directory of format 2 opens whole and goes on. The server that wrote it was the only
// one of its cluster: a lock that its snapshot has, thirty that came and went, and one behind the
// snapshot.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class ReleasedTest : public ProcessTest {
 protected:
  explicit ReleasedTest(const std::string& fixture = "format2") {
    std::filesystem::copy(std::string(QUORATE_SOURCE_DIR) + "/tests/storage/released/" + fixture,
                          dir() / "cluster", std::filesystem::copy_options::recursive);
    // git keeps no permissions, and a copy of a read-only tree could not be written.
    for (const auto& file : std::filesystem::recursive_directory_iterator(dir() / "cluster"))
      std::filesystem::permissions(file, std::filesystem::perms::owner_all);
  }

  // On ports that are free; returns where clients reach it.
  std::string StartServer() {
    const std::string cluster = dir() / "cluster";
    server_ =
        Start(LOCKD_PATH, {"run", "--cluster", cluster + "/cluster.json", "--dir", cluster + "/n1",
                           "--listen-peer", "127.0.0.1:0", "--listen-client", "127.0.0.1:0"});
    EXPECT_TRUE(server_->AwaitOut("client=")) << server_->Err();
    const std::string ready = server_->Out();
    const std::string client = ready.substr(ready.find("client=") + 7);
    return client.substr(0, client.find_first_of(" \n"));
  }
  void StopServer() {
    server_->Signal(SIGTERM);
    EXPECT_EQ(server_->ExitCode(), 0);
  }
  std::string Ctl(const std::string& endpoint, std::vector<std::string> arguments) {
    const Ended ended =
        RunToEnd(LOCKCTL_PATH, std::move(arguments), {{"LOCK_ENDPOINTS", endpoint}});
    EXPECT_EQ(ended.exit_code, 0) << ended.err;
    return ended.out;
  }
  [[nodiscard]] Process& server() { return *server_; }

 private:
  std::unique_ptr<Process> server_;
};

TEST_F(ReleasedTest, Format2OpensWholeAndGoesOn) {
  for (int start = 0; start < 2; ++start) {
    const std::string endpoint = StartServer();
    EXPECT_TRUE(server().AwaitErr("went on with the snapshot of slot 86")) << server().Err();
    for (const char* progress : {"checked the log up to slot", "replayed the log up to slot"})
      EXPECT_TRUE(server().AwaitErr(progress)) << server().Err();
    const auto export_lock =
        boost::json::parse(Ctl(endpoint, {"-o", "json", "get", "jobs/export"}));
    EXPECT_EQ(export_lock.at("holder").at("token"), 1);
    EXPECT_EQ(export_lock.at("holder").at("note"), "nightly export");
    const auto report_lock =
        boost::json::parse(Ctl(endpoint, {"-o", "json", "get", "jobs/report"}));
    EXPECT_EQ(report_lock.at("holder").at("token"), 32);
    EXPECT_EQ(report_lock.at("holder").at("note"), "after the snapshot");
    const auto next = boost::json::parse(
        Ctl(endpoint, {"-o", "json", "acquire", "--ttl", "1h", "next/" + std::to_string(start)}));
    EXPECT_EQ(next.at("token"), 33 + start);
    StopServer();
  }
}

class ReleasedObjectsTest : public ReleasedTest {
 protected:
  ReleasedObjectsTest() : ReleasedTest("objects") {}
};

// The permits and the counter came behind the snapshot.
TEST_F(ReleasedObjectsTest, MachineLevel2OpensWholeAndGoesOn) {
  const std::string endpoint = StartServer();
  EXPECT_EQ(Ctl(endpoint, {"value", "get", "colour"}), "blue");
  EXPECT_EQ(Ctl(endpoint, {"value", "add", "visits"}), "2\n");
  EXPECT_NE(Ctl(endpoint, {"why", "book"}).find("reader"), std::string::npos);
  EXPECT_NE(Ctl(endpoint, {"history", "schema"}).find("in the snapshot"), std::string::npos);
  EXPECT_EQ(Ctl(endpoint, {"run", "--permits", "1/3", "pool", "-c", "echo $LOCK_PLACES"}), "2\n");
  EXPECT_EQ(Ctl(endpoint, {"run", "--durable", "--owner", "migration", "schema", "-c",
                           "echo $LOCK_TOKEN $LOCK_TAKEN_OVER"}),
            "7 1\n");  // the values have drawn two revisions
  StopServer();
}

class ReleasedLeasesTest : public ReleasedTest {
 protected:
  ReleasedLeasesTest() : ReleasedTest("leases") {}
};

// In the snapshot, an endless lease holds "forever" and one of 366 days holds "year" and "freed".
// Behind it, "freed" is freed by its note and an endless lease takes "later".
TEST_F(ReleasedLeasesTest, MachineLevel3OpensWholeAndGoesOn) {
  const std::string endpoint = StartServer();
  const auto holder = [&](const std::string& name) {
    return boost::json::parse(Ctl(endpoint, {"-o", "json", "get", name})).at("holder");
  };
  EXPECT_EQ(holder("forever").at("note"), "in the snapshot");
  EXPECT_EQ(holder("year").at("token"), 2);
  EXPECT_EQ(holder("later").at("note"), "behind the snapshot");
  EXPECT_EQ(Ctl(endpoint, {"run", "freed", "-c", "echo $LOCK_TOKEN"}), "4\n");
  const auto forever = boost::json::parse(Ctl(endpoint, {"-o", "json", "get", "forever"}));
  EXPECT_TRUE(forever.at("holds").at(0).at("ttl_ms").is_null());
  Ctl(endpoint, {"break", "--now", "--reason", "test", "forever"});
  EXPECT_EQ(Ctl(endpoint, {"run", "forever", "-c", "echo $LOCK_TOKEN"}), "5\n");
  StopServer();
}

class SecondReleaseTest : public ReleasedTest {
 protected:
  SecondReleaseTest() : ReleasedTest("0.2/lockd") {}
};

// The snapshot has the locks "export" and "book", the Redis key "cache", and the value "colour".
// Behind it come the lock "report", the Consul key "leader", and the counter "visits".
TEST_F(SecondReleaseTest, ItsDirectoryOpensWholeAndGoesOn) {
  for (int start = 0; start < 2; ++start) {
    const std::string endpoint = StartServer();
    EXPECT_TRUE(server().AwaitErr("went on with the snapshot")) << server().Err();
    int token = 0;
    for (const std::string name : {"export", "book", "cache", "report", "leader"}) {
      const auto lock = boost::json::parse(Ctl(endpoint, {"-o", "json", "get", name}));
      EXPECT_EQ(lock.at("holder").at("token"), ++token) << name;
      EXPECT_EQ(lock.at("holder").at("note").as_string(), "note of " + name);
    }
    EXPECT_EQ(Ctl(endpoint, {"value", "get", "colour"}), "blue");
    EXPECT_EQ(std::stoi(Ctl(endpoint, {"value", "add", "visits"})), 2 + start);
    EXPECT_GT(std::stoi(Ctl(endpoint, {"run", "-n", "-s", "book", "-c", "echo $LOCK_TOKEN"})),
              token);
    StopServer();
  }
}

}  // namespace
}  // namespace process
