// `lockctl value`, `txn` and `watch`, and stale reads.
#include <array>

#include "tests/lockservice/lockctl/shell_fixture.h"

namespace process::lockctl_values_test {
namespace {

class CtlValuesTest : public ShellTest {};

TEST_F(CtlValuesTest, S27_AVersionNeverComesBack) {
  Expect("lockctl value set --if-version 0 a A >v; lockctl value delete --if-version $(<v) a", 0);
  Expect("lockctl value get a", 1, "no value");
  Expect("lockctl value set a A; lockctl value set --if-version $(<v) a B", 1, "has version");
  Expect("lockctl value add n; lockctl value add n -- -5", 0, "1\n-4\n");
  Expect("lockctl value add a", 64, "not a decimal number");
  Expect("lockctl value ls", 0, "a *A\nn *-4\n");
}

TEST_F(CtlValuesTest, ANegativeNumberIsNoOption) {
  Expect("lockctl value add n -1; lockctl value add n -20 -o json", 0, "-1\n*\"sum\":-21");
  Expect("lockctl value set t -x", 64, "say lockctl value set t -- -x");
}

TEST_F(CtlValuesTest, ADeleteSaysWhetherThereWasAValue) {
  Expect("lockctl value set a 1; lockctl value delete a; lockctl value delete a", 0,
         "a deleted\nthere was no value a\n");
  EXPECT_FALSE(CtlJson({"value", "delete", "a"}).at("deleted").as_bool());
}

TEST_F(CtlValuesTest, S30_AScriptReadsWhatItHasAdded) {
  WriteAll(dir() / "t", "add n 5\nget n\ncommit\nadd n -7\nget n\ndiscard\nget n\ncommit\n");
  Expect("lockctl txn t", 0, "value: 5\n*sum 5\n*value: -2\ndiscarded\n*value: 5\n");
  Expect("lockctl value set n blue; lockctl txn t", 64, "not a decimal number");
}

TEST_F(CtlValuesTest, S30_AScriptSaysWhetherAValueExists) {
  WriteAll(dir() / "t", "get a\nset a ''\nget a\ncommit\nif-absent a\ncommit\n");
  Expect("lockctl txn t", 1,
         "a version 0, no such value\ngot a version 0, value: \n*a: the value exists");
}

TEST_F(CtlValuesTest, S24_ABackupCountsWhatARestoreBringsBack) {
  Expect("lockctl acquire a; lockctl acquire --durable --owner me b", 0);
  Expect("lockctl value set x 1; lockctl value set y 2; lockctl snapshot save f", 0);
  Expect("lockctl snapshot show f", 0, "brings back 1 durable lock and 2 values");
  Expect("lockctl -o json snapshot show f", 0, R"("durable_locks":1,"durable_values":2)");
}

TEST_F(CtlValuesTest, AValueKeepsItsBytes) {
  Expect(
      R"(printf 'a\0\377\r\n' >f; lockctl value set --file - a <f; lockctl value get a | cmp - f)",
      0);
  Expect("lockctl value set --file /dev/zero a", 64, "at most 65536");
  Expect("lockctl value set --file none a", 66);
}

TEST_F(CtlValuesTest, S29_AWriteWithATokenNeedsItsLock) {
  Expect("lockctl acquire --note ann a >1; lockctl value set a 1", 1, "held by session * for *ann");
  Expect("set -a; . ./1; lockctl value set --token $LOCK_TOKEN a 1; lockctl release a", 0);
  Expect(". ./1; lockctl value set --lock a --token $LOCK_TOKEN b 2", 1, "does not hold");
}

TEST_F(CtlValuesTest, S29_AScriptIsReadAsPeopleSaveIt) {
  WriteAll(dir() / "t",
           "\xef\xbb\xbf# a comment\r\n\r\n\tset 'a b' \"x\\ty #\" # too\radd n +2\r\ncommit");
  Expect("lockctl txn t; lockctl txn - <t; cat t | lockctl txn -", 0, "sum 2*sum 4*sum 6");
  EXPECT_EQ(Ctl({"value", "get", "a b"}).out, "x\ty #");
  Expect("iconv -f UTF-8 -t UTF-16 t | lockctl txn -", 64, "save the file as UTF-8");
}

TEST_F(CtlValuesTest, S29_AScriptThatFailsWritesNothing) {
  Expect(R"(printf 'set a 1\r\ncommit\r\nset b 1 2\r\n' >t; lockctl txn t)", 64,
         "t:3: say set NAME VALUE");
  Expect("echo set a 1 | lockctl txn -", 64, "must end with commit");
  Expect(R"(printf 'set a 1\nif-version b 7\ncommit' | lockctl txn -)", 1,
         "nothing was written: b");
  Expect(
      R"(lockctl acquire --note ann l; printf 'set a 1\nacquire l nowait\ncommit' | lockctl txn -)",
      1, "l is held*ann");
  Expect("lockctl value get a", 1);
}

TEST_F(CtlValuesTest, S29_AnEndlessTransactionIsRefusedAtTheLineThatPassesALimit) {
  Expect("yes 'if-absent a' | lockctl txn -", 64, "stdin:1025: a transaction has at most 1024");
  Expect(R"(for i in 1 2 3; do printf 'set k%s %060000d\n' $i 0; done | lockctl txn -)", 64,
         "stdin:2: a transaction has at most 82432 bytes");
  Expect("tr '\\0' a </dev/zero | lockctl txn -", 64, "a line has at most 262144 bytes");
}

TEST_F(CtlValuesTest, S29_TheLimitsCountWhatEachCommitCarries) {
  Expect("(yes $'set a 1\\nget a' | head -n 2200; echo commit) | lockctl txn - >out", 0);
  Expect("(seq -f 'delete %.0f' 1024; echo commit) >t; cat t t | lockctl txn -", 0);
  Expect(R"(printf 'set a %065536d\nset b %016800d\ncommit\n' 0 0 | lockctl txn -)", 0);
}

TEST_F(CtlValuesTest, VariablesAndOptionsMayEndAsLinesDo) {
  Expect(R"(printf 'secret\r\n' >token; printf 'LOCK_AUTH_FILE=token\r\nLOCK_TLS=\r\n' >env)", 0);
  Expect(R"(set -a; . ./env; lockctl -o $'json\r' value set a 1)", 0, R"("version":)");
  Expect(R"(lockctl --auth-file $'token\r\n' value get a)", 0, "1");
  Expect(R"(LOCK_AUTH=$'one\ntwo' lockctl value get a)", 64, "LOCK_AUTH: must have one line");
  Expect(R"(LOCK_AUTH=$(printf %01024d 0)$'\r\n' lockctl value get a)", 0, "1");
}

TEST_F(CtlValuesTest, S24_ABackupGoesToAPipe) {
  Expect("for i in 1 2 3; do lockctl value set $i $(printf %060000d 0); done", 0);
  Expect("set -o pipefail; lockctl snapshot save - | cat >piped", 0, "saved after command");
  Expect("lockctl -o json snapshot save /dev/stdout >redirected", 0);
  Expect("mkfifo fifo; cat fifo >named & lockctl snapshot save fifo; wait $!", 0, "fifo: saved");
  for (const std::string file : {"piped", "redirected", "named"})
    Expect("lockctl snapshot show " + file, 0, "whole*and 3 values");
  Expect("set -o pipefail; lockctl snapshot save - | head -c 100000 >cut", 74, "is cut off");
  Expect("lockctl snapshot show cut", 65);
  Expect("lockctl snapshot show - <piped", 64, "write it to a file first");
}

// ZooKeeper's recipe: begin, acquire, commit, notify, discard.
TEST_F(CtlValuesTest, S30_CommitFreesAndNotifiesOnceAndDiscardFreesWithoutEffect) {
  Expect("mkfifo in; lockctl value set data old >v", 0);
  const auto writer = Spawn("lockctl txn - <>in");
  Expect(
      R"(printf 'begin\nacquire l\nset data no\ndiscard\nbegin\nacquire l\nset data new\nget x\n' >in)",
      0);
  ASSERT_TRUE(writer->AwaitOut("got x"));
  WriteAll(dir() / "t", "begin\nacquire l shared\nget data\ncommit\n");
  const std::array readers{Spawn("lockctl txn t"), Spawn("lockctl txn t")};
  const std::string watch = "lockctl watch --from $(<v) --count 2 data";
  const std::array watchers{Spawn(watch), Spawn(watch)};
  Await("lockctl get l | grep '2 waiting'");
  Expect("echo commit >in", 0);
  for (const auto& reader : readers) ExpectEnd(*reader, 0, "value: new\ncommitted");
  Expect("lockctl value delete data; lockctl get l", 0, "free");
  for (const auto& watcher : watchers) ExpectEnd(*watcher, 0, "put data*value: new\n*deleted data");
}

TEST_F(CtlValuesTest, S21_ADeadlockEndsOneScriptAndASignalFreesTheLocksOfAnother) {
  Expect("mkfifo 1 2", 0);
  const auto first = Spawn("lockctl txn - <>1");
  const auto second = Spawn("lockctl txn - <>2");
  Expect("echo acquire a >1; echo acquire b >2", 0);
  ASSERT_TRUE(first->AwaitOut("acquired") && second->AwaitOut("acquired"));
  Expect("echo acquire b >1", 0);
  Await("lockctl get b | grep '1 waiting'");
  Expect("echo acquire a >2", 0);
  ExpectEnd(*second, 1, "deadlock");
  ASSERT_TRUE(first->AwaitOut("acquired b"));
  first->Signal(SIGTERM);
  ExpectEnd(*first, 128 + SIGTERM);
  EXPECT_TRUE(CtlJson({"ls"}).as_array().empty());
}

TEST_F(CtlValuesTest, S13_AWatchOutlastsItsServerAndCanBeResumed) {
  Expect("lockctl value set j/0 early", 0);
  const auto watch = Spawn("lockctl watch --count 3 j/");
  ASSERT_TRUE(watch->AwaitErr("watching from"));
  Expect("lockctl value set j/a 1; lockctl value set other 1", 0);
  KillNode(0);
  StartNode(0);
  Expect("lockctl run j/b -- true", 0);
  ExpectEnd(*watch, 0, "put j/a*granted j/b*released j/b");
  const std::string first = watch->Out().substr(0, watch->Out().find(' '));
  EXPECT_EQ(CtlJson({"watch", "--from", first, "--count", "1", "j/"}).at("change").as_string(),
            "granted");
  EXPECT_TRUE(Spawn("lockctl watch --state j/")->AwaitOut("value j/0"));
}

TEST_F(CtlValuesTest, S13_AWatchSaysThatEventsAreForgottenAndShowsTheState) {
  Expect("lockctl value set j/a old >v; lockctl value set j/a new", 0);
  Expect(R"sh(yes "$(printf 'set big %065536d\ncommit' 0)" | head -n 2060 | lockctl txn -)sh", 0);
  Expect("lockctl watch --from $(<v) --count 1 j/", 0, "compacted\n*value j/a*new*forgotten");
  Expect("lockctl history j/a", 0, "earlier events");
}

class CtlStaleTest : public ShellTest {
  [[nodiscard]] std::size_t NodeCount() const override { return 3; }
};

TEST_F(CtlStaleTest, S23_AServerWithoutAMajorityAnswersWithIndexAndAge) {
  Expect("lockctl value set a blue; lockctl acquire a >1", 0);
  const std::size_t leader = Leader();
  Expect("lockctl get a --endpoints " + endpoint(leader), 0);
  KillNode((leader + 1) % 3);
  KillNode((leader + 2) % 3);
  Expect("lockctl --patience 0.2 value get a", 69, "--local reads");
  Expect("lockctl value get --stale a", 0, "blue*stale read at index *, at most * old");
  for (const std::string read :
       {"get a", "ls", "queue a", "why a", "history a", "value ls", "check a $LOCK_TOKEN"})
    Expect(". ./1; lockctl -o json " + read + " --stale", 0, R"("stale":{"index":*"age_ms":)");
}

TEST_F(CtlStaleTest, R2_TheAgeGrowsOnceTheMajorityIsLost) {
  const std::size_t survivor = (Leader() + 1) % 3;
  const std::string ctl = "lockctl --endpoints " + endpoint(survivor);
  const std::string age =
      "$(" + ctl + R"( -o json get --local a | sed 's/.*"age_ms":\([0-9]*\).*/\1/'))";
  Expect("lockctl acquire a", 0);
  Expect(ctl + " get --max-age 0 a", 0, "held by*linearizable read at index");
  KillNode((survivor + 1) % 3);
  KillNode((survivor + 2) % 3);
  const auto lost_at = Clock::now();
  Expect("echo " + age + " >first; test $(<first) -gt 0", 0);
  Await("test " + age + " -gt $(($(<first) + 100))");
  Expect(ctl + " --patience 0.2 get a", 69, "--local reads");
  Expect(ctl + " --patience 0.2 get --max-age 100ms a", 69, "its state may be too old");
  const auto alone_for = std::chrono::floor<milliseconds>(Clock::now() - lost_at);
  Expect("test " + age + " -ge " + std::to_string(alone_for.count()), 0);
  Expect(ctl + " get --max-age 1h a", 0, "held by*stale read at index *, at most * old");
  Expect(ctl + " check --local a 1", 64, "is not for check");
}

}  // namespace
}  // namespace process::lockctl_values_test
