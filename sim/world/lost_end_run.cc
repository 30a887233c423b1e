#include "sim/world/lost_end_run.h"

#include <string>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class LostEndRun final : private SmallWorld {
 public:
  explicit LostEndRun(const Swarm& swarm) : SmallWorld(WithoutOtherFaults(swarm)) {}

  std::uint64_t Run() {
    for (Host& each : hosts()) {
      each.disk().NoteCrashes();
      each.Start();
    }
    Choose(victim_, 2);
    for (Host& each : hosts())
      if (IsBehind(each)) each.Crash(Death::kSocketsClosed);
    Choose(victim_, 1);
    victim_.disk().Copy();
    const CommandIndex kept = victim_.replica()->learner().position().last_index;
    Choose(victim_, LogUniform(random(), 1, 10));
    const std::string chosen = victim_.program()->Snapshot();
    const CommandIndex last = victim_.replica()->learner().position().last_index;
    for (Host& each : hosts()) each.Crash(Death::kSilent);
    victim_.disk().ForgetSinceCopy();

    ComeBack();
    // It may first learn old commands from its peers, also without a leader.
    while (victim_.replica()->learner().position().last_index < last + 2) Choose(victim_, 1);
    const std::string state = victim_.program()->Snapshot();
    PAXOS_CHECK("N2", state.starts_with(chosen), chosen, state);
    return last.value() - kept.value();
  }

 private:
  [[nodiscard]] bool IsBehind(const Host& node) const {
    return node.id().value() > hosts().size() / 2 + 1;
  }

  // Those who would agree to forget the commands come first.
  void ComeBack() {
    const NodeId gone{random().Chance(1, 3) ? hosts().size() : 0};
    for (Host& each : hosts())
      if (&each == &victim_ || (IsBehind(each) && each.id() != gone)) each.Start();
    Pass(LogUniform(random(), milliseconds{10}, seconds{3}));
    if (random().Chance(1, 3)) {
      victim_.Crash(Death::kSocketsClosed);
      victim_.Start();
    }
    Pass(LogUniform(random(), milliseconds{10}, seconds{2}));
    for (Host& each : hosts())
      if (each.id() != gone) each.Start();
  }

  Host& victim_ = hosts().front();
};

}  // namespace

std::uint64_t RunWithLostEnd(const Swarm& swarm) { return LostEndRun(swarm).Run(); }

}  // namespace paxos::sim::detail
