#include "sim/real/plan.h"

#include <array>

#include "sim/tools/run.h"

namespace paxos::sim::real {
namespace {

using enum FaultClass;

// A class that is named more often strikes more often.
constexpr std::array kThatStrike = {
    kCrash,     kCrash,     kCrash,     kCrash,     kCrash,     kHarshCrash, kHarshCrash,  kPause,
    kPartition, kPartition, kPartition, kOneWay,    kLoss,      kClog,       kClog,        kClog,
    kTails,     kStrangers, kDiskStall, kDiskStall, kSlowDisk,  kDiskFull,   kDiskFailure, kDamage,
    kDamage,    kDamage,    kLostDisk,  kDrift,     kSlowTurns, kClients,    kMembers,     kMembers,
    kMembers,   kHandover,  kSnapshots, kSuspend};
constexpr std::array kThatPutOut = {kCrash, kPause, kPartition, kDiskStall};
constexpr std::array kThatShapeARun = {kTinyKnobs, kReadLeases, kSlowMachine};

// Each count of servers divides it.
constexpr std::uint64_t kVictims = 12;
// Real servers take more CPU than the models of paxsim, so their faults go on for less long.
constexpr int kShorterThanPaxsim = 4;

// Members are mostly changed while a server is out. Damage matters most then.
void DrawOutage(Random& random, const Plan& plan, Time at, std::vector<Fault>& faults) {
  std::vector<FaultClass> reasons;
  for (const FaultClass each : kThatPutOut)
    if (plan.classes.Has(each)) reasons.push_back(each);
  if (reasons.empty() || random.Chance(1, 3)) return;
  faults.push_back({at, reasons[random.Below(reasons.size())], random.Next() / 2,
                    DurationBetween(random, seconds{1}, seconds{4})});
}

// In bursts, so that one fault meets what another has begun.
std::vector<Fault> DrawFaults(Random random, const Plan& plan) {
  std::vector<Fault> faults;
  std::uint64_t victim = 0;
  for (Time at{DurationBetween(random, {}, seconds{6})}; at < Time{plan.noise};) {
    Fault fault{at, kThatStrike.at(random.Below(kThatStrike.size())),
                random.Next() / kVictims / 2 * kVictims + victim,
                LogUniform(random, milliseconds{random.Chance(1, 4) ? 4000 : 100}, seconds{12})};
    const bool ends_burst = random.Chance(1, 6);
    if (ends_burst || random.Chance(1, 3)) victim = random.Below(kVictims);
    const Duration pause = ends_burst ? DurationBetween(random, seconds{1}, seconds{7})
                                      : LogUniform(random, milliseconds{20}, seconds{2});
    if ((fault.what == kMembers || fault.what == kDamage) && plan.classes.Has(fault.what)) {
      DrawOutage(random, plan, at, faults);
      if (fault.what == kDamage) fault.at = at += seconds{1};
    }
    if (plan.classes.Has(fault.what)) faults.push_back(fault);
    if (plan.classes.Has(fault.what) || ends_burst) at += pause;
  }
  return faults;
}

os::KernelOptions DrawKernel(Random random, std::uint64_t seed) {
  using std::chrono::microseconds;
  return {.seed = seed,
          .network = {.delay = LogUniform(random, microseconds{20}, milliseconds{2}),
                      .buffer_bytes = LogUniform(random, 16 << 10, 1 << 20),
                      .packet_bytes = LogUniform(random, 1 << 10, 64 << 10),
                      .has_short_writes = random.Chance(1, 2)},
          .sync_time = LogUniform(random, microseconds{50}, milliseconds{4})};
}

}  // namespace

Plan PlanOf(const Recipe& recipe) {
  const Swarm swarm = SwarmOf(recipe);
  Plan plan{.chance = Chance(recipe.seed),
            .noise = recipe.noise.value_or(swarm.noise / kShorterThanPaxsim),
            .spares_a_majority = Chance(recipe.seed).Of(Subject::kSwarm, 105).Chance(1, 2)};
  for (const FaultClass each : kThatStrike)
    if (swarm.classes.Has(each)) plan.classes.Add(each);
  for (const FaultClass each : kThatShapeARun)
    if (swarm.classes.Has(each)) plan.classes.Add(each);
  plan.faults = recipe.faults.value_or(DrawFaults(plan.chance.Of(Subject::kTimeline), plan));
  plan.kernel = DrawKernel(plan.chance.Of(Subject::kSocket), recipe.seed);
  return plan;
}

std::size_t VictimOf(const Fault& fault, std::size_t servers) { return fault.choice % servers; }

}  // namespace paxos::sim::real
