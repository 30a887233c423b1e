#include "sim/world/hung_disk_run.h"

#include <vector>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class HungDiskRun final : private SmallWorld {
 public:
  explicit HungDiskRun(const Swarm& swarm) : SmallWorld(WithoutOtherFaults(swarm)) {}

  int Run() {
    for (Host& each : hosts()) each.Start();
    Choose(hosts().front(), 2);
    do {
      Pass(seconds{2});
    } while (Leader() == nullptr);
    Host& leader = *Leader();
    std::vector<Host*> followers;
    for (Host& each : hosts())
      if (&each != &leader) followers.push_back(&each);
    const std::size_t hung = hosts().size() / 2;
    for (std::size_t i = 0; i < hung; ++i) followers[i]->disk().StallUntil(now() + seconds{3600});
    int refused = 0;
    for (int tries = 0; tries < 2; ++tries) {
      const Host& victim = *followers[random().Below(followers.size())];
      if (Remove(leader, victim.id()) == ChangeState::kRefused) ++refused;
      Choose(leader, 1);
    }
    return refused;
  }

 private:
  ChangeState Remove(Host& leader, NodeId node) {
    ChangeAnswer answer{ChangeState::kUnderWay};
    for (const Time end = now() + seconds{60}; answer.state == ChangeState::kUnderWay;) {
      PAXOS_CHECK("M3", now() < end, node, answer);
      leader.Do([&](Program& program, Instant at) {
        answer = program.node().ChangeMembers(at, RemoveMember{node});
      });
      Pass(milliseconds{20});
    }
    return answer.state;
  }
};

}  // namespace

int RunWithHungDisks(const Swarm& swarm) { return HungDiskRun(swarm).Run(); }

}  // namespace paxos::sim::detail
