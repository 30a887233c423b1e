#include "sim/world/last_records.h"

#include <algorithm>
#include <utility>

namespace paxos::sim::detail {
namespace {

// What a fault's choice is asked. The other numbers are taken by fault_injector.cc.
enum TailQuestion : std::uint64_t { kIsOnlyTorn = 44, kTearsAll, kLostWhen, kLeaderGoes };

}  // namespace

// Only a time-out makes a node try to recover.
bool LastRecords::AreInThisRun() const {
  const Swarm& swarm = cluster_.swarm();
  return swarm.classes.Has(FaultClass::kRollback) && swarm.has_timeouts &&
         Mix(swarm.seed, kIsOnlyTorn) % 3 == 0;
}

bool LastRecords::IsAnyInDoubt() const {
  return std::ranges::any_of(
      cluster_.Present(), [this](NodeId node) { return cluster_.host(node).disk().IsInDoubt(); });
}

void LastRecords::Strike(Host& victim, const Fault& fault) {
  if (Mix(cluster_.swarm().seed, kTearsAll) % 2 == 0) {
    for (const NodeId node : cluster_.Present()) cluster_.host(node).disk().NoteCrashes();
  }
  if (fault.Pick(kIsOnlyTorn, 4) != 0) {
    if (!plan_ || !plan_->has_copy) plan_ = Plan{victim.id(), fault};
    return;
  }
  for (const NodeId node : cluster_.Present()) {
    if (node == victim.id() || fault.Pick(kTearsAll, 2) == 0) Restart(cluster_.host(node), fault);
  }
}

void LastRecords::OnVote(NodeId node) {
  if (!plan_ || plan_->node != node || std::exchange(plan_->has_copy, true)) return;
  cluster_.host(node).disk().Copy();
  Random random(Mix(plan_->fault.choice, kLostWhen));
  cluster_.queue().After(LogUniform(random, microseconds{100}, milliseconds{50}),
                         [this] { LoseVote(*std::exchange(plan_, std::nullopt)); });
}

// A vote must survive elsewhere, and a database must not be ahead of its log [K2].
void LastRecords::LoseVote(const Plan& plan) {
  if (is_calm_) return;
  Host& victim = cluster_.host(plan.node);
  const bool is_another_open =
      forgetful_ != NodeId{} && cluster_.host(forgetful_).disk().IsInDoubt();
  const bool decides_alone =
      std::ranges::any_of(cluster_.members().versions(),
                          [](const auto& version) { return version.voters.size() == 1; });
  const bool is_any_damaged = std::ranges::any_of(
      cluster_.Present(), [this](NodeId node) { return !cluster_.host(node).disk().IsSound(); });
  Restart(victim, plan.fault);
  if (is_another_open || decides_alone || is_any_damaged || workload_.IsOnDisk()) return;
  victim.disk().ForgetSinceCopy();
  forgetful_ = plan.node;
  if (const Host* leader = cluster_.Leader();
      leader != nullptr && plan.fault.Pick(kLeaderGoes, 2) == 0)
    partitions_.Isolate(leader->id(), 4 * cluster_.swarm().replica.election_timeout_max +
                                          cluster_.swarm().replica.introductions_max);
}

void LastRecords::Restart(Host& victim, const Fault& fault) {
  victim.Crash(Death::kSilent);
  victim.disk().TearLastRecord();
  cluster_.queue().After(fault.lasts / 16, [&victim] { victim.Start(); });
}

}  // namespace paxos::sim::detail
