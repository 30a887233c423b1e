// What lockctl prints: exactly for programs, harmlessly for terminals, and never lost in silence.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

class OutputTest : public ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }

  Environment servers() const { return {{"LOCK_ENDPOINTS", endpoints()}}; }

  static ::testing::AssertionResult IsLost(const Ended& ended, const std::string& why) {
    const std::string message = "the output could not be written: " + why;
    if (ended.exit_code == 74 && ended.err.find(message) != std::string::npos)
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << ended.exit_code << ": " << ended.err;
  }
};

TEST_F(OutputTest, JsonHasNamesAndNotesExactly) {
  const std::string name = "tab\t, \x1b[2J, \\x1b, \"ü\"\n";
  ASSERT_TRUE(Acquire(name, "60s", {"--note", name}));
  const boost::json::value lock = CtlJson({"ls"}).at(0);
  EXPECT_EQ(lock.at("name").as_string(), name);
  EXPECT_EQ(lock.at("holder").at("note").as_string(), name);
  EXPECT_FALSE(lock.as_object().contains("name_base64"));
}

TEST_F(OutputTest, JsonHasTheBytesOfWhatIsNotUtf8) {
  for (const std::string name : {"a\xff", "a\\xff"})
    ASSERT_TRUE(Acquire(name, "60s", {"--note", "\xc3"}));
  const boost::json::value locks = CtlJson({"ls"});
  EXPECT_EQ(locks.at(0).at("name").as_string(), "a\\xff") << "this is its name";
  EXPECT_EQ(locks.at(1).at("name").as_string(), "a\uFFFDff");
  EXPECT_EQ(locks.at(1).at("name_base64").as_string(), "Yf8=");
  EXPECT_EQ(locks.at(1).at("holder").at("note_base64").as_string(), "ww==");
}

TEST_F(OutputTest, EveryIdIsThereAsATextToo) {
  const auto held = Acquire("a", "60s");
  ASSERT_TRUE(held);
  const boost::json::value holder = CtlJson({"get", "a"}).at("holder");
  EXPECT_EQ(holder.at("session_id").as_string(), held->session);
  EXPECT_EQ(holder.at("token_id").as_string(), std::to_string(held->token));
  EXPECT_TRUE(holder.at("session").is_number());
  EXPECT_TRUE(CtlJson({"status"}).at(0).at("node_id").is_string());
}

TEST_F(OutputTest, PeopleSeeNoControlCharacterAndNoTwoNamesAlike) {
  ASSERT_TRUE(Acquire("a\x1b[2J", "60s"));
  ASSERT_TRUE(Acquire("a\\x1b[2J", "60s"));
  const Ended list = Ctl({"ls"});
  EXPECT_NE(list.out.find("a\\x1b[2J "), std::string::npos) << list.out;
  EXPECT_NE(list.out.find("a\\\\x1b[2J "), std::string::npos) << list.out;
  for (const Ended& ended : {list, Ctl({"run", "-n", "a\x1b[2J", "--", "true"}),
                             Ctl({"acquire", "--ttl", "\x1b[2J", "a"}), Ctl({"\x1b[2J"})})
    EXPECT_EQ((ended.out + ended.err).find('\x1b'), std::string::npos) << ended.err;
}

// A script(1) is a terminal. What it shows can be pasted into a shell.
TEST_F(OutputTest, ATerminalGetsTheNameOfAnAcquiredLockWithoutControlCharacters) {
  const Ended ended =
      RunToEnd("/usr/bin/script", {"-qec", LOCKCTL_WORD " acquire \"$NAME\"", "/dev/null"},
               {{"LOCK_ENDPOINTS", endpoints()}, {"NAME", "it's\x1b[2J"}});
  EXPECT_EQ(ended.out.find("LOCK_NAME=$'it\\'s\\033[2J'"), 0U) << ended.out;
}

// `command > full disk`, and `command | a reader that has left`.
TEST_F(OutputTest, WhatCouldNotBeWrittenIsNoSuccess) {
  ASSERT_TRUE(Acquire("a", "60s"));
  const std::string unread =
      "import os, sys; r, w = os.pipe(); os.close(r); os.dup2(w, 1); "
      "os.execv(sys.argv[1], sys.argv[1:])";
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"ls"},
                                             {"get", "a"},
                                             {"queue", "a"},
                                             {"status"},
                                             {"-o", "json", "ls"},
                                             {"--version"},
                                             {"--help"},
                                             {"run", "--help"}}) {
    std::vector<std::string> arguments = {"-c", "exec \"$0\" \"$@\" >/dev/full", LOCKCTL_PATH};
    arguments.insert(arguments.end(), words.begin(), words.end());
    EXPECT_TRUE(IsLost(RunToEnd("/bin/sh", arguments, servers()), "No space left")) << words[0];
    arguments[1] = unread;
    arguments.insert(arguments.begin(), "python3");
    EXPECT_TRUE(IsLost(RunToEnd("/usr/bin/env", arguments, servers()), "Broken pipe")) << words[0];
  }
}

// With a little less memory than it needs, it ends in an exception that nothing catches.
TEST_F(OutputTest, WhoeverRunsOutOfMemoryIsToldSo) {
  const auto run_with = [&](int kibibytes) {
    return RunToEnd("/bin/sh", {"-c", "ulimit -v $0; exec " LOCKCTL_WORD " ls; exit 1",
                                std::to_string(kibibytes)});
  };
  int enough = 1 << 20;
  int too_little = 0;
  while (enough - too_little > 16) {
    const int middle = (enough + too_little) / 2;
    (run_with(middle).exit_code == 64 ? enough : too_little) = middle;
  }
  // Addresses are drawn at random, so what one run lacked may be enough for the next.
  Ended ended = run_with(too_little);
  while (ended.exit_code == 64) ended = run_with(too_little -= 16);
  EXPECT_EQ(ended.exit_code, 128 + SIGABRT);
  EXPECT_NE(ended.err.find("terminate called"), std::string::npos) << ended.err;
  EXPECT_EQ(ended.out, "(exit 70)\n");
}

}  // namespace
}  // namespace process
