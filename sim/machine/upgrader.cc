#include "sim/machine/upgrader.h"

#include <algorithm>

#include "paxos/check.h"
#include "sim/audit/mistakes.h"
#include "sim/machine/server.h"

namespace paxos::sim::detail {
namespace {

constexpr Duration kLookEach = milliseconds{100};

}  // namespace

void Upgrader::Begin(Cluster& cluster) {
  cluster_ = &cluster;
  cluster.AddObserver(*this);
  const Swarm& swarm = cluster.swarm();
  installed_.assign(swarm.nodes, ProgramVersion::kFormer);
  rollout_ = DrawRollout(cluster.chance(), swarm.nodes, swarm.noise);
  AwaitShapes();
}

void Upgrader::AwaitShapes() {
  if (HaveFaultsEnded()) return;
  if (!plain_.HasShapes()) return cluster_->queue().After(kLookEach, [this] { AwaitShapes(); });
  if (!rollout_.holds_level_for) return RollOut();
  hold_ = Hold::kAsked;
  AskToHold();
}

void Upgrader::AskToHold() {
  if (hold_ != Hold::kAsked) return;
  AskLeader([this](paxos::detail::TermsKeeper& terms) {
    if (hold_ != Hold::kAsked || terms.Hold(true).state != ChangeState::kDone) return;
    hold_ = Hold::kHeld;
    RollOut();
  });
  cluster_->queue().After(kLookEach, [this] { AskToHold(); });
}

// A leader that is deposed may know nothing of a hold, so this goes on until the upgrade is over.
void Upgrader::AskToRelease() {
  hold_ = Hold::kReleasing;
  if (is_done_ || plain_.IsUpgraded()) return;
  AskLeader([](paxos::detail::TermsKeeper& terms) { terms.Hold(false); });
  cluster_->queue().After(kLookEach, [this] { AskToRelease(); });
}

void Upgrader::AskLeader(const std::function<void(paxos::detail::TermsKeeper&)>& ask) {
  if (Host* leader = cluster_->Leader()) {
    leader->Do([ask](Program& program, Instant /*now*/) {
      ask(dynamic_cast<MachineServer&>(program).terms());
    });
  }
}

void Upgrader::RollOut() {
  for (const VersionChange& change : rollout_.changes)
    cluster_->queue().After(change.after, [this, change] { CarryOut(change); });
  if (rollout_.holds_level_for)
    cluster_->queue().After(*rollout_.holds_level_for, [this] { AskToRelease(); });
}

void Upgrader::CarryOut(const VersionChange& change) {
  const Duration stopping = change.is_clean_stop ? change.down_for / 2 : Duration{};
  const Time end = cluster_->now() + stopping;
  if (end >= Time{cluster_->swarm().noise}) return;
  installed_[change.server] = change.to;
  for (const NodeId node : cluster_->Present()) {
    if (FounderLike(node) != change.server) continue;
    if (change.is_clean_stop) StopCleanly(cluster_->host(node), stopping);
    const auto choice = static_cast<std::uint64_t>(change.down_for.count());
    cluster_->StrikeSoon(node, {end, FaultClass::kCrash, choice, change.down_for - stopping});
  }
}

// As a Service does, but it may not have enough time.
void Upgrader::StopCleanly(Host& host, Duration within) {
  host.Do([](Program& program, Instant /*now*/) { program.node().BeginToStop(); });
  cluster_->queue().After(within / 2, [&host, life = host.lives()] {
    if (host.lives() == life)
      host.Do([](Program& program, Instant now) { program.node().SaveForStop(now); });
  });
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
  PAXOS_CHECK("U3", is_too_late && hold_ != Hold::kHeld, Verbatim{"a node may not go back"}, node,
              why);
  plain_.Hit(MachineMark::kFormerRefused);
  installed_[FounderLike(node)] = ProgramVersion::kNew;
}

void Upgrader::Finish(const std::function<void()>& then) {
  if (hold_ == Hold::kAsked || hold_ == Hold::kHeld) AskToRelease();
  const bool is_any_lost = std::ranges::any_of(
      cluster_->members().newest().configuration.members, [this](const MemberInfo& member) {
        const Host& host = cluster_->host(member.node);
        return !cluster_->IsFit(member.node) || host.IsRetired() || host.IsAbsent();
      });
  is_done_ = is_any_lost || plain_.IsUpgraded();
  if (is_done_) return cluster_->queue().After(seconds{2}, then);
  cluster_->queue().After(kLookEach, [this, then] { Finish(then); });
}

}  // namespace paxos::sim::detail
