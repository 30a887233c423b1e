// The end of a run: who survives once the faults stop, what the straggler does, and what the
// cluster owes then (INV-22). Cluster describes the steps.
//
// The other nodes stay dead, except perhaps for one straggler, which hears nobody or comes back
// late. It must then catch up, and depose nobody. A change of members must end, a dead member must
// be replaceable, and clients' commands must not put off a raise of the log's level for ever.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/unfit_disks.h"

namespace paxos::sim::detail {

class Healing {
 public:
  // All must outlive it.
  Healing(Cluster& cluster, std::deque<Host>& hosts, Operator& the_operator,
          const UnfitDisks& disks)
      : cluster_(cluster), hosts_(hosts), operator_(the_operator), disks_(disks) {}

  void Begin();
  void ResignOnceMore();
  bool Return();
  bool Repair();
  [[nodiscard]] std::string WhyNotSettled();
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  [[nodiscard]] bool must_resign() const { return must_resign_; }
  [[nodiscard]] bool IsBeyondRepair() const {
    return has_begun_ && (has_lost_data_ || HasLostQuorum());
  }
  [[nodiscard]] bool HasLostQuorum() const;
  // [H1] A survivor that lacks a part of its state, or else of its disk; 0 if there is none.
  [[nodiscard]] NodeId WhoHeals() const;
  [[nodiscard]] NodeId WhoIsDamaged() const;

  void OnJoined(NodeId node) {
    if (has_begun_) survivors_.push_back(node);
  }
  // These watch a straggler that has come back.
  void OnSend(const Envelope& envelope);
  void OnWrite(NodeId node, const std::vector<Record>& batch);

 private:
  // What becomes of a node that does not survive.
  enum class Rest : std::uint8_t { kIsDead, kIsDeaf, kReturns };

  [[nodiscard]] std::vector<NodeId> PickSurvivors() const;
  [[nodiscard]] std::vector<NodeId> PickSurvivorsOfChanges() const;
  [[nodiscard]] std::vector<NodeId> PickSurvivorsOfDoubt() const;
  [[nodiscard]] bool Survives(NodeId node) const;
  void PickStraggler();
  void LetRest(Host& host);
  [[nodiscard]] std::string WhyMembersAreNotSettled(NodeId leader) const;
  [[nodiscard]] bool CanBeDismissed(const Host& removed) const;

  Cluster& cluster_;
  std::deque<Host>& hosts_;
  Operator& operator_;
  const UnfitDisks& disks_;
  bool has_begun_ = false;
  bool must_resign_ = false;
  bool has_lost_data_ = false;
  std::vector<NodeId> survivors_;
  std::optional<NodeId> straggler_;
  Rest straggles_ = Rest::kIsDead;
  const Host* followed_ = nullptr;  // who led when the straggler came back
  CommandIndex to_apply_{};         // by every survivor
};

}  // namespace paxos::sim::detail
