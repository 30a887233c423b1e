// GoogleTest fixtures on top of tests/rig: lockd and lockctl as users run them, over loopback and
// in a temporary directory.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/json/parse.hpp>
#include <chrono>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "test_paths.h"
#include "tests/rig/cluster.h"
#include "tests/rig/free_ports.h"

namespace process {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Clock = std::chrono::steady_clock;

using rig::Environment;
using rig::Eventually;
using rig::FreePorts;
using rig::kLong;
using rig::Process;
using rig::ReadAll;

inline void WriteAll(const std::filesystem::path& file, const std::string& text) {
  std::ofstream(file, std::ios::binary) << text;
}

class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    std::string pattern = std::filesystem::temp_directory_path() / "quorate-test-XXXXXX";
    path_ = mkdtemp(pattern.data());
  }
  ~TemporaryDirectory() { std::filesystem::remove_all(path_); }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// What a program that ended said.
struct Ended {
  int exit_code = -1;
  std::string out{};
  std::string err{};
};

// A test with a directory of its own, in which it runs lockd and lockctl.
class ProcessTest : public ::testing::Test {
 protected:
  // Tests show files to other users, whatever the umask of whoever runs them.
  ProcessTest() { umask(022); }

  // A program that each one here is started by, with its arguments.
  [[nodiscard]] virtual std::vector<std::string> StartedBy() const { return {}; }

  [[nodiscard]] const std::filesystem::path& dir() const { return directory_.path(); }

  std::unique_ptr<Process> Start(const char* program, std::vector<std::string> arguments,
                                 const Environment& environment = {},
                                 const std::string& input = "/dev/null") {
    arguments.insert(arguments.begin(), program);
    const std::vector<std::string> starter = StartedBy();
    arguments.insert(arguments.begin(), starter.begin(), starter.end());
    const std::string output = dir() / ("run-" + std::to_string(++runs_));
    return std::make_unique<Process>(*Process::Start(
        std::move(arguments), {output + ".out", output + ".err", input, environment}));
  }
  Ended RunToEnd(const char* program, std::vector<std::string> arguments,
                 const Environment& environment = {}, const std::string& input = "/dev/null") {
    const auto process = Start(program, std::move(arguments), environment, input);
    const int exit_code = process->ExitCode();
    return {exit_code, process->Out(), process->Err()};
  }
  Ended Lockd(std::vector<std::string> arguments) {
    return RunToEnd(LOCKD_PATH, std::move(arguments));
  }

 private:
  TemporaryDirectory directory_;
  std::atomic<int> runs_ = 0;  // some tests start programs from several threads
};

// A cluster of lockd processes; node i is "n<i+1>".
class ClusterTest : public ProcessTest {
 protected:
  virtual std::size_t NodeCount() const { return 3; }

  void SetUp() override {
    auto made = rig::Cluster::Make({.lockd = LOCKD_PATH,
                                    .parent_directory = dir(),
                                    .nodes = static_cast<std::uint32_t>(NodeCount()),
                                    .host_of = [this](std::size_t i) { return Host(i); }});
    ASSERT_TRUE(made) << made.error().message();
    cluster_.emplace(*std::move(made));
    for (std::size_t i = 0; i < NodeCount(); ++i) StartNode(i);
    for (std::size_t i = 0; i < NodeCount(); ++i) ASSERT_TRUE(AwaitReady(i)) << node(i).Err();
  }

  virtual std::string Host(std::size_t /*node*/) const { return "127.0.0.1"; }
  virtual std::unique_ptr<Process> StartServer(std::size_t /*node*/,
                                               std::vector<std::string> arguments) {
    return Start(LOCKD_PATH, std::move(arguments));
  }

