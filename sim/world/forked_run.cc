#include "sim/world/forked_run.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "paxos/check.h"
#include "sim/world/host.h"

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

class MuteWorkload final : public Workload {
 public:
  explicit MuteWorkload(LogComparing comparing) : comparing_(comparing) {}

  std::unique_ptr<Program> Start(const Seams& seams) override {
    return std::make_unique<MuteProgram>(seams);
  }
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  // Without that, hosts run programs of kSnapshotLevel.
  [[nodiscard]] bool ChangesMembers() const override { return comparing_ == LogComparing::kOn; }
  void Begin(Cluster& /*cluster*/) override {}
  [[nodiscard]] std::string WhyNotSettled() const override { return {}; }

 private:
  LogComparing comparing_;
};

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

// The node that has applied less must have a beginning of the other's commands.
bool HistoriesConflict(const Host& one, const Host& other) {
  return one.replica()->learner().prefix() <= other.replica()->learner().prefix() &&
         !other.program()->Snapshot().starts_with(one.program()->Snapshot());
}

class ForkedRun final : private NetworkEvents,
                        private ServerSockets,
                        private Greeter,
                        private Observer {
 public:
  ForkedRun(const Swarm& swarm, LogComparing comparing)
      : swarm_(WithoutOtherFaults(swarm)), workload_(comparing) {
    const HostWorld world{queue_,   chance_, swarm_,    trace_, network_,
                          sockets_, *this,   workload_, *this};
    for (std::uint64_t i = 1; i <= swarm_.nodes; ++i) hosts_.emplace_back(world, NodeId{i});
  }

  ForkEnding Run() {
    for (Host& each : hosts_) each.Start();
    Host& forgetful = hosts_[random_.Below(hosts_.size())];
    Choose(forgetful, LogUniform(random_, 1, 100));
    Pass(seconds{1});
    Fork(forgetful);
    if (random_.Chance(1, 3)) forgetful.Retire();  // as a peer that remembers would have it [N1]
    RestartSome();
    network_.Calm();
    const bool is_busy = random_.Chance(1, 2);
    if (random_.Chance(1, 2)) {
      Judge(is_busy);
      RestartSome();
    }
    return Judge(is_busy);
  }

 private:
  void Fork(Host& forgetful) {
    std::set<NodeId> first;
    std::set<NodeId> second;
    for (const Host& each : hosts_)
      if (&each != &forgetful)
        (first.size() < hosts_.size() / 2 ? first : second).insert(each.id());
    if (random_.Chance(1, 2)) std::swap(first, second);
    Between(first, second, &Network::Cut);
    Between({forgetful.id()}, second, &Network::Cut);
    forgetful.disk().Copy();
    Choose(forgetful, LogUniform(random_, 1, 200));
    Pass(milliseconds{200});

    Between({forgetful.id()}, first, &Network::Cut);
    forgetful.Crash(Death::kSilent);
    forgetful.disk().RestoreCopy();
    Pass(seconds{1});
    Between({forgetful.id()}, second, &Network::Mend);
    forgetful.Start();
    Pass(seconds{3});
    Choose(forgetful, random_.Chance(1, 4) ? 0 : LogUniform(random_, 1, 200));
  }

  ForkEnding Judge(bool is_busy) {
    constexpr Duration kStep = milliseconds{100};
    constexpr int kStepsToNotice = 50;
    ForkEnding ending = ForkEnding::kNoConflict;
    for (int step = 0; step < kStepsToNotice + 10; ++step) {
      if (is_busy) ProposeAtAll();
      have_answered_.clear();
      for (Host& each : hosts_)
        each.Do([this](Program& program, Instant now) { program.node().Read(now, ++last_read_); });
      Pass(kStep);
      if (step >= kStepsToNotice) ending = JudgePairs();
    }
    return ending;
  }

  [[nodiscard]] ForkEnding JudgePairs() const {
    const auto serves = [this](const Host& host) {
      return have_answered_.contains(host.id()) || !host.replica()->IsCutOffByFork();
    };
    const auto reports = [](const Host& host) {
      return host.IsUp() && host.program()->node().status().comparison.Has(Likeness::kForked);
    };
    ForkEnding ending = ForkEnding::kNoConflict;
    for (const Host& one : hosts_) {
      for (const Host& other : hosts_) {
        if (!one.IsUp() || !other.IsUp() || !HistoriesConflict(one, other)) continue;
        PAXOS_CHECK("C3", !serves(one) || !serves(other), one.id(),
                    one.replica()->learner().prefix(), one.replica()->learner().position(),
                    other.id(), other.replica()->learner().prefix(),
                    other.replica()->learner().position());
        PAXOS_CHECK("C3", std::ranges::any_of(hosts_, reports), one.id(), other.id());
        ending = have_answered_.empty() ? ForkEnding::kNobodyServes : ForkEnding::kOneSideServes;
      }
    }
    return ending;
  }

  void Pass(Duration time) {
    const Time end = queue_.now() + time;
    while (queue_.RunNext(end)) {
    }
  }

  void ProposeAtAll() {
    for (Host& each : hosts_) {
      each.Do([this](Program& program, Instant now) {
        ++last_proposal_;
        program.node().Propose(now, last_proposal_, ShortText(last_proposal_) + " ");
      });
    }
  }

  void Choose(const Host& at, std::uint64_t commands) {
    const LogPosition& position = at.replica()->learner().position();
    const Time end = queue_.now() + seconds{60};
    for (const CommandIndex last = position.last_index + commands; position.last_index < last;) {
      PAXOS_CHECK("INV-22", queue_.now() < end, at.id(), position);
      ProposeAtAll();
      Pass(milliseconds{20});
    }
  }

  void RestartSome() {
    for (Host& each : hosts_)
      if (random_.Chance(1, 2)) each.Crash(Death::kSocketsClosed);
    for (Host& each : hosts_) each.Start();
  }

  void Between(const std::set<NodeId>& these, const std::set<NodeId>& those,
               void (Network::*change)(NodeId, NodeId)) {
    for (const NodeId one : these) {
      for (const NodeId other : those) {
        (network_.*change)(one, other);
        (network_.*change)(other, one);
      }
    }
  }

  Host& host(NodeId node) { return hosts_[node.value() - 1]; }
  [[nodiscard]] bool IsUp(NodeId node) const override { return hosts_[node.value() - 1].IsUp(); }
  void OnMessage(const Envelope& envelope) override { host(envelope.to).OnMessage(envelope); }
  void OnLinkUp(NodeId node, NodeId peer) override {
    host(node).OnLinkUp(peer, host(peer).announced_levels());
  }
  void OnLinkDown(NodeId node, NodeId peer) override { host(node).OnLinkDown(peer); }
  void OnBytes(NodeId /*node*/, SocketId /*socket*/, std::string_view /*bytes*/) override {}
  void OnClosed(NodeId /*node*/, SocketId /*socket*/) override {}
  Status Greet(NodeId /*node*/, std::uint64_t /*life*/, PersistSeq /*durable*/) override {
    return Status::Ok();
  }
  void OnStop(NodeId node) override {
    std::erase_if(told_of_fork_, [node](const auto& each) { return each.first.first == node; });
  }
  // Entries from across a fork would mix the two logs. The turn that finds it may still serve some.
  void OnSend(const Envelope& envelope) override {
    const std::pair link(envelope.from, envelope.to);
    const auto* check = std::get_if<ReplyCheck>(&envelope.message);
    if (check != nullptr && check->log.has_forked) told_of_fork_.emplace(link, queue_.now());
    const auto told = told_of_fork_.find(link);
    if (told != told_of_fork_.end() && told->second < queue_.now())
      PAXOS_CHECK("C3", !std::holds_alternative<ChosenRange>(envelope.message), envelope);
  }
  void OnRead(NodeId node, const Done& outcome) override {
    if (std::holds_alternative<ReadReady>(outcome)) have_answered_.insert(node);
  }

  const Swarm swarm_;
  MuteWorkload workload_;
  Chance chance_{swarm_.seed};
  Random random_ = chance_.Of(Subject::kWorkload);
  Trace trace_;
  EventQueue queue_{chance_.KeyOf(Subject::kTies)};
  Network network_{queue_, chance_, swarm_.network, swarm_.nodes, *this};
  Sockets sockets_{queue_, chance_, swarm_.sockets, *this};
  std::deque<Host> hosts_;
  ProposalId last_proposal_;
  ReadId last_read_;
  std::set<NodeId> have_answered_;  // a read, in this step
  std::map<std::pair<NodeId, NodeId>, Time>
      told_of_fork_;  // when first, in this life of the sender
};

}  // namespace

ForkEnding RunFork(const Swarm& swarm, LogComparing comparing) {
  return ForkedRun(swarm, comparing).Run();
}

}  // namespace paxos::sim::detail
