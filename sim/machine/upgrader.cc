#include "sim/machine/upgrader.h"

#include <algorithm>

#include "paxos/check.h"
#include "sim/audit/mistakes.h"

namespace paxos::sim::detail {

void Upgrader::Begin(Cluster& cluster) {
  cluster_ = &cluster;
  cluster.AddObserver(*this);
  const Swarm& swarm = cluster.swarm();
  installed_.assign(swarm.nodes, ProgramVersion::kFormer);
  for (const VersionChange& change : DrawRollout(cluster.chance(), swarm.nodes, swarm.noise)) {
    if (change.at < Time{swarm.noise})
      cluster.queue().At(change.at, [this, change] { CarryOut(change); });
  }
}

// A clean stop saves the state first, for which it may not have enough time.
void Upgrader::CarryOut(const VersionChange& change) {
  installed_[change.server] = change.to;
  for (const NodeId node : cluster_->Present()) {
    if (FounderLike(node) != change.server) continue;
    Duration stopping{};
    if (change.is_clean_stop) {
      stopping = change.down_for / 2;
      cluster_->host(node).Do([](Program& program, Instant /*now*/) {
        program.node().AskForCheckpoint();
        program.node().AskForSnapshot();
      });
    }
    const auto choice = static_cast<std::uint64_t>(change.down_for.count());
    cluster_->StrikeSoon(
        node, {change.at + stopping, FaultClass::kCrash, choice, change.down_for - stopping});
  }
}

void Upgrader::OnStart(NodeId node, const DiskImage& /*image*/) {
  if (cluster_->host(node).RunsNewest()) have_run_new_.insert(node);
}

void Upgrader::OnTurnEnd(NodeId id, const Node& /*node*/) {
  if (!cluster_->host(id).RunsNewest() && have_run_new_.contains(id))
    plain_.Hit(MachineMark::kWentBack);
}

void Upgrader::OnRefused(NodeId node, const Status& why) {
  if (cluster_->host(node).RunsNewest())
    throw ViolationOf({Mistake::kVersionRefused, EvidenceLine("the new version", why.message())});
  const bool is_too_late =
      std::ranges::any_of(cluster_->members().versions(), [this](const MemberLog::Version& each) {
        return std::ranges::includes(have_run_new_, each.voters);
      });
  PAXOS_CHECK("U3", is_too_late, Verbatim{"a node may not go back"}, node, why);
  plain_.Hit(MachineMark::kFormerRefused);
  installed_[FounderLike(node)] = ProgramVersion::kNew;
}

void Upgrader::Finish(const std::function<void()>& then) {
  const bool is_any_lost = std::ranges::any_of(
      cluster_->members().newest().configuration.members, [this](const MemberInfo& member) {
        return !cluster_->IsFit(member.node) || cluster_->host(member.node).IsRetired();
      });
  is_done_ = is_any_lost || plain_.IsUpgraded();
  if (is_done_) return cluster_->queue().After(seconds{2}, then);
  cluster_->queue().After(milliseconds{100}, [this, then] { Finish(then); });
}

}  // namespace paxos::sim::detail
