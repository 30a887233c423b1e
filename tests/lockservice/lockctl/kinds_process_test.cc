// Every kind of lock from the command line, and what lockctl says about it.
#include "tests/lockservice/lockctl/shell_fixture.h"

namespace process::lockctl_kinds_test {
namespace {

class CtlKindsTest : public ShellTest {};

TEST_F(CtlKindsTest, S11_ReadersHoldTogetherAndNobodyPassesAWriter) {
  Expect("lockctl acquire -s --note ann a >1; lockctl acquire -s --note bob a >2", 0);
  Expect("lockctl get a", 0, "held shared*ann; held shared*bob; 0 waiting");
  Expect("lockctl run -n a -- true", 1, "session * for *ann*bob*place in the queue is 1");
  const auto writer = Spawn("lockctl run a -- true");
  Await("lockctl get a | grep '1 waiting'");
  Expect("lockctl run -n -s a -- true", 1, "1 waiting*place in the queue is 2");
  const auto reader = Spawn("lockctl run -s a -c 'echo $LOCK_MODE'");
  Await("lockctl get a | grep '2 waiting'");
  Expect("lockctl queue a", 0, "WANTS*exclusive*shared");
  Expect("set -a; . ./2; lockctl release a; . ./1; lockctl release -s a", 0);
  ExpectEnd(*writer, 0);
  ExpectEnd(*reader, 0, "shared\n");
}

TEST_F(CtlKindsTest, PermitsNameTheirPlacesAndNeedOneLimit) {
  Expect("lockctl acquire --permits 2/3 a | tee 1", 0, "LOCK_PLACES=0,1\n");
  Expect("lockctl sem a 3 -c 'echo at $LOCK_PLACES'", 0, "at 2\n");
  Expect("lockctl sem -n a 2/3 -- true", 1, "at places 0,1*3 places in all");
  Expect("lockctl sem -E 0 a 4 -- true", 64, "it has 3 permits");
  Expect("set -a; . ./1; lockctl release a; lockctl get a", 0, "free");
}

TEST_F(CtlKindsTest, S22_S28_SeveralNamesAndTheirAncestorsComeAndGoTogether) {
  Expect("lockctl acquire --tree --also x db/t/1 >1; lockctl run -n --tree db/t/2 -- true", 0);
  Expect("lockctl run -n -s db -- true", 1, "db is held IX");
  Expect("lockctl run -n --also x --also z a -- true", 1, "x is held by");
  const auto waiter = Spawn("lockctl run --also x a -- true");
  Await("lockctl get a | grep reserved");
  Expect("set -a; . ./1; lockctl release db/t/1", 0);
  ExpectEnd(*waiter, 0);
  EXPECT_TRUE(CtlJson({"ls"}).as_array().empty());
}

TEST_F(CtlKindsTest, AHolderBeyondTheEndOfAnAnswerIsCountedAndCanRelease) {
  Expect("for i in 1 2 3; do lockctl acquire -s --note $(printf %060000d 0) a >1; done", 0);
  Expect("lockctl get a", 0, "1 more hold;");
  Expect("set -a; . ./1; lockctl release -s a", 0);
}

TEST_F(CtlKindsTest, S18_ADurableLockOutlivesItsHolderAndPassesOnlyToItsOwner) {
  Holding("run --ttl 3 --durable --owner me a")->Signal(SIGKILL);
  Expect("lockctl run --durable --owner me a -c 'echo over=$LOCK_TAKEN_OVER; exit 3'", 3,
         "over=1*stays held");
  Expect("lockctl run -n --durable --owner you a -- true", 1, "durable, owner me, not in use");
  Expect("lockctl run --durable --owner me a -- true; lockctl get a", 0, "free");
}

TEST_F(CtlKindsTest, S18_AnotherSessionReleasesADurableLockOnceNobodyUsesIt) {
  Expect("lockctl run --durable --owner me --tree --permits 1/2 --also x db/t -- false", 1);
  Expect("lockctl release --durable --owner you db/t", 1, "owner me");
  Expect("lockctl release --durable --owner me db/t", 0);
  EXPECT_TRUE(CtlJson({"ls"}).as_array().empty());
  Expect("lockctl acquire --durable --owner me a >1; lockctl release --durable --owner me a", 1,
         "session is alive");
  Expect(". ./1; lockctl release --durable --owner me --session $LOCK_SESSION a", 0);
  Expect("lockctl run --durable --owner me --min-hold 1h a -c 'env | grep ^LOCK_ >2; false'", 1);
  Expect("set -a; . ./2; lockctl release a; lockctl get a", 0, "released*min-hold");
}

TEST_F(CtlKindsTest, S18_ATakeOverIsToldWhatToType) {
  Expect("lockctl run --durable --owner me -s --tree --also x db/t -- false", 1);
  Expect("lockctl run --durable --owner me --permits 2/3 p -- false", 1);
  for (const auto& [words, hint] : std::vector<std::pair<std::string, std::string>>{
           {"-s db/t", "add --tree"},
           {"--tree db/t", "say -s"},
           {"-s --tree db/t", "add --also 'x'"},
           {"-s x", "add --also for its name below db"},
           {"-s --tree --also x --also y db/t", "leave out --also 'y'"},
           {"db", "only an ancestor"},
           {"p", "say --permits 2/3"}})
    Expect("lockctl acquire -E 0 --durable --owner me " + words, 64, "left a grant*" + hint);
  Expect("lockctl run --durable --owner me -s --tree --also db/t x -- true", 0, "took over");
}

TEST_F(CtlKindsTest, S18_AReleaseOrABreakOfOneNameEndsAllOfADurableGrant) {
  const std::string leave =
      "lockctl run --durable --owner me --tree --permits 1/2 --also x/y --also z db/t -- false";
  Expect(leave, 1);
  Expect("lockctl release --durable --owner me db", 1, "only as the ancestor");
  Expect("lockctl release --durable --owner me z; lockctl -o json ls", 0, "released\n[]");
  Expect(leave, 1);
  Expect("lockctl break --reason over x; lockctl -o json ls", 0,
         "broken: 1 grant, on all of its names\n[]");
}

TEST_F(CtlKindsTest, S18_ADurableReaderThatComesBackEarlyWaitsAndTakesOver) {
  const std::string run = "run -s --durable --owner me a";
  const auto first = Holding(run);
  const auto second = Spawn("lockctl " + run + " -- true");
  ASSERT_TRUE(second->AwaitErr("waiting"));
  first->Signal(SIGTERM);
  ExpectEnd(*second, 0, "took over");
  Expect("lockctl " + run + " -- lockctl " + run + " -- true", 1, "for itself");
}

TEST_F(CtlKindsTest, S12_S18_ATakeOverAndAReleaseWaitForTheLockDelay) {
  Expect("lockctl acquire --ttl 2 --lock-delay 60 --durable --owner me a", 0);
  Expect("lockctl acquire --ttl 2 --lock-delay 2 --durable --owner me b", 0);
  Await("lockctl get b | grep 'not in use'");
  Expect("lockctl release --durable --owner me b", 0, "b released");
  Expect("lockctl run -n --durable --owner me a -- true", 1, "its lock-delay lasts another");
  EXPECT_TRUE(Spawn("lockctl release --durable --owner me a")->AwaitErr("waiting: a is held"));
}

TEST_F(CtlKindsTest, ListingShowsModesAndKeepsTheFieldsOfExclusiveLocks) {
  Expect("lockctl acquire --note ann a; lockctl ls", 0, "WAITING  NOTE\n");
  Expect("lockctl acquire -s r; lockctl acquire -s r; lockctl acquire --permits 2/5 p", 0);
  Expect("lockctl ls", 0, "MODE*NOTE\na *\np *permits(2/5)*\nr *shared(2)");
  Expect("lockctl ls | while read name _ _ _ waiting note; do echo $name:$waiting:$note; done", 0,
         "\na:0:ann\n");
  Expect("lockctl -o json ls p", 0, R"("mode":"permits","granted":1,"places_taken":2,"limit":5)");
}

TEST_F(CtlKindsTest, S12_S20_ALingeringHoldIsNotShownAsFree) {
  Expect(
      "lockctl acquire --ttl 2 --lock-delay 60 b; lockctl run --min-hold 1h --note mail a -- true",
      0);
  Expect("lockctl run -n a -- true", 1, "blocked for another*min-hold*mail");
  Expect("lockctl -o json get a", 0, R"("holder":null*"holding":1*"lingering")");
  Expect("lockctl -o json ls a; lockctl ls --all a", 0, "[]\nNAME*\na  *-  ");
  Await("lockctl queue b | grep lock-delay");
  Expect("lockctl break --reason again a; lockctl run -n a -- true", 0);
}

TEST_F(CtlKindsTest, S19_ABreakOrAMaxHoldEndsTheCommandAndSaysWhy) {
  const auto broken = Holding("run --ttl 1h -s a");
  const auto removed = Holding("run --ttl 1h b");
  const auto overdue = Holding("run --ttl 1h --max-hold 1 c");
  Expect("lockctl break --reason no --token 999 a", 1, "a is held shared by");
  Expect("lockctl break --reason hangs a --token " + broken->Out(), 0, "end of 1 session");
  Expect("lockctl break --reason gone --now b; lockctl get b", 0, "free*two may believe");
  ExpectEnd(*broken, 75, "broken (hangs)*had ended before");
  Expect("lockctl history a", 0, "granted*broken*reason: hangs*released");
  ExpectEnd(*removed, 75, "RAN ON");
  ExpectEnd(*overdue, 75, "max-hold");
}

TEST_F(CtlKindsTest, S28_ATreeNameWithAnEmptyPartIsRefused) {
  Expect("lockctl run --tree db//t -- true", 64, "no empty part");
  Expect("lockctl acquire --tree --also db/t/ x", 64, "no empty part");
}

TEST_F(CtlKindsTest, ANestedLockIsRefusedOnlyIfItWouldWaitForItself) {
  Expect("lockctl run -s a -- lockctl run -s a -- true", 0);
  Expect("lockctl acquire -s a; lockctl run -s a -- lockctl run a -- true", 1, "for itself");
  Expect("lockctl run db -- lockctl run --tree db/t -- true", 1, "for itself");
  Expect("lockctl sem p 2 -- lockctl sem p 2/2 -- true", 1, "for itself");
  Expect("lockctl acquire --permits 1/2 p; lockctl sem p 2 -- lockctl sem -w 0.8 p 2 -- true", 1,
         "not granted within");
  Expect("echo acquire t | lockctl run t -- lockctl txn -", 1, "for itself");
}

TEST_F(CtlKindsTest, AReaderUnderAReaderDoesNotWaitBehindAWriter) {
  const auto reader = Spawn(
      "lockctl run -s a -c 'echo in; until lockctl get a | grep -q 1.waiting; do :; done; lockctl "
      "run -s a -- true'");
  ASSERT_TRUE(reader->AwaitOut("in"));
  Expect("lockctl run a -- true", 0);
  ExpectEnd(*reader, 1, "for itself");
}

TEST_F(CtlKindsTest, WhySaysWhoHoldsWhoWaitsAndHowLongItTook) {
  Expect("lockctl run -s a -- true; lockctl acquire --note ann a", 0);
  const auto waiter = Spawn("lockctl run --note bob a -- true");
  Await("lockctl get a | grep '1 waiting'");
  Expect("lockctl why a", 0, "held by*ann*bob*place 2*1 hold, median");
  const std::string session(CtlJson({"why", "a"}).at("waiters").at(0).at("session_id").as_string());
  Expect("lockctl why a --session " + session, 0, "has place 1");
  EXPECT_EQ(CtlJson({"history", "--last", "2", "a"}).at(0).at("change").as_string(), "released");
}

TEST_F(CtlKindsTest, S28_WhyAndQueueShowWhoWaitsAtAnAncestor) {
  Expect("lockctl acquire --note ann db/t; lockctl why db/t/row", 0,
         "free*ancestor db/t: held*ann");
  EXPECT_EQ(Ctl({"queue", "db/t/row"}).out, "db/t/row: free; 0 waiting\n");
  const auto waiter = Spawn("lockctl run --tree --note bob db/t/row -- true");
  Await("lockctl get db/t | grep '1 waiting'");
  Expect("lockctl queue db/t/row", 0, "ancestor db/t: held*ann; 1 waiting*IX*bob");
  const auto ancestor = CtlJson({"why", "db/t/row"}).at("ancestors").at(0);
  const std::string session(ancestor.at("waiters").at(0).at("session_id").as_string());
  Expect("lockctl why db/t/row --session " + session, 0, "has place 1 at db/t");
}

TEST_F(CtlKindsTest, S05_TheGuardLetsAJobInAsItHoldsItsLock) {
  WriteAll(dir() / "in", "lockctl guard \"$@\" $LOCK_TOKEN -- lockctl guard -n -s $1 99 -- true");
  Expect("lockctl run -s a -- sh in m", 0);
  Expect("lockctl run -s a -- sh in x --mode exclusive", 75, "inside");
  Expect("lockctl run -s a -- lockctl guard m 98 -- true", 1, "stale");
  Expect("lockctl sem p 2 -c 'lockctl guard p $LOCK_TOKEN -- ls'", 0, "p.place-0");
  Expect("lockctl run --permits 1/2 --also x p -c 'lockctl guard q $LOCK_TOKEN -- true'", 0,
         "enters as a writer");
  Expect(
      "set -a; eval $(lockctl acquire -s b); sh in b; echo $LOCK_MODE; eval $(lockctl acquire c); "
      "sh in c",
      75, "shared\n*inside");
}

TEST_F(CtlKindsTest, S05_TheTokenOfAnotherLockDoesNotEnterInTheJobsMode) {
  WriteAll(dir() / "in",
           "eval $(lockctl acquire inner)\n"
           "lockctl guard m $LOCK_TOKEN -- lockctl guard -n -s m 99 -- true");
  Expect("lockctl run -s outer -- sh in", 75, "inside");
  Expect("lockctl acquire a | cut -d= -f1 | xargs echo is", 0,
         "is LOCK_NAME LOCK_SESSION LOCK_TOKEN LOCK_TTL_MS\n");
}

TEST_F(CtlKindsTest, S05_AReaderIsToldThatAWriterHasEntered) {
  Expect("lockctl guard m 6 -- lockctl guard -n -s m 5 -- true", 75, "inside");
  Expect("lockctl guard -s m 5 -- true", 1, "token 6 as a writer*-s");
}

TEST_F(CtlKindsTest, ListingMarksLocksThatAreNotSimplyHeld) {
  Expect("lockctl acquire --note ann a; lockctl acquire b; lockctl break --reason hangs b", 0);
  Expect("lockctl acquire --durable --owner me c; lockctl run --min-hold 1h e -- true", 0);
  Expect("lockctl run --durable --owner me d -- false", 1);
  Expect("lockctl ls --all", 0, "STATE*\nb *broken*\nc *durable*\nd *left*\ne *lingering");
  Expect("lockctl ls | while read name _ _ _ _ note; do echo $name:$note; done", 0, "\na:ann\n");
  Expect("lockctl -o json ls", 0, R"("state":"held"*"state":"broken"*"state":"durable")");
}

TEST_F(CtlKindsTest, S18_LockctlSaysWhatBecomesOfADurableLock) {
  Expect("lockctl run --durable --owner me --max-hold 1h a -- false", 1,
         "a stays held until its --max-hold is over in ");
  Expect("lockctl release --durable a", 64, "needs both --durable and --owner");
  Expect("lockctl release --owner me a", 64, "needs both --durable and --owner");
  Expect("lockctl run --durable --owner me b -c 'lockctl release b; false' 2>&1 | grep -c held", 1,
         "0\n");
  Expect("lockctl acquire --ttl 2 --durable --owner me c >1", 0);
  Await("lockctl get c | grep 'not in use'");
  Expect("set -a; . ./1; lockctl renew", 75, "unless they are durable");
}

TEST_F(CtlKindsTest, S18_ADurableRunThatLosesItsServersSaysWhatToDo) {
  const auto lost = Holding("run --ttl 3 --durable --owner me a");
  const auto done = Spawn(
      "lockctl run --ttl 1h --durable --owner me b -c 'echo in; "
      "until test -e go; do sleep 0.05; done'");
  ASSERT_TRUE(done->AwaitOut("in"));
  KillNode(0);
  WriteAll(dir() / "go", "");
  ExpectEnd(*lost, 75, "a stays held, since it is durable. Run this again");
  ExpectEnd(*done, 0, "has succeeded, but b may still be held. To free it, say lockctl release");
}

TEST_F(CtlKindsTest, S05_TheGuardTakesModesPlacesAndAncestors) {
  Expect("lockctl guard -s m 5 -- lockctl guard -n --mode shared m 4 -- true", 0);
  Expect("lockctl guard -s m 5 -- lockctl guard -n m 6 -- true", 75, "inside");
  Expect("lockctl guard --ancestor m row 5 -- true", 1, "stale");
  Expect("lockctl guard --places 0,1 p 5 -- lockctl guard -n --places 2 p 4 -- true", 0);
  Expect(
      "lockctl guard --places 0,1 p 5 -- bash -c 'for i in {3..20}; do exec {i}<&-; done; lockctl "
      "guard -n --places 1 p 6 -- true'",
      75);
}

TEST_F(CtlKindsTest, WordsThatMakeNoSenseAreRefused) {
  for (const std::string words : {"acquire --durable a",
                                  "acquire --owner me a",
                                  "acquire --permits 3/2 a",
                                  "acquire --permits 1/ a",
                                  "acquire --permits 1/3 -s a",
                                  "acquire -s --permits 1/3 a",
                                  "run --permits 1/3 -x a -- true",
                                  "acquire --lock-delay 2m a",
                                  "acquire --min-hold 2 --max-hold 1 a",
                                  "break a",
                                  "elect a",
                                  "elect --observe a -- true",
                                  "barrier a 0",
                                  "latch wait a",
                                  "value set a",
                                  "value get",
                                  "value put a 1",
                                  "value add a x",
                                  "value set --stale a 1",
                                  "value set --max-age 1s a 1",
                                  "get --max-age soon a",
                                  "watch --from x",
                                  "watch --from 9000000000000000",
                                  "watch --exact",
                                  "txn .",
                                  "guard --mode permits m 1 -- true"})
    Expect("lockctl " + words, 64, "lockctl: ");
}

}  // namespace
}  // namespace process::lockctl_kinds_test
