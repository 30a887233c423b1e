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
  ExpectEnd(*plain, 75, "lost a: it was broken (hangs)*was ended before");
  ExpectEnd(*removed, 75, "lost b: it was broken (gone)*RAN ON");
  ExpectEnd(*row, 75, "lost db/t: db was broken (all)");
  ExpectEnd(*reader, 75, "broken (one)");
  EXPECT_EQ(CtlJson({"ls"}).as_array().size(), 1U);
  EXPECT_FALSE(other_reader->HasEnded());
}

TEST_F(CtlBreaksTest, S19_ACommandIsEndedAtItsMaxHold) {
  Expect("lockctl run --ttl 1h --max-hold 0.1 a -- sleep 600", 75, "broken (max-hold)*was ended");
  Expect("lockctl history a; lockctl get a", 0, "broken*reason: max-hold*a: free");
  Expect("lockctl run --max-hold 1h a -- true", 0);
}

TEST_F(CtlBreaksTest, S19_ACommandThatEndsBeforeItsRunHearsOfABreakAtOnceIsNoSuccess) {
  Expect("lockctl run a -- lockctl break --now --reason gone a", 75,
         "lost a*broken (gone)*ON when");
  Expect("lockctl run --durable --owner me a -c 'lockctl break --now --reason gone a; false'", 75,
         "lost a*broken (gone)");
}

// The watch may also be first, and then the command counts as ended by lockctl.
TEST_F(CtlBreaksTest, S19_ABreakThatLetsTheCommandEndIsNamed) {
  const auto keeps_exit_code = [&](std::vector<std::string> words, const std::string& status) {
    words.insert(words.end(), {"a", "-c", LOCKCTL_PATH " break --reason late a; exit " + status});
    const Ended ended = Ctl(words);
    EXPECT_NE(ended.err.find("was broken (late)"), std::string::npos) << ended.err;
    EXPECT_EQ(ended.err.find("stays held"), std::string::npos) << ended.err;
    return std::to_string(ended.exit_code) == status;
  };
  EXPECT_TRUE(Eventually([&] { return keeps_exit_code({"run"}, "0"); }));
  EXPECT_TRUE(Eventually([&] { return keeps_exit_code({"run", "--durable", "--owner=me"}, "3"); }));
  Expect("lockctl get a", 0, "free");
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
