#include "sim/world/quiet_world.h"

#include <gtest/gtest.h>

#include "sim/faults/swarm.h"
#include "sim/judges/violation.h"
#include "sim/locks/quiet_world.h"

namespace paxos::sim::world_quiet_world_test {
namespace {

constexpr NodeId kOne{1};
constexpr std::chrono::milliseconds kTtl{500};
constexpr SessionId kSession{7};

// Three nodes that had time for elections until second 10; the noise that there is not ends at 100.
class QuietWorldTest : public testing::Test {
 protected:
  QuietWorldTest() {
    swarm_.healing_max = seconds{10};
    swarm_.noise = seconds{100};
  }

  // What is broken if `act` happens then.
  template <class Act>
  std::string TagAt(Duration when, Act act) const {
    const ThrowingChecks throwing;
    EventQueue queue(1);
    const QuietWorld world(swarm_, queue);
    std::string tag;
    queue.At(Time{when}, [&] {
      try {
        act(world);
      } catch (const Violation& violation) {
        tag = violation.tag;
      }
    });
    queue.RunNext();
    return tag;
  }
  [[nodiscard]] std::string TagOfNewLeader(Duration when) const {
    return TagAt(when, [](QuietWorld world) { world.OnLead(kOne, {1, kOne}); });
  }
  // Of a session that is no longer sure to live, where an answer takes so long.
  [[nodiscard]] std::string TagOfJeopardy(Duration when, Duration answer_time) const {
    return TagAt(when, [this, answer_time](const QuietWorld& world) {
      using lockservice::SessionState;
      SafeSessions sessions(answer_time, [this](SessionId id) { return id == revoked_; });
      sessions.Attach(world);
      sessions.OnCommand({}, {}, {SessionOpened{kSession, kTtl}, {}});
      sessions.OnState(ClientId{1}, {kSession, SessionState::kSafe, SessionState::kJeopardy});
    });
  }

  Swarm swarm_;
  SessionId revoked_;
};

TEST_F(QuietWorldTest, ALeaderStaysFromTheEndOfElectionsToTheHealing) {
  EXPECT_EQ(TagOfNewLeader(seconds{9}), "");
  EXPECT_EQ(TagOfNewLeader(seconds{10}), "INV-22");
  EXPECT_EQ(TagOfNewLeader(seconds{99}), "INV-22");
  EXPECT_EQ(TagOfNewLeader(seconds{100}), "");
  EXPECT_EQ(TagAt(seconds{50}, [](QuietWorld world) { world.OnStepDown(kOne); }), "INV-22");
}

TEST_F(QuietWorldTest, WhereSomethingMayGoWrongLeadersChange) {
  swarm_.classes.Add(FaultClass::kDrift);
  EXPECT_EQ(TagOfNewLeader(seconds{50}), "INV-22");
  swarm_.classes.Add(FaultClass::kLoss);
  EXPECT_EQ(TagOfNewLeader(seconds{50}), "");
}

TEST_F(QuietWorldTest, ASessionStaysSafeIfAnswersTakeASmallPartOfItsTtl) {
  EXPECT_EQ(TagOfJeopardy(seconds{50}, milliseconds{5}), "S15");
  EXPECT_EQ(TagOfJeopardy(seconds{50}, milliseconds{50}), "");
  EXPECT_EQ(TagOfJeopardy(seconds{5}, milliseconds{5}), "");
}

TEST_F(QuietWorldTest, OnlyARevokedSessionNeedNotStaySafe) {
  revoked_ = kSession;
  EXPECT_EQ(TagOfJeopardy(seconds{50}, milliseconds{5}), "");
  revoked_ = kSession.next();
  EXPECT_EQ(TagOfJeopardy(seconds{50}, milliseconds{5}), "S15");
}

TEST_F(QuietWorldTest, ATenthOfTheSeedsIsQuiet) {
  int quiet = 0;
  for (std::uint64_t seed = 1; seed <= 1'000; ++seed) {
    swarm_.classes = DrawSwarm(seed, {}).classes;
    quiet += TagOfNewLeader(seconds{50}).empty() ? 0 : 1;
  }
  EXPECT_GE(quiet, 75);
  EXPECT_LE(quiet, 125);
}

}  // namespace
}  // namespace paxos::sim::world_quiet_world_test
