// What the holder of a lock is told when it is broken (S19). The TTL is so long that no renewal
// could tell it.
#include "tests/lockservice/lockctl/shell_fixture.h"

namespace process::lockctl_breaks_test {
namespace {

class CtlBreaksTest : public ShellTest {};

TEST_F(CtlBreaksTest, S19_ARunHearsOfABreakLongBeforeItsRenewal) {
  const auto plain = Holding("run --ttl 1h a");
  const auto removed = Holding("run --ttl 1h b");
  const auto row = Holding("run --ttl 1h --tree db/t");
  const auto reader = Holding("run --ttl 1h -s r");
  const auto other_reader = Holding("run --ttl 1h -s r");
  Expect("lockctl break --reason hangs a; lockctl break --reason gone --now b", 0);
  Expect("lockctl break --reason all db; lockctl break --reason one r --token " + reader->Out(), 0);
  ExpectEnd(*plain, 75, "lost a: it was broken (hangs)*had ended before");
  ExpectEnd(*removed, 75, "lost b: it was broken (gone)*RAN ON");
  ExpectEnd(*row, 75, "lost db/t: it was broken (all)");
  ExpectEnd(*reader, 75, "broken (one)");
  EXPECT_EQ(CtlJson({"ls"}).as_array().size(), 1U);
  EXPECT_FALSE(other_reader->HasEnded());
}

TEST_F(CtlBreaksTest, S19_ACommandIsEndedAtItsMaxHold) {
  Expect("lockctl run --ttl 1h --max-hold 0.1 a -- sleep 600", 75, "broken (max-hold)*had ended");
  Expect("lockctl history a; lockctl get a", 0, "broken*reason: max-hold*a: free");
  Expect("lockctl run --max-hold 1h a -- true", 0);
}

TEST_F(CtlBreaksTest, S19_ACommandThatEndsBeforeItsRunHearsOfABreakAtOnceIsNoSuccess) {
  Expect("lockctl run a -- lockctl break --now --reason gone a", 75,
         "lost a*broken (gone)*ON when");
  Expect("lockctl run --durable --owner me a -c 'lockctl break --now --reason gone a; false'", 75,
         "lost a*broken (gone)");
}

// Either the command or the watch may be first. The words and the exit code must agree on which.
TEST_F(CtlBreaksTest, S19_ABreakThatLetsTheCommandEndIsNamed) {
  const auto expect_named = [&](std::vector<std::string> words, int status) {
    words.insert(
        words.end(),
        {"a", "-c", LOCKCTL_WORD " break --reason late a; exit " + std::to_string(status)});
    const Ended ended = Ctl(words);
    const bool was_first = ended.err.find("a was broken (late), but was held") != std::string::npos;
    const bool was_told = ended.err.find("lost a: it was broken (late)") != std::string::npos;
    EXPECT_NE(was_first, was_told) << ended.err;
    EXPECT_EQ(ended.exit_code, was_first ? status : 75) << ended.err;
    EXPECT_EQ(ended.err.find("stays held"), std::string::npos) << ended.err;
    Expect("lockctl get a", 0, "free");
  };
  expect_named({"run"}, 0);
  expect_named({"run", "--durable", "--owner=me"}, 3);
}

TEST_F(CtlBreaksTest, S19_ACommandThatIgnoresTermIsSaidToHaveEndedByItself) {
  const auto run = Spawn(
      "lockctl run --ttl 1h --kill-grace 10m a -c 'trap \"echo term\" TERM; echo in; "
      "until test -e go; do sleep 0.05; done; exit 4'");
  ASSERT_TRUE(run->AwaitOut("in"));
  Expect("lockctl break --reason hangs a", 0);
  ASSERT_TRUE(run->AwaitOut("term"));
  WriteAll(dir() / "go", "");
  ExpectEnd(*run, 75, "had ended before*got TERM, but ended by itself with 4");
}

// In these two tests a second run is the clock: it begins later, and is ended in the same way.
TEST_F(CtlBreaksTest, S19_AJobThatHasReleasedItsLockOutlastsItsMaxHold) {
  const auto run = Spawn(
      "lockctl run --ttl 1h --max-hold 3 a -c 'lockctl release a; "
      "until test -e go; do sleep 0.05; done'");
  ASSERT_TRUE(run->AwaitOut("released"));
  Expect("lockctl run --max-hold 3.5 b -- sleep 600", 75);
  WriteAll(dir() / "go", "");
  ExpectEnd(*run, 0);
}

TEST_F(CtlBreaksTest, S20_AJobThatHasReleasedItsLockOutlastsABreakOfItsMinHold) {
  const auto run = Spawn(
      "lockctl run --ttl 1h --min-hold 1h a -c 'lockctl release a; "
      "lockctl break --reason again a; until test -e go; do sleep 0.05; done'");
  ASSERT_TRUE(run->AwaitOut("a broken"));
  Expect("lockctl run --ttl 1h a -c 'lockctl break --reason clock a; exec sleep 600'", 75);
  WriteAll(dir() / "go", "");
  ExpectEnd(*run, 0);
  EXPECT_EQ(run->Err(), "");
}

// The stopped server leaves the session with less than half of its TTL, so the watch withdraws.
TEST_F(CtlBreaksTest, S19_ARunOutlastsAServerThatIsSlowForHalfOfItsTtl) {
  const auto run = Holding("run --ttl 12 --kill-grace 0.1 a");
  node(0).Signal(SIGSTOP);
  Expect("lockctl --patience 6.2 get a", 69);
  node(0).Signal(SIGCONT);
  Expect("lockctl break --reason hangs a", 0);
  ExpectEnd(*run, 75, "it was broken (hangs)");
}

TEST_F(CtlBreaksTest, S28_ABreakOfAnAncestorCountsTheGrantsBelowIt) {
  Expect("lockctl acquire --tree db/1; lockctl acquire --tree db/2; lockctl acquire -s x", 0);
  Expect("lockctl break --reason all db", 0, "db broken: 2 grants, on all of their names");
  Expect("lockctl ls db/", 0, "db/1 *broken*db/2 *broken");
  Expect("lockctl -o json break --now --reason one x", 0, R"("pending":0,"grants":1)");
}

TEST_F(CtlBreaksTest, S30_AScriptWhoseLockIsBrokenSaysWhyAndFreesItsOtherLocks) {
  Expect("mkfifo in", 0);
  for (const std::string how : {"", "--now"}) {
    const auto script = Spawn("lockctl txn --ttl 1h - <>in");
    Expect(R"(printf 'acquire a\nset v 1\nacquire b\n' >in)", 0);
    ASSERT_TRUE(script->AwaitOut("acquired b"));
    Expect("lockctl break --reason hangs b " + how + "; echo commit >in", 0);
    ExpectEnd(*script, 75, "nothing was written: b was broken (hangs)");
    Expect("lockctl get a; lockctl value get v", 1, "a: free");
  }
}

TEST_F(CtlBreaksTest, S30_AScriptWhoseSessionHasExpiredSaysThatNothingWasWritten) {
  Expect("mkfifo in", 0);
  const auto script = Spawn("lockctl txn --ttl 3 - <>in");
  Expect(R"(printf 'set v 1\nacquire a\n' >in)", 0);
  ASSERT_TRUE(script->AwaitOut("acquired a"));
  script->Signal(SIGSTOP);
  Await("lockctl get a | grep free");
  script->Signal(SIGCONT);
  Expect("echo commit >in", 0);
  ExpectEnd(*script, 75, "nothing was written: the session has expired");
}

TEST_F(CtlBreaksTest, S19_RenewAndReleaseSayThatABrokenLockIsStillHeldAndWhy) {
  Expect("lockctl acquire --ttl 1h a >1; lockctl break --reason hangs a", 0);
  Expect("set -a; . ./1; lockctl renew", 75, "a was broken (hangs), and is held*release it");
  Expect("set -a; . ./1; lockctl release a", 75, "a was broken (hangs); a was held until this");
  Expect("lockctl get a", 0, "free");
}

TEST_F(CtlBreaksTest, S19_RenewAndReleaseSayThatALockWasTakenAwayAtOnceAndWhy) {
  Expect("lockctl acquire --ttl 1h a >1; lockctl break --now --reason gone a", 0);
  Expect("set -a; . ./1; lockctl renew", 75, "a was broken (gone), and somebody else may hold it");
  Expect("set -a; . ./1; lockctl release a", 1, "it was broken (gone), and is free");
}

}  // namespace
}  // namespace process::lockctl_breaks_test