  void StartNode(std::size_t i) { node(i) = std::move(*StartServer(i, cluster_->WordsToStart(i))); }
  // As a shell starts it with this behind the command: "--log-max 64KiB 2>/dev/full".
  void StartNode(std::size_t i, const std::string& more) {
    std::vector<std::string> words = cluster_->WordsToStart(i);
    words.insert(words.begin(), {"-c", "exec \"$@\" " + more, "bash", LOCKD_PATH});
    node(i) = std::move(*Start("/bin/bash", std::move(words)));
  }
  bool AwaitReady(std::size_t i) { return node(i).AwaitOut("ready node="); }
  void KillNode(std::size_t i) {
    node(i).Signal(SIGKILL);
    EXPECT_EQ(node(i).ExitCode(), 128 + SIGKILL);
  }
  [[nodiscard]] Process& node(std::size_t i) { return cluster_->process(i); }

  // Which node leads; asks until one does.
  std::size_t Leader() {
    std::optional<std::size_t> leader;
    EXPECT_TRUE(Eventually([&] { return (leader = LeaderNow()).has_value(); }));
    return leader.value_or(0);
  }

  std::unique_ptr<Process> StartCtl(std::vector<std::string> arguments,
                                    const std::string& input = "/dev/null") {
    return Start(LOCKCTL_PATH, std::move(arguments), {{"LOCK_ENDPOINTS", endpoints()}}, input);
  }
  Ended Ctl(std::vector<std::string> arguments, const Environment& more = {},
            const std::string& input = "/dev/null") {
    Environment environment = {{"LOCK_ENDPOINTS", endpoints()}};
    environment.insert(environment.end(), more.begin(), more.end());
    return RunToEnd(LOCKCTL_PATH, std::move(arguments), environment, input);
  }
  boost::json::value CtlJson(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"-o", "json"});
    const Ended ended = Ctl(std::move(arguments));
    boost::system::error_code error;
    boost::json::value value = boost::json::parse(ended.out, error);
    EXPECT_FALSE(error) << ended.out << ended.err;
    return value;
  }

  // What `lockctl acquire` printed.
  struct Acquired {
    std::string session{};
    std::uint64_t token = 0;
  };
  std::optional<Acquired> Acquire(const std::string& name, const std::string& ttl,
                                  std::vector<std::string> more = {}) {
    std::vector<std::string> arguments = {"-o", "json", "acquire", "--ttl", ttl, name};
    arguments.insert(arguments.end(), more.begin(), more.end());
    const Ended ended = Ctl(arguments);
    if (ended.exit_code != 0) return std::nullopt;
    const boost::json::value value = boost::json::parse(ended.out);
    return Acquired{std::to_string(value.at("session").to_number<std::uint64_t>()),
                    value.at("token").to_number<std::uint64_t>()};
  }
  std::uint64_t WaitingFor(const std::string& name) {
    return CtlJson({"get", name}).at("waiting").to_number<std::uint64_t>();
  }
  std::optional<std::uint64_t> HolderToken(const std::string& name) {
    const boost::json::value lock = CtlJson({"get", name});
    if (lock.at("holder").is_null()) return std::nullopt;
    return lock.at("holder").at("token").to_number<std::uint64_t>();
  }

  [[nodiscard]] std::string cluster_file() const { return cluster_->file(); }
  [[nodiscard]] std::string node_dir(std::size_t i) const {
    return cluster_->data_directories()[i];
  }
  [[nodiscard]] std::string endpoint(std::size_t i) const { return cluster_->endpoint(i); }
  [[nodiscard]] int client_port(std::size_t i) const {
    return std::stoi(endpoint(i).substr(Host(i).size() + 1));
  }
  [[nodiscard]] std::string endpoints() const { return cluster_->EndpointList(); }

 private:
  std::optional<std::size_t> LeaderNow() {
    const boost::json::value servers = CtlJson({"status"});
    for (std::size_t i = 0; i < NodeCount(); ++i) {
      const boost::json::object& server = servers.at(i).as_object();
      if (server.at("reachable").as_bool() && server.at("role").as_string() == "leader") return i;
    }
    return std::nullopt;
  }

  std::optional<rig::Cluster> cluster_;
};

}  // namespace process
