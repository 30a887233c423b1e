#include "paxos/status/health.h"

#include "tests/paxos/lone_replica.h"

namespace paxos::values::health_test {

using enum ServerState;

// n2 of three, which follows n1.
class HealthTest : public LoneReplicaTest {
 protected:
  HealthTest() {
    replica_.emplace(options_, DurableState{}, now_);
    Hear(n1, Heartbeat{B(1, 1), 1});
  }
  [[nodiscard]] NodeStatus Diagnosed() const {
    return detail::Diagnose({replica_->options(), replica_->proposer(), replica_->learner(),
                             replica_->election(), replica_->upgrade(), machine_, now_, differing_},
                            condition_);
  }
  [[nodiscard]] bool Tells(const std::string& words) const {
    return Describe(Diagnosed().verdict).find(words) != std::string::npos;
  }

  const ReplicaOptions options_ = NodeOf(n2);
  const detail::OwnMachine machine_{};
  const std::set<NodeId> differing_{};
  const OwnDisk disk_{options_, {}};
  detail::Condition condition_{.disk = disk_, .has_met_peers = true};
};

TEST_F(HealthTest, AStrangerIsNamedAndTheServerStaysReady) {
  EXPECT_EQ(Diagnosed().verdict, (ServerVerdict{kServing, "", "", true}));
  condition_.strangers = {n3};
  EXPECT_TRUE(Tells("serving: it ignores servers of another cluster") && Tells("node 3"));
  EXPECT_TRUE(Diagnosed().verdict.is_ready);
  EXPECT_EQ(Diagnosed().health.no_progress, "");
}

TEST_F(HealthTest, C4_TheLastSourceSaysHowToLiftItsMark) {
  condition_.differs = true;
  EXPECT_FALSE(Tells("last source") || Diagnosed().verdict.is_ready);
  condition_.is_last_source = true;
  EXPECT_TRUE(Tells("differing: ") && Tells("last source") && Tells("delete the file `differs`"));
  EXPECT_FALSE(Tells("replace this server"));
}

TEST_F(HealthTest, ASecondTroubleIsToldToo) {
  condition_.differs = condition_.is_in_doubt = true;
  condition_.doubt_awaits = {n3};
  EXPECT_TRUE(Tells("in_doubt: ") && Tells("these: node 3") && Tells("its state differ"));
}

TEST_F(HealthTest, AServerThatFetchesIsNotReadyAndOneThatHealsFromMemoryIs) {
  condition_.damage.is_open = true;
  EXPECT_TRUE(Tells("healing: ") && Diagnosed().verdict.is_ready);
  condition_.fetches_snapshot = true;
  EXPECT_TRUE(Tells("catching_up: ") && !Diagnosed().verdict.is_ready);
}

TEST_F(HealthTest, R2_AStateThatNobodyConfirmsEndsReadiness) {
  NodeStatus status = Diagnosed();
  detail::AddAge(status, 3s, 1s);
  detail::AddAge(status, std::nullopt, std::nullopt);
  EXPECT_TRUE(status.verdict.is_ready);
  detail::AddAge(status, 4s, 1s);
  EXPECT_EQ(status.verdict, (ServerVerdict{kWaiting, "no quorum has confirmed its state lately"}));
}

TEST_F(HealthTest, AFollowerThatFetchesTheLogIsReadyWhileItsStateIsYoung) {
  condition_.fetches_log = true;
  NodeStatus status = Diagnosed();
  EXPECT_TRUE(Tells("catching_up: ") && status.verdict.is_ready);
  detail::AddAge(status, 4s, 1s);
  EXPECT_FALSE(status.verdict.is_ready);
}

TEST_F(HealthTest, AFounderThatWaitsNamesOnlyThoseThatItWaitsFor) {
  NodeStatus alone{};
  alone.verdict = {ServerState::kWaiting, "it reaches no majority", "Start these: b, c"};
  alone.verdict.causes.insert(VerdictCause::kNoMajority);
  NodeStatus founder = alone;
  detail::AddWait(founder, "it waits for c", VerdictCause::kFounding);
  EXPECT_EQ(founder.verdict.next_step, "");
  EXPECT_TRUE(founder.verdict.Has(VerdictCause::kNoMajority));
  detail::AddWait(alone, "it waits for something else");
  EXPECT_EQ(alone.verdict.next_step, "Start these: b, c");
}

TEST_F(HealthTest, NeitherAWaitNorAForkHidesAnotherTrouble) {
  condition_.strangers = {n3};
  condition_.has_met_peers = false;
  NodeStatus status = Diagnosed();
  detail::AddWait(status, "it waits");
  EXPECT_NE(status.verdict.reason.find("another cluster"), std::string::npos);
  detail::DirectoryFacts facts;
  facts.has_forked = facts.is_in_doubt = true;
  EXPECT_NE(detail::VerdictOfDirectory(facts).reason.find("bad record"), std::string::npos);
}

}  // namespace paxos::values::health_test
