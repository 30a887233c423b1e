#include "sim/world/doubt_run.h"

#include <utility>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class DoubtRun final : private SmallWorld {
 public:
  explicit DoubtRun(const Swarm& swarm) : SmallWorld(WithoutOtherFaults(swarm)) {}

  int Run() {
    for (Host& each : hosts()) each.Start();
    Choose(doubter_, LogUniform(random(), 1, 20));
    doubter_.Crash(Death::kSocketsClosed);
    neighbour_.Crash(Death::kSocketsClosed);
    Choose(hosts().front(), 3);

    const bool crashes = random().Chance(1, 2);
    if (!crashes) neighbour_.disk().SlowDown(LogUniform(random(), milliseconds{600}, seconds{6}));
    neighbour_.Start();
    doubter_.disk().TearLastRecord();
    doubter_.Start();
    const Time calm = now() + seconds{45};
    while (doubter_.disk().IsInDoubt()) {
      PAXOS_CHECK("INV-28", now() < calm + seconds{70}, doubter_.id(), deposed_);
      PAXOS_CHECK("N2", deposed_ <= (now() < calm ? 3 : 4), doubter_.id(), deposed_);
      is_crashing_ = crashes && now() < calm;
      Pass(milliseconds{100});
      neighbour_.Start();
    }
    return deposed_;
  }

 private:
  void OnSend(const Envelope& envelope) override {
    const auto* prepare = std::get_if<Prepare>(&envelope.message);
    if (prepare == nullptr || envelope.from != doubter_.id() || !doubter_.disk().IsInDoubt())
      return;
    if (std::exchange(prepared_, prepare->ballot) == prepare->ballot) return;
    if (Leader() != nullptr) ++deposed_;
    if (is_crashing_) neighbour_.Crash(Death::kSocketsClosed);
  }

  Host& doubter_ = host(NodeId{4});
  Host& neighbour_ = host(NodeId{5});
  bool is_crashing_ = false;
  Ballot prepared_;
  int deposed_ = 0;
};

}  // namespace

int RunBesideDoubt(const Swarm& swarm) {
  Swarm five = swarm;
  five.nodes = 5;
  return DoubtRun(five).Run();
}

}  // namespace paxos::sim::detail
