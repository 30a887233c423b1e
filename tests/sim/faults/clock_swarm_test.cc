#include "sim/faults/clock_swarm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "sim/locks/world.h"
#include "sim/simulation.h"

namespace paxos::sim::faults_clock_swarm_test {
namespace {

constexpr ClockDrift kOnePercent{1, 100};
constexpr Clock::PartsPerMillion kMost = 10'000;

TEST(ClockSwarmTest, AStrobeStaysWithinTheDriftAndReachesItsEdges) {
  int at_an_edge = 0;
  for (std::uint64_t choice = 0; choice < 1000; ++choice) {
    const ClockChange change = DrawStrobe(Fault{{}, {}, choice, {}}, kOnePercent);
    EXPECT_LE(std::abs(change.rate), HardwareDriftMax(kOnePercent));
    EXPECT_EQ(change.step, Duration{});
    if (std::abs(change.rate) == HardwareDriftMax(kOnePercent)) ++at_an_edge;
  }
  EXPECT_GT(at_an_edge, 400);
}

TEST(ClockSwarmTest, TheHardwareLeavesRoomForWhatAProcessFollowsATimeDaemon) {
  const double hardware = static_cast<double>(HardwareDriftMax(kOnePercent)) / 1e6;
  EXPECT_LE((1 + hardware) * 1.001, 1.01);
  EXPECT_GE((1 - hardware) * 0.999, 0.99);
  EXPECT_GT(hardware, 0.0089) << "and no more room than that";
  EXPECT_EQ(HardwareDriftMax({0, 1}), 0);
}

TEST(ClockSwarmTest, ClocksReachTheEdgeOfTheDriftAlsoWithoutATimeDaemon) {
  FaultClasses drifting;
  drifting.Add(FaultClass::kDrift);
  FaultClasses steered = drifting;
  steered.Add(FaultClass::kSlew);
  Clock::PartsPerMillion alone = 0;
  Clock::PartsPerMillion with_daemon = 0;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    alone = std::max(alone, DrawClock(Random(seed), kOnePercent, drifting).rate);
    with_daemon = std::max(with_daemon, DrawClock(Random(seed), kOnePercent, steered).rate);
  }
  EXPECT_EQ(alone, kMost);
  EXPECT_EQ(with_daemon, HardwareDriftMax(kOnePercent));
}

TEST(ClockSwarmTest, ATimeDaemonSteersFarBeyondTheDriftAndNoFurtherThanChrony) {
  int beyond = 0;
  for (std::uint64_t choice = 0; choice < 1000; ++choice) {
    const Clock::PartsPerMillion rate = DrawSlew(Fault{{}, {}, choice, {}});
    EXPECT_LE(std::abs(rate), 83'333);
    if (std::abs(rate) > kMost) ++beyond;
  }
  EXPECT_GT(beyond, 700);
}

TEST(ClockSwarmTest, OnlyALongSuspendIsCountedWronglyAndByNoMoreThanASecond) {
  int wrong = 0;
  for (std::uint64_t choice = 0; choice < 1000; ++choice) {
    EXPECT_EQ(DrawResumeError(Fault{{}, {}, choice, seconds{1}}), Duration{});
    const Duration error = DrawResumeError(Fault{{}, {}, choice, seconds{9}});
    EXPECT_LE(std::abs(error.count()), Duration{seconds{1}}.count());
    if (error != Duration{}) ++wrong;
  }
  EXPECT_GT(wrong, 400);
}

TEST(ClockSwarmTest, ABadClockIsAlwaysBeyondTheDrift) {
  for (std::uint64_t choice = 0; choice < 1000; ++choice) {
    const ClockChange change = DrawBadClock(Fault{{}, {}, choice, {}});
    EXPECT_TRUE(std::abs(change.rate) > kMost || change.step > Duration{});
  }
}

TEST(ClockSwarmTest, ClocksAreCoarseAndDriftOnlyIfTheSeedSaysSo) {
  const ClockOptions plain = DrawClock(Random(1), kOnePercent, {});
  EXPECT_EQ(plain.rate, 0);
  EXPECT_EQ(plain.granule, Duration{1});
  const ClockOptions drawn = DrawClock(Random(1), kOnePercent, FaultClasses::All());
  EXPECT_EQ(drawn.at_start, plain.at_start);
  EXPECT_NE(drawn.rate, 0);
  EXPECT_GT(drawn.granule, Duration{1});
  EXPECT_LE(drawn.granule, kGranuleMax);
}

SwarmOptions OfAMinute() {
  SwarmOptions options;
  options.noise_min = options.noise_max = seconds{60};
  return options;
}

// The oracle's two tiers: faults of clocks bite, and nothing else than what depends on clocks.
TEST(ClockSwarmTest, ClocksBeyondTheDriftBreakOnlyWhatDependsOnThem) {
  std::uint64_t seeds = 0;
  std::uint64_t breaches = 0;
  for (std::uint64_t seed = 1; seed <= 500 && (seeds < 12 || breaches == 0); ++seed) {
    const Swarm swarm = DrawSwarm(seed, OfAMinute());
    if (!swarm.classes.Has(FaultClass::kBadClock)) continue;
    LockWorld world(swarm);
    const RunReport report = Simulate(swarm, world);
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << report.violation->what;
    breaches += world.judge().totals().conditional;
    ++seeds;
  }
  EXPECT_GT(breaches, 0U);
}

TEST(ClockSwarmTest, ClocksWithinTheDriftBreakNothing) {
  FaultClasses clocks;
  for (const FaultClass each :
       {FaultClass::kDrift, FaultClass::kStrobe, FaultClass::kCoarse, FaultClass::kSuspend,
        FaultClass::kPause, FaultClass::kClients, FaultClass::kSlew}) {
    clocks.Add(each);
  }
  SwarmOptions options = OfAMinute();
  options.allowed = clocks;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const Swarm swarm = DrawSwarm(seed, options);
    LockWorld world(swarm);
    const RunReport report = Simulate(swarm, world);
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << report.violation->what;
    EXPECT_EQ(world.judge().totals().conditional, 0U);
  }
}

}  // namespace
}  // namespace paxos::sim::faults_clock_swarm_test
