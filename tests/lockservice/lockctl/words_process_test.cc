// lockctl's command line: what is clear is accepted, what is not is refused with the cause and the
// right form. No server runs here: who gets as far as looking for one ends with 69.
#include "tests/lockservice/process_cluster.h"

namespace process {
namespace {

using ::testing::AssertionFailure;
using ::testing::AssertionResult;
using ::testing::AssertionSuccess;

class WordsTest : public ProcessTest {
 protected:
  Ended Ctl(std::vector<std::string> arguments, const Environment& more = {}) {
    Environment environment = {{"LOCK_ENDPOINTS", nobody_}};
    environment.insert(environment.end(), more.begin(), more.end());
    arguments.insert(arguments.begin(), "--patience=0.1");
    return RunToEnd(LOCKCTL_PATH, std::move(arguments), environment);
  }

  AssertionResult IsUnderstood(const std::vector<std::string>& arguments,
                               const Environment& more = {}) {
    const Ended ended = Ctl(arguments, more);
    if (ended.exit_code == 69) return AssertionSuccess();
    return AssertionFailure() << "exit code " << ended.exit_code << ", stderr: " << ended.err;
  }
  AssertionResult IsRefused(const std::vector<std::string>& arguments, const std::string& message,
                            const Environment& more = {}) {
    const Ended ended = Ctl(arguments, more);
    if (ended.exit_code == 64 && ended.err.find(message) != std::string::npos)
      return AssertionSuccess();
    return AssertionFailure() << "exit code " << ended.exit_code << ", stderr: " << ended.err;
  }

