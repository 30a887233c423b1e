#include "sim/world/forked_run.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

// The node that has applied less must have a beginning of the other's commands.
bool HistoriesConflict(const Host& one, const Host& other) {
  return one.replica()->learner().prefix() <= other.replica()->learner().prefix() &&
         !other.program()->Snapshot().starts_with(one.program()->Snapshot());
}

class ForkedRun final : private SmallWorld {
 public:
  ForkedRun(const Swarm& swarm, LogComparing comparing)
      : SmallWorld(WithoutOtherFaults(swarm),
                   comparing == LogComparing::kOn ? Version::kNewest : Version::kOld) {}

  ForkEnding Run() {
    for (Host& each : hosts()) each.Start();
    Host& forgetful = hosts()[random().Below(hosts().size())];
    Choose(forgetful, LogUniform(random(), 1, 100));
    Pass(seconds{1});
    Fork(forgetful);
    if (random().Chance(1, 3)) forgetful.Retire();  // as a peer that remembers would have it [N1]
    RestartSome();
    network().Calm();
    const bool is_busy = random().Chance(1, 2);
    if (random().Chance(1, 2)) {
      Judge(is_busy);
      RestartSome();
    }
    return Judge(is_busy);
  }

 private:
  void Fork(Host& forgetful) {
    std::set<NodeId> first;
    std::set<NodeId> second;
    for (const Host& each : hosts())
      if (&each != &forgetful)
        (first.size() < hosts().size() / 2 ? first : second).insert(each.id());
    if (random().Chance(1, 2)) std::swap(first, second);
    Between(first, second, &Network::Cut);
    Between({forgetful.id()}, second, &Network::Cut);
    forgetful.disk().Copy();
    Choose(forgetful, LogUniform(random(), 1, 200));
    Pass(milliseconds{200});

    Between({forgetful.id()}, first, &Network::Cut);
    forgetful.Crash(Death::kSilent);
    forgetful.disk().RestoreCopy();
    Pass(seconds{1});
    Between({forgetful.id()}, second, &Network::Mend);
    forgetful.Start();
    Pass(seconds{3});
    Choose(forgetful, random().Chance(1, 4) ? 0 : LogUniform(random(), 1, 200));
  }

  ForkEnding Judge(bool is_busy) {
    constexpr Duration kStep = milliseconds{100};
    constexpr int kStepsToNotice = 50;
    ForkEnding ending = ForkEnding::kNoConflict;
    for (int step = 0; step < kStepsToNotice + 10; ++step) {
      if (is_busy) ProposeAtAll();
      have_answered_.clear();
      for (Host& each : hosts())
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
    for (const Host& one : hosts()) {
      for (const Host& other : hosts()) {
        if (!one.IsUp() || !other.IsUp() || !HistoriesConflict(one, other)) continue;
        PAXOS_CHECK("C3", !serves(one) || !serves(other), one.id(),
                    one.replica()->learner().prefix(), one.replica()->learner().position(),
                    other.id(), other.replica()->learner().prefix(),
                    other.replica()->learner().position());
        PAXOS_CHECK("C3", std::ranges::any_of(hosts(), reports), one.id(), other.id());
        ending = have_answered_.empty() ? ForkEnding::kNobodyServes : ForkEnding::kOneSideServes;
      }
    }
    return ending;
  }

  void Between(const std::set<NodeId>& these, const std::set<NodeId>& those,
               void (Network::*change)(NodeId, NodeId)) {
    for (const NodeId one : these) {
      for (const NodeId other : those) {
        (network().*change)(one, other);
        (network().*change)(other, one);
      }
    }
  }

  void OnStop(NodeId node) override {
    std::erase_if(told_of_fork_, [node](const auto& each) { return each.first.first == node; });
  }
  // Entries from across a fork would mix the two logs. The turn that finds it may still serve some.
  void OnSend(const Envelope& envelope) override {
    const std::pair link(envelope.from, envelope.to);
    const auto* check = std::get_if<ReplyCheck>(&envelope.message);
    if (check != nullptr && check->log.has_forked) told_of_fork_.emplace(link, now());
    const auto told = told_of_fork_.find(link);
    if (told != told_of_fork_.end() && told->second < now())
      PAXOS_CHECK("C3", !std::holds_alternative<ChosenRange>(envelope.message), envelope);
  }
  void OnRead(NodeId node, const Done& outcome) override {
    if (std::holds_alternative<ReadReady>(outcome)) have_answered_.insert(node);
  }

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
