#include "sim/world/kept_run.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class KeptRun final : private SmallWorld {
 public:
  explicit KeptRun(Swarm swarm) : SmallWorld(std::move(swarm)) {}

  void Run() {
    Diverge();
    Host* const away = random().Chance(1, 2) ? &AnyHost() : nullptr;
    if (away != nullptr) away->Crash(Death::kSocketsClosed);
    if (random().Chance(1, 2)) AskAndGiveUp(AnyHost(away), away);
    Host& keeper = AnyHost(away);
    const std::size_t before = FlawsOf(keeper);
    for (const Time end = now() + seconds{60}; !AskToKeep(keeper);)
      PAXOS_CHECK("C5", now() < end, keeper.id(), keeper.program()->node().status().verdict);
    const std::size_t kept = FlawsOf(keeper);
    PAXOS_CHECK("C5", kept == before || has_given_up_, keeper.id(), before, kept);

    RestartSome();
    Pass(seconds{10});
    for (const Host& each : hosts()) Choose(each, 3);
    Pass(seconds{2});
    for (const Host& each : hosts()) {
      PAXOS_CHECK("C5", FlawsOf(each) == kept, each.id(), keeper.id(), FlawsOf(each), kept);
      PAXOS_CHECK("C5", !each.replica()->Differs(), each.id());
    }
  }

 private:
  // Either one node is outvoted, or each has a state of its own. The comparison saves the states,
  // so they outlast crashes.
  void Diverge() {
    for (Host& each : hosts()) each.Start();
    Choose(hosts().front(), LogUniform(random(), 1, 20));
    Pass(seconds{4});
    if (random().Chance(1, 2)) {
      Corrupt(AnyHost());
    } else {
      for (Host& each : hosts())
        for (std::uint64_t flaws = 0; flaws < each.id().value(); ++flaws) Corrupt(each);
    }
    for (Host& each : hosts()) {
      each.Do([](Program& program, Instant /*now*/) {
        program.node().CompareStates(program.node().replica().learner().prefix().next());
      });
    }
    Pass(seconds{2});
  }

  void AskAndGiveUp(Host& first, const Host* away) {
    has_given_up_ = true;
    for (std::uint64_t tries = LogUniform(random(), 1, 8); tries > 0; --tries) AskToKeep(first);
    ++token_;
    first.Crash(Death::kSocketsClosed);
    for (Host& each : hosts())
      if (&each != away && random().Chance(1, 3)) each.Crash(Death::kSocketsClosed);
    for (Host& each : hosts())
      if (&each != away) each.Start();
    Pass(LogUniform(random(), milliseconds{1}, seconds{3}));
  }

  bool AskToKeep(Host& keeper) {
    bool is_done = false;
    keeper.Do([&](Program& program, Instant at) {
      is_done = program.node().KeepState(at, token_).state == ChangeState::kDone;
    });
    if (random().Chance(1, 2)) ProposeAtAll();
    Pass(LogUniform(random(), microseconds{100}, milliseconds{200}));
    return is_done;
  }

  Host& AnyHost(const Host* but = nullptr) {
    for (;;)
      if (Host& host = hosts()[random().Below(hosts().size())]; &host != but) return host;
  }
  // How often its state was corrupted. Commands are numbers.
  static std::size_t FlawsOf(const Host& host) {
    return static_cast<std::size_t>(std::ranges::count(host.program()->Snapshot(), 'w'));
  }

  std::uint64_t token_ = 1;
  bool has_given_up_ = false;
};

}  // namespace

void RunKept(const Swarm& swarm) {
  Swarm small = WithoutOtherFaults(swarm);
  // A node that is busy with another snapshot would skip the comparison.
  small.replica.snapshot_log_bytes = ReplicaOptions{}.snapshot_log_bytes;
  KeptRun(std::move(small)).Run();
}

}  // namespace paxos::sim::detail
