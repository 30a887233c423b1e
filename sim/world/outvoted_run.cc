#include "sim/world/outvoted_run.h"

#include <utility>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class OutvotedRun final : private SmallWorld {
 public:
  explicit OutvotedRun(Swarm swarm) : SmallWorld(std::move(swarm)) {}

  bool Run() {
    const bool is_preferred = random().Chance(1, 2);
    for (Host& each : hosts()) {
      if (is_preferred) each.Join({{.node = wrong_.id(), .priority = 1}});
      each.Start();
    }
    Choose(wrong_, LogUniform(random(), 1, 20));
    if (!is_preferred) wrong_.Campaign();
    Pass(seconds{4});
    Corrupt(wrong_);
    Compare();
    is_marked_ = true;
    Judge();

    away_.Crash(Death::kSocketsClosed);
    Choose(wrong_, LogUniform(random(), 10, 100));
    Compare();  // which truncates the logs
    RestartSome();
    if (random().Chance(1, 2)) {
      Pass(LogUniform(random(), milliseconds{1}, seconds{1}));
      wrong_.Campaign();
    }
    Choose(away_, 120);
    Pass(seconds{3});
    Judge();
    return has_pulled_;
  }

 private:
  void Compare() {
    for (Host& each : hosts()) {
      each.Do([](Program& program, Instant /*now*/) {
        program.node().CompareStates(program.node().replica().learner().prefix().next());
      });
    }
    Pass(seconds{2});
  }

  void Judge() {
    PAXOS_CHECK("C4", Leader() != nullptr && !wrong_.IsLeading(), wrong_.id());
    for (const Host& each : hosts()) {
      const bool is_wrong = each.program()->Snapshot().starts_with("wrong");
      PAXOS_CHECK("C4", !is_wrong || &each == &wrong_, each.id());
      PAXOS_CHECK("C4", each.replica()->Differs() == (&each == &wrong_), each.id());
    }
  }

  void OnSend(const Envelope& envelope) override {
    if (!is_marked_) return;
    const bool has_state = std::holds_alternative<SnapshotOffer>(envelope.message) ||
                           std::holds_alternative<SnapshotPart>(envelope.message);
    has_pulled_ = has_pulled_ || has_state;
    PAXOS_CHECK("C4", !has_state || envelope.from != wrong_.id(), envelope);
    PAXOS_CHECK("C4",
                !std::holds_alternative<TakeOver>(envelope.message) || envelope.to != wrong_.id(),
                envelope);
  }

  Host& wrong_ = hosts()[random().Below(hosts().size() - 1)];
  Host& away_ = hosts().back();
  bool is_marked_ = false;
  bool has_pulled_ = false;
};

}  // namespace

bool RunOutvoted(const Swarm& swarm) {
  Swarm small = WithoutOtherFaults(swarm);
  // A node that is busy with another snapshot would skip the comparison.
  small.replica.snapshot_log_bytes = ReplicaOptions{}.snapshot_log_bytes;
  small.replica.covered_log_bytes = 0;
  small.replica.tail_bytes_max = 1;
  return OutvotedRun(std::move(small)).Run();
}

}  // namespace paxos::sim::detail
