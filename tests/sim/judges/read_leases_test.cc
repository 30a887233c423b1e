#include "sim/judges/read_leases.h"

#include <gtest/gtest.h>

#include "sim/judges/violation.h"
#include "sim/ledger.h"
#include "sim/simulation.h"

namespace paxos::sim::judges_read_leases_test {
namespace {

const Ballot kLeading{4, NodeId{1}};
const Ballot kHigher{5, NodeId{3}};

// What node 2 says. Clocks may be off by 1 %.
class ReadLeaseJudgeTest : public testing::Test, public NodeViews {
 protected:
  ReadLeaseJudgeTest() { image_.StoreReadLease(milliseconds{203}); }

  [[nodiscard]] Time now() const override { return now_; }
  [[nodiscard]] const DiskImage& image(NodeId /*node*/) const override { return image_; }
  [[nodiscard]] Instant clock(NodeId /*node*/) const override { return {}; }
  [[nodiscard]] Told told_before(NodeId /*node*/) const override { return {{}, now_}; }

  // The tag of the violation, if it is one.
  std::string Say(const Message& message) {
    try {
      judge_.OnSend(Envelope{NodeId{2}, NodeId{1}, {}, message});
    } catch (const Violation& violation) {
      return violation.tag;
    }
    return "";
  }

  const ThrowingChecks throwing_;
  DiskImage image_;
  Time now_{seconds{10}};
  ReadLeaseJudge judge_{10'000, *this};
};

TEST_F(ReadLeaseJudgeTest, AGrantMustBeOnTheDisk) {
  EXPECT_EQ(Say(ReadLeaseAck{{kLeading}, milliseconds{204}}), "INV-5");
}

TEST_F(ReadLeaseJudgeTest, NoHigherPromiseLeavesBeforeTheFastestClockHasCountedAGrantDown) {
  EXPECT_EQ(Say(ReadLeaseAck{{kLeading}, milliseconds{203}}), "");
  judge_.OnStop(NodeId{2});
  now_ += milliseconds{200} - Duration{1};
  EXPECT_EQ(Say(Promise{kLeading}), "");
  EXPECT_EQ(Say(Promise{kHigher}), "L1");
  now_ += Duration{1};
  EXPECT_EQ(Say(Promise{kHigher}), "");
}

// The leader stands still with its clock, in a run that claims to have good clocks.
TEST(ReadLeaseInvariantTest, BreaksWhenAnotherLeadsDuringALease) {
  struct PausedMachine final : Spectator {
    void OnBegin(const Cluster& seen) override {
      auto& cluster = const_cast<Cluster&>(seen);
      cluster.queue().At(Time{seconds{5}}, [&cluster] {
        cluster.Leader()->ChangeClock({Clock::kFrozen, Duration{}});
        cluster.Leader()->Pause();
      });
    }
  } paused;
  Swarm swarm =
      DrawSwarm(1, {.allowed = {}, .noise_min = seconds{9}, .noise_max = seconds{9}, .nodes = 5});
  swarm.classes.Add(FaultClass::kReadLeases);
  LedgerWorkload workload({});
  const RunReport report = Simulate(swarm, workload, {&paused});
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->tag, "L1") << report.violation->what;
}

}  // namespace
}  // namespace paxos::sim::judges_read_leases_test
