// Disks that become unfit for good. The atlas: at most a minority of the nodes is struck, so that
// what was chosen is still there; in few runs more, and then the cluster must stop rather than
// diverge. A struck node that finds out abstains for ever, since a NodeId names a disk (N1).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/world/cluster.h"
#include "sim/world/last_records.h"

namespace paxos::sim::detail {

class UnfitDisks {
 public:
  // All must outlive it. It adds to `crashes`.
  UnfitDisks(Cluster& cluster, std::deque<Host>& hosts, Partitions& partitions, Workload& workload,
             const Operator& the_operator, std::uint64_t& crashes)
      : cluster_(cluster),
        hosts_(hosts),
        partitions_(partitions),
        workload_(workload),
        operator_(the_operator),
        crashes_(crashes),
        last_records_(cluster, partitions, workload) {}

  // ---- faults. False: the cluster cannot spare this disk.
  bool MarkUnfit(NodeId node);
  void CopyDisk(Host& victim, const Fault& fault);
  void RollBackAtVote(NodeId node, const std::vector<Record>& batch);
  void RetireForgotten();
  // No further disk is rolled back.
  void Calm();

  // ---- how peers find such a disk out
  Status Greet(NodeId node, std::uint64_t life, PersistSeq durable);
  bool MayConnect(const Introduction& a, const Introduction& b);
  [[nodiscard]] bool IsReachable(NodeId from, NodeId to) const;

  [[nodiscard]] bool IsFit(NodeId node) const { return !unfit_.contains(node); }
  [[nodiscard]] bool AreAllFit() const { return unfit_.empty(); }
  // The machines that take part, and whose disks are what they should be.
  [[nodiscard]] std::vector<NodeId> Fit() const;
  // Those that `lives` is true of are a quorum of all voters that the cluster may need.
  [[nodiscard]] bool KeepsQuorums(const std::function<bool(NodeId)>& lives) const;
  // [H1] Some of the fit disks lack a part of what is chosen.
  [[nodiscard]] bool IsAnyDamaged() const;
  [[nodiscard]] bool IsAnyInDoubt() const { return last_records_.IsAnyInDoubt(); }
  // One snapshot of a fit member is whole, and each later slot that any of them knows to be chosen
  // is whole on one of them, or survives as a vote in a quorum of sound disks.
  [[nodiscard]] bool CanAllHeal() const;

 private:
  void RollBackOnceHeard(NodeId node, Time until);
  void RollBack(Host& victim);
  void RetireUnlessFoundOut(Host& victim);
  [[nodiscard]] PersistSeq Remembered(NodeId node) const;
  [[nodiscard]] PersistSeq RememberedBy(NodeId peer, NodeId node) const;
  [[nodiscard]] bool CanBeFoundOut(NodeId node, const DiskImage& old) const;
  // What `by` makes of the guest's hello, and the guest of a refusal.
  [[nodiscard]] Status GreetOne(const Introduction& guest, NodeId by) const;
  bool IsWelcome(const Introduction& guest, NodeId by);

  Cluster& cluster_;
  std::deque<Host>& hosts_;
  Partitions& partitions_;
  Workload& workload_;
  const Operator& operator_;
  std::uint64_t& crashes_;
  LastRecords last_records_;
  std::set<NodeId> unfit_;
  // Copies that come back after the next vote, by the choice of their faults.
  std::map<NodeId, std::uint64_t> rolled_back_at_vote_;
  // A node that was rolled back, and a peer that has greeted it without knowing.
  std::set<std::pair<NodeId, NodeId>> welcomed_;
  bool is_calm_ = false;
};

}  // namespace paxos::sim::detail
