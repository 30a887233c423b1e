// lockd helps its operator: its log holds nobody up and says what is wrong, once.
#include <fcntl.h>

#include <algorithm>

#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

std::size_t CountOf(const std::string& text, const std::string& what) {
  std::size_t count = 0;
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += what.size())
    ++count;
  return count;
}

// ---- nobody reads the log
// -------------------------------------------------------------------------

// A named pipe that is full, with a reader that stands still.
class FullPipe {
 public:
  explicit FullPipe(std::filesystem::path path) : path_(std::move(path)) {
    EXPECT_EQ(mkfifo(path_.c_str(), 0600), 0);
    fd_ = open(path_.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
    const std::string page(4096, '.');
    while (write(fd_, page.data(), page.size()) > 0) {
    }
    while (write(fd_, ".", 1) > 0) {
    }
  }
  ~FullPipe() { close(fd_); }
  FullPipe(const FullPipe&) = delete;
  FullPipe& operator=(const FullPipe&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  // What is there by now, without what it was filled with.
  std::string Read() {
    char buffer[4096];
    for (ssize_t size = 0; (size = read(fd_, buffer, sizeof buffer)) > 0;)
      text_.append(buffer, static_cast<std::size_t>(size));
    text_.erase(0, std::min(text_.find_first_not_of('.'), text_.size()));
    return text_;
  }

 private:
  std::string path_;
  int fd_ = -1;
  std::string text_;
};

class UnreadLogTest : public ClusterTest {
 protected:
  // Node `i` again, its log going elsewhere.
  void RestartInto(std::size_t i, const std::string& log) {
    KillNode(i);
    StartNode(i, "2>" + log);
    ASSERT_TRUE(AwaitReady(i));
  }
};

TEST_F(UnreadLogTest, ServersWhoseLogsNobodyReadsServeOn) {
  std::vector<std::unique_ptr<FullPipe>> logs;
  for (std::size_t i = 0; i < 3; ++i) {
    logs.push_back(std::make_unique<FullPipe>(dir() / ("log" + std::to_string(i))));
    RestartInto(i, logs.back()->path());
  }
  KillNode(2);  // the others have something to say about it
  EXPECT_EQ(Ctl({"run", "door", "--", "true"}).exit_code, 0);
  EXPECT_TRUE(
      Eventually([&] { return logs[0]->Read().find("no link to n3") != std::string::npos; }));
}

TEST_F(UnreadLogTest, AServerWhoseLogNobodyReadsStopsWhenTold) {
  FullPipe log(dir() / "log");
  RestartInto(0, log.path());
  node(0).Signal(SIGTERM);
  EXPECT_EQ(node(0).ExitCode(), 0);
}

TEST_F(UnreadLogTest, AClosedOrFullLogIsNoReasonToStop) {
  RestartInto(0, "/dev/full");
  RestartInto(1, " >(true)");  // a pipe whose reader is gone
  KillNode(2);
  EXPECT_EQ(Ctl({"run", "door", "--", "true"}).exit_code, 0);
}

// Or CMD would outlive its lock while lockctl waits for somebody to read why.
TEST_F(UnreadLogTest, ACommandWhoseLockIsLostEndsAlthoughNobodyReadsWhy) {
  const FullPipe errors(dir() / "errors");
  const auto run = Start("/bin/bash",
                         {"-c", "exec \"$@\" 2>" + errors.path(), "bash", LOCKCTL_PATH, "run",
                          "--ttl", "2s", "door", "--", "sh", "-c", "echo; exec sleep 1000"},
                         {{"LOCK_ENDPOINTS", endpoints()}});
  ASSERT_TRUE(run->AwaitOut("\n"));
  for (std::size_t i = 0; i < 3; ++i) KillNode(i);
  EXPECT_EQ(run->ExitCode(), 75);
}

// ---- signals ------------------------------------------------------------------------------------

class OperatorTest : public ClusterTest {};

TEST_F(OperatorTest, AServerThatStoodStillSaysForHowLongAndWhy) {
  ASSERT_TRUE(Acquire("door", "1m").has_value());  // its loop runs
  node(0).Signal(SIGSTOP);
  const auto long_enough = Clock::now() + seconds{2};
  EXPECT_TRUE(Eventually([&] { return Clock::now() > long_enough; }));
  node(0).Signal(SIGCONT);
  EXPECT_TRUE(node(0).AwaitErr("nobody was answered for")) << node(0).Err();
  EXPECT_TRUE(node(0).AwaitErr("of it went into"));
}

TEST_F(OperatorTest, SighupDoesNotEndAServer) {
  node(0).Signal(SIGHUP);
  EXPECT_TRUE(node(0).AwaitErr("SIGHUP: serving on"));
  node(0).Signal(SIGTERM);
  EXPECT_EQ(node(0).ExitCode(), 0);
}

// ---- peers and strangers ------------------------------------------------------------------------

TEST_F(OperatorTest, APeerThatIsGoneIsNamedOnceAndWhenItIsBack) {
  for (const std::size_t i : {0, 2}) ASSERT_TRUE(node(i).AwaitErr("link to n2 is up"));
  KillNode(1);
  for (const std::size_t i : {0, 2})
    ASSERT_TRUE(node(i).AwaitErr("no link to n2: the link ended: "));
  EXPECT_EQ(Ctl({"run", "door", "--", "true"}).exit_code, 0);
  StartNode(1);
  ASSERT_TRUE(AwaitReady(1));
  for (const std::size_t i : {0, 2}) {
    const auto count = [&](const std::string& what) { return CountOf(node(i).Err(), what); };
    const auto is_back = [&] {
      const std::string log = node(i).Err();
      return log.rfind("link to n2 is up") > log.rfind("link to n2: the link ended");
    };
    EXPECT_TRUE(Eventually(is_back)) << node(i).Err();
    // At each start of n2, two servers can dial each other at once. One of the two links then ends.
    EXPECT_LE(count("link to n2 is up"), 4U) << node(i).Err();
    EXPECT_LE(count("link to n2: the link ended"), 3U) << node(i).Err();
    // At the start of the cluster, and now.
    EXPECT_LE(count("no link to n2: 127.0.0.1"), 2U) << node(i).Err();
  }
}

void ConnectAndGo(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  EXPECT_EQ(connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  close(fd);
}

TEST_F(OperatorTest, PortChecksLeaveNoLineEach) {
  for (int i = 0; i < 50; ++i) ConnectAndGo(client_port(0));
  EXPECT_EQ(Ctl({"run", "door", "--", "true"}).exit_code, 0);
  node(0).Signal(SIGTERM);
  EXPECT_EQ(node(0).ExitCode(), 0);
  EXPECT_EQ(CountOf(node(0).Err(), "client 127.0.0.1"), 0U) << node(0).Err();
}

// ---- a log that is full -------------------------------------------------------------------------

class SmallLogTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }
};

// A file stands where the snapshots should be: the log cannot be cut.
TEST_F(SmallLogTest, AFullLogIsWarnedOfAndThenTheReasonOfARefusal) {
  KillNode(0);
  WriteAll(std::filesystem::path(node_dir(0)) / "snapshots", "in the way");
  StartNode(0, "--log-max 64KiB");
  ASSERT_TRUE(AwaitReady(0));
  const std::string note(4000, 'x');
  Ended ended;
  for (int i = 0; i < 100 && ended.err.find("the log is full") == std::string::npos; ++i)
    ended = Ctl({"run", "--note", note, "door", "--", "true"});
  EXPECT_NE(ended.err.find("the log is full (64 KiB): "), std::string::npos) << ended.err;
  EXPECT_EQ(ended.exit_code, 75);
  EXPECT_NE(node(0).Err().find("% full ("), std::string::npos) << node(0).Err();
  EXPECT_NE(node(0).Err().find("no snapshot, until the next try"), std::string::npos);
}

TEST_F(SmallLogTest, ALogThatIsCutNeverGetsFull) {
  KillNode(0);
  StartNode(0, "--log-max 64KiB");
  ASSERT_TRUE(AwaitReady(0));
  const std::string note(4000, 'x');
  for (int i = 0; i < 60; ++i)
    ASSERT_EQ(Ctl({"run", "--note", note, "door", "--", "true"}).exit_code, 0) << i;
  const boost::json::value status = CtlJson({"status"}).at(0);
  EXPECT_GT(status.at("snapshot").to_number<std::uint64_t>(), 0U);
  EXPECT_LT(status.at("log_bytes").to_number<std::uint64_t>(), 64U * 1024);
}

}  // namespace
}  // namespace process
