#include "sim/judges/comparisons.h"

#include "paxos/check.h"

namespace paxos::sim::detail {

ComparisonJudge::ComparisonJudge(Cluster& cluster, const Workload& workload)
    : cluster_(cluster), workload_(workload), random_(cluster.chance().Of(Subject::kAim, 2)) {}

void ComparisonJudge::Begin() {
  if (!workload_.HasEqualSnapshots()) return;  // a server refuses to compare such machines
  if (cluster_.swarm().classes.Has(FaultClass::kSnapshots) && random_.Chance(1, 2)) AskSoon();
}

void ComparisonJudge::AskSoon() {
  cluster_.queue().After(LogUniform(random_, milliseconds{1}, seconds{20}), [this] {
    for (const NodeId node : cluster_.Present())
      if (const Replica* replica = cluster_.host(node).replica())
        Judge(node, replica->comparison());
    if (cluster_.now() >= Time{cluster_.swarm().noise}) return;
    if (Host* leader = cluster_.Leader()) {
      leader->Do([](Program& program, Instant /*now*/) {
        program.node().CompareStates(program.node().replica().learner().prefix().next());
      });
    }
    AskSoon();
  });
}

void ComparisonJudge::Judge(NodeId node, const StateComparison& comparison) const {
  PAXOS_CHECK("C4", !comparison.Has(Likeness::kDiffers), node, comparison);
  for (const ComparedMember& member : comparison.members) {
    const Configuration& known = cluster_.host(node).replica()->configurations().newest();
    PAXOS_CHECK("M2", member.likeness != Likeness::kAbsent || !known.IsReadReplica(member.node),
                node, comparison);
    const bool was_saved =
        saved_.contains({member.node, comparison.slot, member.bytes, member.checksum});
    PAXOS_CHECK("C4", member.likeness != Likeness::kSame || was_saved, node, comparison);
  }
}

void ComparisonJudge::OnSend(const Envelope& envelope) {
  const auto* check = std::get_if<ReplyCheck>(&envelope.message);
  PAXOS_CHECK("C3", check == nullptr || !check->log.has_forked, envelope);
  PAXOS_CHECK("C4", check == nullptr || !check->log.differs, envelope);
}

void ComparisonJudge::OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                                      const std::string& /*state*/) {
  saved_.emplace(node, snapshot.mark, snapshot.bytes, snapshot.checksum);
}

}  // namespace paxos::sim::detail
