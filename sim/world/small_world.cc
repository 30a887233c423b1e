#include "sim/world/small_world.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos::sim::detail {
namespace {

// Its state is all commands so far.
class MuteProgram final : public Program, private StateMachine {
 public:
  explicit MuteProgram(const Seams& seams)
      : node_(seams.options, seams.storage, seams.transport, *this, seams.observer) {}

  Node& node() override { return node_; }
  [[nodiscard]] const Node& node() const override { return node_; }
  Status Start(Instant now) override { return node_.Start(now); }
  void OnTime(Instant now) override { node_.OnTime(now); }
  void Drain(Instant now) override { node_.Drain(now); }
  [[nodiscard]] Instant next_wakeup() const override { return node_.next_wakeup(); }
  [[nodiscard]] std::string Snapshot() const override { return commands_; }
  void Corrupt() { commands_.insert(0, "wrong "); }

 private:
  Applied Apply(const ApplyContext& /*context*/, std::string_view command) override {
    commands_ += command;
    return {};
  }
  Status Restore(std::string_view snapshot) override {
    commands_ = snapshot;
    return Status::Ok();
  }

  std::string commands_;
  Node node_;
};

}  // namespace

Swarm WithoutOtherFaults(const Swarm& given) {
  Swarm swarm{.seed = given.seed, .nodes = given.nodes > 3 ? 5U : 3U};
  swarm.clocks.resize(swarm.nodes);
  swarm.network.style = given.network.style;
  swarm.network.give_up_max = swarm.network.give_up_min;
  swarm.replica.alpha = given.replica.alpha;
  swarm.replica.snapshot_log_bytes = given.replica.snapshot_log_bytes;
  swarm.replica.covered_log_bytes = given.replica.covered_log_bytes;
  return swarm;
}

SmallWorld::SmallWorld(Swarm swarm, Version version) : swarm_(std::move(swarm)), version_(version) {
  const HostWorld world{queue_, chance_, swarm_, trace_, network_, sockets_, *this, *this, *this};
  for (std::uint64_t i = 1; i <= swarm_.nodes; ++i) hosts_.emplace_back(world, NodeId{i});
}

std::unique_ptr<Program> SmallWorld::Start(const Seams& seams) {
  return std::make_unique<MuteProgram>(seams);
}

void SmallWorld::Pass(Duration time) {
  const Time end = queue_.now() + time;
  while (queue_.RunNext(end)) {
  }
}

void SmallWorld::ProposeAtAll() {
  for (Host& each : hosts_) {
    each.Do([this](Program& program, Instant now) {
      ++last_proposal_;
      program.node().Propose(now, last_proposal_, ShortText(last_proposal_) + " ");
    });
  }
}

void SmallWorld::Choose(const Host& at, std::uint64_t commands) {
  const LogPosition& position = at.replica()->learner().position();
  const Time end = queue_.now() + seconds{60};
  for (const CommandIndex last = position.last_index + commands; position.last_index < last;) {
    PAXOS_CHECK("INV-22", queue_.now() < end, at.id(), position);
    ProposeAtAll();
    Pass(milliseconds{20});
  }
}

void SmallWorld::RestartSome() {
  for (Host& each : hosts_)
    if (random_.Chance(1, 2)) each.Crash(Death::kSocketsClosed);
  for (Host& each : hosts_) each.Start();
}

void SmallWorld::Corrupt(Host& victim) { static_cast<MuteProgram*>(victim.program())->Corrupt(); }

Host* SmallWorld::Leader() {
  const auto found = std::ranges::find_if(hosts_, &Host::IsLeading);
  return found == hosts_.end() ? nullptr : &*found;
}

}  // namespace paxos::sim::detail
