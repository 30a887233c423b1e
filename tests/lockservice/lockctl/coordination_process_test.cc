// `lockctl elect`, `barrier` and `latch`, and the examples.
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

TEST_F(CtlCoordinationTest, TheExampleRunsAHundredWorkersOnFivePlaces) {
  Expect("'" QUORATE_SOURCE_DIR "/lockservice/lockctl/examples/five_at_a_time' >out", 0);
  Expect("grep -c 'at place [0-4]$' out", 0, "100\n");
}

TEST_F(CtlCoordinationTest, TheExampleRestartsOneMachineAtATimeBetweenTwoBarriers) {
  Expect("'" QUORATE_SOURCE_DIR "/lockservice/lockctl/examples/rolling_restart'", 0,
         "version*version*version*down*is up*down*is up*down*is up*features*features*features");
}

}  // namespace
}  // namespace process::lockctl_coordination_test
