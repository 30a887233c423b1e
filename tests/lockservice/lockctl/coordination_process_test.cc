// `lockctl elect`, `barrier` and `latch`, and the examples.
#include <array>

#include "tests/lockservice/lockctl/shell_fixture.h"

namespace process::lockctl_coordination_test {
namespace {

class CtlCoordinationTest : public ShellTest {};

TEST_F(CtlCoordinationTest, AnObserverSeesTheJobMoveWhenItsLeaderDies) {
  const auto observer = Spawn("lockctl elect --observe --count 4 job");
  ASSERT_TRUE(observer->AwaitOut("nobody leads"));
  const auto first = Holding("elect --ttl 3 --note ann job");
  const auto second = Spawn("lockctl elect --note bob job -- echo leads");
  Await("lockctl get job | grep '1 waiting'");
  first->Signal(SIGKILL);
  ExpectEnd(*second, 0, "leads");
  ExpectEnd(*observer, 0, "nobody*generation*ann*generation*bob*nobody");
}

TEST_F(CtlCoordinationTest, ABarrierCountsOnlyThoseWhoStillWait) {
  const auto leaving = Spawn("lockctl barrier b 2");
  Await("lockctl value ls | grep b/party");
  Expect("lockctl barrier b 3", 64, "others wait for 2");
  leaving->Signal(SIGTERM);
  ExpectEnd(*leaving, 128 + SIGTERM);
  Expect("lockctl barrier -w 0.1 b 2", 1, "timed out");
  Expect("lockctl barrier b 2 >1 & lockctl barrier b 2 >2; wait $!; cmp 1 2", 0);
}

TEST_F(CtlCoordinationTest, ALatchOpensAfterItsStepsUntilItIsReset) {
  const auto waiter = Spawn("lockctl latch wait l 2");
  Expect("lockctl latch down l 2; lockctl latch wait -w 0 l 2", 1, "1 step left");
  Expect("lockctl latch down l 2", 0, "open");
  ExpectEnd(*waiter, 0);
  Expect("lockctl latch reset l; lockctl latch get l 2", 0, "2 steps left");
  Expect("lockctl value set v blue; lockctl latch reset v", 64, "not a number");
  Expect("lockctl value get v", 0, "blue");
}

TEST_F(CtlCoordinationTest, AResetLeavesACounterAloneThatNoLatchHasMade) {
  Expect("lockctl value set stock 4711; lockctl latch reset stock", 64, "not known to be a latch");
  Expect("lockctl latch down stock 8; lockctl latch reset stock 8", 64, "4712 is not known");
  Expect("lockctl latch down l 2; lockctl value set l 1; lockctl latch reset l", 64, "1 is not");
  Expect("lockctl value get stock; lockctl value get l", 0, "47121");
}

// Clients before release 0.3 count a latch down as `value add` does.
TEST_F(CtlCoordinationTest, AResetTakesALatchWithoutATallyIfItFitsTheCount) {
  Expect("lockctl value add old; lockctl latch down old 2; lockctl latch reset old", 64, "0.3");
  Expect("lockctl latch reset old 2; lockctl latch reset old", 0);
  EXPECT_TRUE(CtlJson({"value", "ls"}).as_array().empty());
  Expect("n=$(printf %0512d 0); lockctl latch down $n 1; lockctl latch reset $n 1", 0, "reset");
}

// At full priority, so many processes would hold up the tests that run beside this one.
TEST_F(CtlCoordinationTest, TheExampleRunsAHundredWorkersOnFivePlaces) {
  Expect("nice '" QUORATE_SOURCE_DIR "/lockservice/lockctl/examples/five_at_a_time' >out", 0);
  Expect("grep -c 'at place [0-4]$' out", 0, "100\n");
}

TEST_F(CtlCoordinationTest, TheExampleRestartsOneMachineAtATimeBetweenTwoBarriers) {
  Expect("'" QUORATE_SOURCE_DIR "/lockservice/lockctl/examples/rolling_restart'", 0,
         "version*version*version*down*is up*down*is up*down*is up*features*features*features");
}

// Patience and TTL are longer than any test waits.
class CtlMinorityTest : public ShellTest {
 protected:
  [[nodiscard]] std::size_t NodeCount() const override { return 3; }

  std::unique_ptr<Process> Waiting(const std::string& words) {
    return Spawn("lockctl --patience 1h " + words + " --ttl 1h");
  }
  void KillMajority() {
    KillNode(0);
    KillNode(1);
  }
};

TEST_F(CtlMinorityTest, AWaitThatFindsNoMajorityEndsWithItsTime) {
  WriteAll(dir() / "t", "acquire a\ncommit\n");
  KillMajority();
  const std::array waits{Waiting("barrier -w 0.1 b 2"), Waiting("latch wait -w 0.1 l 1"),
                         Waiting("txn -w 0.1 t")};
  for (const auto& wait : waits) ExpectEnd(*wait, 69, "no leader answers");
}

TEST_F(CtlMinorityTest, AWaitThatLosesItsMajorityEndsWithItsTime) {
  WriteAll(dir() / "t", "acquire a\ncommit\n");
  Expect("mkfifo in; lockctl acquire --ttl 1h a", 0);
  const auto writer = Waiting("txn -w 6 - <>in");
  Expect("printf 'set v 1\\nget v\\n' >in", 0);
  ASSERT_TRUE(writer->AwaitOut("got v"));
  const std::array waits{Waiting("latch wait -w 6 l 1"), Waiting("barrier -w 6 b 2"),
                         Waiting("txn -w 6 t")};
  Await("lockctl value ls | grep b/party && lockctl get a | grep '1 waiting'");
  KillMajority();
  Expect("echo commit >in", 0);
  for (const auto& wait : waits) ExpectEnd(*wait, 69, "no leader answers");
  ExpectEnd(*writer, 69, "may or may not have been written: -w is over");
}

TEST_F(CtlMinorityTest, OneSignalEndsALongWaitWithoutAMajority) {
  Expect("lockctl acquire --ttl 1h a; printf 'acquire a\\ncommit\\n' >t", 0);
  const std::array waits{Spawn("lockctl --patience 4 barrier -w 1h --ttl 1h b 2"),
                         Spawn("lockctl --patience 4 txn -w 1h --ttl 1h t")};
  Await("lockctl value ls | grep b/party && lockctl get a | grep '1 waiting'");
  KillMajority();
  for (const auto& wait : waits) wait->Signal(SIGTERM);
  for (const auto& wait : waits) ExpectEnd(*wait, 128 + SIGTERM);
}

}  // namespace
}  // namespace process::lockctl_coordination_test