  const std::string nobody_ = "127.0.0.1:" + std::to_string(FreePorts(1)[0]);
};

// ---- commands and operands ------------------------------------------------------------------

TEST_F(WordsTest, AnUnknownCommandIsToldWhichThereAre) {
  EXPECT_TRUE(IsRefused({"nonsense"}, "no command \"nonsense\"; there are run, acquire"));
  EXPECT_TRUE(IsRefused({}, "--help"));
}

TEST_F(WordsTest, ANameMayBeginWithADashAfterTwo) {
  EXPECT_TRUE(IsUnderstood({"get", "--", "-job"}));
  EXPECT_TRUE(IsUnderstood({"run", "--", "-job", "--", "true"}));
  EXPECT_TRUE(IsRefused({"get", "-job"}, "lockctl get -- -job"));
}

TEST_F(WordsTest, ANameMayBeACommands) { EXPECT_TRUE(IsUnderstood({"get", "run"})); }

TEST_F(WordsTest, TheCommandToRunGoesAfterDashes) {
  EXPECT_TRUE(IsRefused({"run", "a", "ls", "-l", "x y"}, " a -- ls -l 'x y'"));
  EXPECT_TRUE(IsRefused({"run", "-n", "-w", "5", "a", "ls"}, " -n -w 5 a -- ls"));
  EXPECT_TRUE(IsRefused({"run", "my", "lock", "--", "true"}, "what is lock before --"));
  EXPECT_TRUE(IsRefused({"run", "--", "true"}, "NAME is missing"));
  EXPECT_TRUE(IsRefused({"run", "a"}, "no command; say lockctl run [OPTION...] NAME -- CMD"));
  EXPECT_TRUE(IsRefused({"guard", "file", "--", "true"}, "TOKEN is missing"));
}

TEST_F(WordsTest, EmptyAndSurplusOperandsAreRefused) {
  EXPECT_TRUE(IsRefused({"get", ""}, "NAME: is empty"));
  EXPECT_TRUE(IsRefused({"get"}, "NAME is missing"));
  EXPECT_TRUE(IsRefused({"get", "my", "lock"}, "what is lock"));
  EXPECT_TRUE(IsRefused({"status", "a"}, "what is a ?; say lockctl status\n"));
  EXPECT_TRUE(IsRefused({"acquire", std::string(513, 'x')}, "at most 512"));
}

// ---- flock(1)'s letters ---------------------------------------------------------------------

TEST_F(WordsTest, TakesTheLettersOfFlockThatMeanSomething) {
  for (const char* letters :
       {"-x", "-e", "--exclusive", "-n", "--nb", "--nonblock", "-xn", "-w1.5", "--wait=0",
        "--timeout=1", "--verbose", "-nE9", "--conflict-exit-code=9"})
    EXPECT_TRUE(IsUnderstood({"run", letters, "a", "--", "true"})) << letters;
  EXPECT_TRUE(IsUnderstood({"run", "-n", "-w", "5", "a", "--", "true"}));
  EXPECT_TRUE(IsUnderstood({"run", "a", "-c", "true && true"}));
}

TEST_F(WordsTest, RefusesTheOthersByName) {
  EXPECT_TRUE(IsUnderstood({"run", "-s", "a", "--", "true"}));
  EXPECT_TRUE(IsRefused({"run", "-u", "a", "--", "true"}, "lockctl release"));
  EXPECT_TRUE(IsRefused({"run", "-F", "a", "--", "true"}, "-F: lockctl must go on"));
  EXPECT_TRUE(IsRefused({"run", "--close", "a", "--", "true"}, "--close: the lock is held until"));
  EXPECT_TRUE(IsRefused({"run", "-o", "a", "--", "true"}, "flock(1)'s -o"));
  EXPECT_TRUE(IsUnderstood({"run", "-o", "json", "a", "--", "true"}));
}

// ---- numbers and durations ------------------------------------------------------------------

TEST_F(WordsTest, ABareDurationIsSecondsAndUnitsMayBeJoined) {
  for (const char* text : {"5", "1.5", "010", "500ms", "5s", "2m", "1h30m", "1d", "10 min", " 5 "})
    EXPECT_TRUE(IsUnderstood({"acquire", "--ttl", text, "a"})) << text;
  for (const char* text : {"", "soon", "-5", "5 fortnights", "1h30", "1,5", "inf", "nan", "0x10"})
    EXPECT_TRUE(IsRefused({"acquire", "--ttl", text, "a"}, "--ttl: ")) << text;
}

TEST_F(WordsTest, NumbersAreDecimalAndFitWhatTheyAreFor) {
  const std::string mark = dir() / "mark";
  EXPECT_EQ(Ctl({"guard", mark, "010", "--", "true"}).exit_code, 0);
  EXPECT_EQ(Ctl({"guard", mark, "9", "--", "true"}).exit_code, 1) << "010 is ten, not eight";
  EXPECT_EQ(Ctl({"guard", mark, "0xb", "--", "true"}).exit_code, 0);
  EXPECT_TRUE(IsRefused({"guard", mark, "99999999999999999999", "--", "true"}, "TOKEN: "));
  EXPECT_TRUE(IsRefused({"guard", mark, "-1", "--", "true"}, "unknown option -1"));
  EXPECT_TRUE(IsRefused({"guard", mark, "", "--", "true"}, "unset?"));
  EXPECT_TRUE(IsRefused({"renew", "--session=-1"}, "--session: "));
  EXPECT_TRUE(IsRefused({"run", "-E", "256", "a", "--", "true"}, "-E: \"256\" is more than 255"));
}

TEST_F(WordsTest, ASessionOrTokenMayComeFromTheEnvironment) {
  EXPECT_TRUE(IsUnderstood({"release", "a"}, {{"LOCK_SESSION", "5"}, {"LOCK_TOKEN", "6"}}));
  EXPECT_TRUE(
      IsRefused({"release", "--session=5", "a"}, "LOCK_TOKEN is empty", {{"LOCK_TOKEN", ""}}));
  EXPECT_TRUE(IsRefused({"release", "--session=5", "--token=", "a"}, "unset?"));
  EXPECT_TRUE(IsRefused({"renew"}, "LOCK_SESSION: \"x\" is not", {{"LOCK_SESSION", "x"}}));
}

// Scripts have them; some only worked by chance.
TEST_F(WordsTest, TakesEveryFormThatWasReleased) {
  for (const char* line :
       {"-o 1 get a", "-ojson get a", "get a --output=json", "run -nE9 a -- true",
        "run -w 1e0 a -- true", "run -w .5 a -- true", "run --nonblock=true a -- true",
        "run --exclusive=true a -- true", "run -E 0x10 a -- true", "run -E +5 a -- true",
        "run a -n -- true", "run a --note x --kill-grace 1 -- true", "acquire a --ttl 5 --",
        "renew --session 0x10", "release --session 5 --token 0x6 a", "check a 0", "ls --"}) {
    std::istringstream words(line);
    const std::vector<std::string> arguments{std::istream_iterator<std::string>(words), {}};
    EXPECT_TRUE(IsUnderstood(arguments)) << line;
  }
}

// ---- servers --------------------------------------------------------------------------------

TEST_F(WordsTest, ServersMayBeListedWithSpaces) {
  for (const std::string& text : {nobody_ + ", " + nobody_, " " + nobody_ + " ", nobody_ + ",",
                                  nobody_ + "\r\n" + nobody_, "\xef\xbb\xbf" + nobody_}) {
    const Ended ended = Ctl({"--endpoints", text, "get", "a"});
    EXPECT_EQ(ended.exit_code, 69) << ended.err;
    EXPECT_NE(ended.err.find("at " + nobody_), std::string::npos) << ended.err;
  }
}

TEST_F(WordsTest, AWrongAddressIsRefusedForWhatItIs) {
  const auto refuses = [&](const std::string& endpoint, const std::string& message) {
    return IsRefused({"--endpoints", endpoint, "get", "a"}, message);
  };
  EXPECT_TRUE(refuses("http://127.0.0.1:1/x", "is a URL; say 127.0.0.1:1"));
  EXPECT_TRUE(refuses("::1:7201", "as in [::1]:7400"));
  EXPECT_TRUE(refuses("[::1]", "has no port"));
  EXPECT_TRUE(refuses("db1", "has no port"));
  EXPECT_TRUE(refuses("\"" + nobody_ + "\"", "without quotes"));
  EXPECT_TRUE(refuses(nobody_ + ";" + nobody_, "has a ; in it"));
  EXPECT_TRUE(refuses("127.0.0.1:0", "port 0"));
  EXPECT_TRUE(IsRefused({"get", "a"}, "LOCK_ENDPOINTS: ", {{"LOCK_ENDPOINTS", "a:b"}}));
}

// ---- help -----------------------------------------------------------------------------------

TEST_F(WordsTest, TheHelpFitsOnOneScreen) {
  const Ended help = Ctl({"--help"});
  EXPECT_EQ(help.exit_code, 0);
  EXPECT_LE(std::count(help.out.begin(), help.out.end(), '\n'), 40) << help.out;
  EXPECT_NE(help.out.find("Examples:"), std::string::npos);
}

TEST_F(WordsTest, ACommandsHelpIsItsOwn) {
  for (const std::string command :
       {"run", "acquire", "renew", "release", "get", "ls", "queue", "check", "status", "guard"}) {
    const Ended help = Ctl({command, "--help"});
    EXPECT_EQ(help.exit_code, 0);
    EXPECT_EQ(help.out.find("Usage: lockctl " + command), 0U) << help.out;
    EXPECT_NE(help.out.find("Examples:\n"), std::string::npos) << help.out;
    EXPECT_NE(help.out.find("Exit codes:\n"), std::string::npos) << help.out;
    EXPECT_EQ(Ctl({"help", command}).out.size(), help.out.size());
  }
  EXPECT_NE(Ctl({"run", "--help"}).out.find("NAME -- CMD..."), std::string::npos);
  EXPECT_NE(Ctl({"run", "--help"}).out.find("(seconds; default 20s)"), std::string::npos);
  EXPECT_NE(Ctl({"acquire", "--help"}).out.find("(seconds; default 60s)"), std::string::npos);
}

TEST_F(WordsTest, SaysItsVersion) { EXPECT_EQ(Ctl({"--version"}).out.find("lockctl "), 0U); }

// ---- what a shell evaluates -----------------------------------------------------------------

TEST_F(WordsTest, AScriptThatEvaluatesAnErrorFails) {
  const auto goes_on = [&](const std::string& words, const char* shell) {
    const std::string script =
        "eval \"$(" LOCKCTL_WORD " --patience 0.1 " + words + ")\" || exit; echo went on";
    const Ended ended = RunToEnd(shell, {"-c", script}, {{"LOCK_ENDPOINTS", nobody_}});
    return ended.out.find("went on") != std::string::npos || ended.exit_code == 0;
  };
  for (const char* shell : {"/bin/sh", "/bin/bash"})
    for (const char* words :
         {"acquire a", "acquire --ttl soon a", "acquire", "acquire --nonsense a", "aquire a", "",
          "--endpoints x acquire a", "acquire a b", "-o nothing acquire a"})
      EXPECT_FALSE(goes_on(words, shell)) << shell << ": " << words;
}

TEST_F(WordsTest, OnlyWhatMayBeEvaluatedGetsTextForIt) {
  EXPECT_EQ(Ctl({"get", "a"}).out, "");
  EXPECT_EQ(Ctl({"-o", "json", "acquire", "a"}).out, "");
  EXPECT_EQ(Ctl({"acquire", "a"}).out, "(exit 69)\n");
}

}  // namespace
}  // namespace process
