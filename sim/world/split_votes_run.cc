#include "sim/world/split_votes_run.h"

#include <algorithm>

#include "paxos/check.h"
#include "sim/judges/recoveries.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

class SplitVotesRun final : private SmallWorld {
 public:
  explicit SplitVotesRun(const Swarm& swarm) : SmallWorld(WithoutOtherFaults(swarm)) {}

  int Run() {
    for (Host& each : hosts()) each.Start();
    Host& victim = hosts().back();
    if (random().Chance(1, 5)) {  // the first raise of the levels is among the open slots
      is_split_ = true;
      Pass(seconds{3});
    } else {
      Choose(victim, 2);
      if (random().Chance(1, 3)) victim.Crash(Death::kSocketsClosed);
      Choose(hosts().front(), 3);
    }
    SplitVotes();
    for (Host& each : hosts()) {
      if (&each != &victim && random().Chance(3, 4)) continue;
      each.Crash(Death::kSocketsClosed);
      each.disk().TearLastRecord();
      each.Start();
    }
    AwaitRecoveries();
    Choose(victim, 2);
    return judge_.replaced_votes();
  }

 private:
  NodeId AnyNode() { return NodeId{random().Between(1, hosts().size())}; }

  void SplitVotes() {
    is_split_ = true;
    for (std::uint64_t terms = random().Between(2, 6); terms > 0; --terms) {
      late_ = AnyNode();
      reached_ = AnyNode();
      host(AnyNode()).Campaign();
      for (int i = 0; i < 3; ++i) {
        Pass(milliseconds{10});
        ProposeAtAll();
      }
    }
    reached_ = {};
  }

  void AwaitRecoveries() {
    Pass(LogUniform(random(), milliseconds{100}, seconds{4}));
    late_ = {};
    const Time end = now() + seconds{200};
    for (const Host& each : hosts()) {
      while (each.disk().IsInDoubt()) {
        PAXOS_CHECK("INV-28", now() < end, each.id());
        Pass(milliseconds{100});
      }
    }
    is_split_ = false;
  }

  [[nodiscard]] bool IsLost(const Envelope& envelope) {
    const Message& message = envelope.message;
    if (std::holds_alternative<Accept>(message)) return envelope.to != reached_;
    if (std::holds_alternative<Promise>(message)) return envelope.from == late_;
    if (std::holds_alternative<Heartbeat>(message))
      return hides_leader_ && host(envelope.to).disk().IsInDoubt();
    return std::holds_alternative<Accepted>(message);
  }

  void OnMessage(const Envelope& envelope) override {
    if (!is_split_ || !IsLost(envelope)) host(envelope.to).OnMessage(envelope);
  }
  void OnStart(NodeId node, const DiskImage& image) override { judge_.OnStart(node, image); }
  void OnSend(const Envelope& envelope) override { judge_.OnSend(envelope); }
  void OnArrive(const Envelope& envelope) override { judge_.OnArrive(envelope); }
  void OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq seq) override {
    judge_.OnWrite(node, batch, seq);
  }
  void OnTurnEnd(NodeId id, const Node& node) override { judge_.OnTurnEnd(id, node); }

  const MemberLog founders_{hosts().size(), 1};
  RecoveryJudge judge_{hosts(), founders_};
  const bool hides_leader_ = random().Chance(1, 2);  // then only promises tell what is chosen
  bool is_split_ = false;
  NodeId reached_;  // the one peer that gets Accepts
  NodeId late_;     // its promises are lost
};

}  // namespace

int RunWithSplitVotes(const Swarm& swarm) { return SplitVotesRun(swarm).Run(); }

}  // namespace paxos::sim::detail
