// The operator of a run with two versions, who carries out the rollout (rollout.h), and installs
// the new version again where the former one is refused.
//
// U3  The new version is never refused. The former one is refused only after all voters of some
//     configuration have run the new one, and not while the level is held.
//     Once all members run it, the log gets its level and
//     shapes.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "paxos/session/terms_keeper.h"
#include "sim/machine/judge.h"
#include "sim/machine/rollout.h"

namespace paxos::sim::detail {

class Upgrader final : private Observer {
 public:
  // Both must outlive it.
  explicit Upgrader(MachineJudge& plain) : plain_(plain) {}
  void Begin(Cluster& cluster);

  // Whether the next process on that node is of the former version.
  [[nodiscard]] bool HasFormer(NodeId node) const {
    return installed_[FounderLike(node)] == ProgramVersion::kFormer;
  }
  void OnRefused(NodeId node, const Status& why);

  // The healing has started the new version everywhere. `then` is called when clients have had some
  // time for the new calls, or when it is plain that a member is lost or was never started, and
  // will never be upgraded.
  void Finish(const std::function<void()>& then);
  [[nodiscard]] bool is_done() const { return is_done_; }

 private:
  void OnStart(NodeId node, const DiskImage& image) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

  // A node that joins changes its version together with one of the founders.
  [[nodiscard]] std::size_t FounderLike(NodeId node) const {
    return (node.value() - 1) % installed_.size();
  }
  [[nodiscard]] bool HaveFaultsEnded() const {
    return cluster_->now() >= Time{cluster_->swarm().noise};
  }
  void AwaitShapes();
  // Asks whoever leads, again and again.
  void AskToHold();
  void AskToRelease();
  void AskLeader(const std::function<void(paxos::detail::TermsKeeper&)>& ask);
  void RollOut();
  void CarryOut(const VersionChange& change);
  void StopCleanly(Host& host, Duration within);

  MachineJudge& plain_;
  Cluster* cluster_ = nullptr;
  std::vector<ProgramVersion> installed_;  // by founder
  Rollout rollout_;
  enum class Hold : std::uint8_t { kNone, kAsked, kHeld, kReleasing };
  Hold hold_ = Hold::kNone;
  std::set<NodeId> have_run_new_;
  bool is_done_ = false;
};

}  // namespace paxos::sim::detail
