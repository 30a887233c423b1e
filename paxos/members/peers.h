// Where this node stands among the others [N1] [M1]: whom it listens to, whom it has met since its
// start, what it has seen of their disks, and who was removed, perhaps the node itself.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "paxos/core/outbox.h"
#include "paxos/members/introductions.h"
#include "paxos/view/replica_view.h"

namespace paxos::detail {

class Peers {
 public:
  explicit Peers(const ReplicaOptions& options) : introductions_(options) {}

  // Every message enters here. False: the replica is to ignore it.
  bool Admit(const ReplicaView& view, Outbox& outbox, const Envelope& envelope);

  // The start-up handshake (introductions.h).
  void OnTime(Instant now) { introductions_.OnTime(now); }
  void OnLinkUp(const ReplicaView& view, Outbox& outbox, NodeId peer);
  void OnVersion(std::uint64_t version) { introductions_.OnVersion(version); }
  void On(const MemberList& list) { introductions_.OnMembers(list.version, list.members); }
  [[nodiscard]] bool AreMet(Instant now) const { return introductions_.AreOver(now); }

  // The newest batch that each member's disk is known to have held.
  void NoteDurable(const ReplicaView& view, NodeId node, PersistSeq seq);
  [[nodiscard]] const std::map<NodeId, PersistSeq>& heard_durable() const { return heard_durable_; }

  // [N3] The members in whose place a server of another installation has spoken of late.
  void OnStranger(const ReplicaView& view, NodeId node);
  [[nodiscard]] std::vector<NodeId> Strangers(const ReplicaView& view) const;

  // The prefix has moved over a configuration: at a start, or later and with this node still in it.
  void OnMembersReplayed(const ReplicaView& view);
  void OnMembersChanged(const ReplicaView& view, Outbox& outbox);
  void Leave() { is_removed_ = true; }
  [[nodiscard]] bool is_removed() const { return is_removed_; }
  [[nodiscard]] bool MayCampaign(const ReplicaView& view) const;

  friend bool operator==(const Peers&, const Peers&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Peers& p, unsigned /*version*/) {
    ar& Named("introductions", p.introductions_) & Named("heard_durable", p.heard_durable_) &
        Named("is_removed", p.is_removed_) & Named("strangers", p.strangers_);
  }

 private:
  void DismissIfRemoved(const ReplicaView& view, Outbox& outbox, NodeId node) const;

  Introductions introductions_;
  std::map<NodeId, PersistSeq> heard_durable_;
  bool is_removed_ = false;
  std::map<NodeId, Instant> strangers_;  // when last
};

}  // namespace paxos::detail
