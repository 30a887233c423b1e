// What a seed makes of clocks: how each runs, and what befalls it. Two tiers: within the drift that
// the code assumes, everything must hold; clocks beyond it (kBadClock) may break what depends on
// clocks, and nothing else.
#pragma once

#include "paxos/base/random.h"
#include "sim/faults/fault.h"
#include "sim/world/clock.h"

namespace paxos::sim {

struct ClockOptions {
  Instant at_start{};
  Clock::PartsPerMillion rate = 0;
  Duration granule{1};
};

// The most that a coarse clock may hide. Whoever compares instants of several clocks must leave
// room for some of it: every change of leader adds one.
inline constexpr Duration kGranuleMax = std::chrono::milliseconds{1};

// The largest rate error that the run assumes: rho of S01 and S02.
Clock::PartsPerMillion DriftMax(const ClockDrift& drift);

// What is left of it for the hardware, where time daemons steer the other clocks: a process follows
// these by a thousandth (SlowCorrection), and both together stay within `drift`.
Clock::PartsPerMillion HardwareDriftMax(const ClockDrift& drift);

// A rate within `drift`, or at its very edge; a granule, if clocks are coarse.
ClockOptions DrawClock(Random random, const ClockDrift& drift, const FaultClasses& classes);

// Another rate within HardwareDriftMax, mostly at its edge.
ClockChange DrawStrobe(const Fault& fault, const ClockDrift& drift);
// What a time daemon does to the clocks that it may steer: up to chrony's default of 8.3 %.
Clock::PartsPerMillion DrawSlew(const Fault& fault);
// How wrong a kernel is about the time in suspend: not at all, or by up to a second, if it goes by
// a clock of whole seconds. That is 0 for a short suspend: where it could be taken for none, nobody
// could tell.
Duration DrawResumeError(const Fault& suspend);
// Beyond any drift: a tenth fast or slow, frozen, or a jump of up to a minute.
ClockChange DrawBadClock(const Fault& fault);

}  // namespace paxos::sim
