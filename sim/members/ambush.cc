#include "sim/members/ambush.h"

#include <array>

#include "sim/world/cluster.h"

namespace paxos::sim {
namespace {

constexpr std::array kAmbushes = {
    FaultClass::kPartition, FaultClass::kPartition, FaultClass::kPartition, FaultClass::kPartition,
    FaultClass::kOneWay,    FaultClass::kCrash,     FaultClass::kPause,     FaultClass::kResign};

}  // namespace

void Ambush::Lay(std::uint64_t draw) {
  random_ = Random(draw);
  quarters_ = random_.Below(4);
}

void Ambush::OnSend(const Envelope& envelope) {
  if (quarters_ == 0) return;
  if (std::holds_alternative<TakeOver>(envelope.message)) return Spring();
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || !ConfigurationOf(*accept->entry)) return;
  const std::pair proposed{accept->ballot, accept->slot};
  if (std::exchange(proposed_, proposed) != proposed && random_.Chance(1, 2)) Spring();
}

void Ambush::OnTurnEnd(NodeId /*id*/, const Node& node) {
  const std::uint64_t version = node.replica().configurations().newest().version;
  if (version <= learned_) return;
  learned_ = version;
  Spring();
}

// Up to three, each about when the one before ends: whoever was elected meanwhile is next.
void Ambush::Spring() {
  if (!random_.Chance(quarters_, 4)) return;
  const Swarm& swarm = cluster_.swarm();
  const Duration election = swarm.replica.election_timeout_max;
  Time at = cluster_.now() + LogUniform(random_, microseconds{1}, milliseconds{30});
  for (std::uint64_t left = random_.Between(1, 3); left > 0; --left) {
    const FaultClass what = kAmbushes.at(random_.Below(kAmbushes.size()));
    const Fault fault{at, what, random_.Next(), DurationBetween(random_, election, 3 * election)};
    if (!swarm.classes.Has(what)) continue;
    cluster_.queue().At(at, [this, fault] { cluster_.Strike(fault); });
    at += DurationBetween(random_, fault.lasts / 2, fault.lasts);
  }
}

}  // namespace paxos::sim
