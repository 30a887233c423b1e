#include "paxos/members/peers.h"

#include <algorithm>
#include <vector>

namespace paxos::detail {
namespace {

bool HasVoted(const MemberInfo& member) {
  return member.role == MemberRole::kVoter || member.role == MemberRole::kLeaving;
}

// [N1] A learner may never have started. Without it, a disk is as well watched as before it came.
// [M2] The same holds for a read replica, unless no other voter watches the disk.
std::vector<NodeId> WhomToMeet(const Configuration& configuration) {
  const bool is_alone = std::ranges::count_if(configuration.members, HasVoted) == 1;
  std::vector<NodeId> nodes;
  for (const MemberInfo& member : configuration.members)
    if (HasVoted(member) || (is_alone && member.role == MemberRole::kReadReplica))
      nodes.push_back(member.node);
  return nodes;
}

// A node may have been away while all others were replaced, so it listens to whoever its log does
// not show removed. Only the votes of voters count. [N1] [M1]
bool ListensTo(const ReplicaView& view, NodeId node) {
  if (view.everyone().Lists(node)) return true;
  return view.options.levels.core >= kMembersLevel && !view.configurations().WasRemoved(node);
}

}  // namespace

bool Peers::Admit(const ReplicaView& view, Outbox& outbox, const Envelope& envelope) {
  if (is_removed_) return false;
  if (!ListensTo(view, envelope.from)) {  // [N1]
    DismissIfRemoved(view, outbox, envelope.from);
    return false;
  }
  if (!IsWellFormed(envelope.from, envelope.message)) return false;
  NoteDurable(view, envelope.from, envelope.durable);
  if (!view.upgrade.MayTalkTo(envelope.from)) return false;               // [U1]
  if (!AreMet(view.now) && !NeedsNoVote(envelope.message)) return false;  // [N1]
  return view.upgrade.MayTakeIn(envelope.message);                        // [U1]
}

// The peer may have just started, with a log that lacks the last changes. [N1]
void Peers::OnLinkUp(const ReplicaView& view, Outbox& outbox, NodeId peer) {
  introductions_.OnMet(peer);
  const std::uint64_t version = view.configurations().newest().version;
  if (version != 0 && !is_removed_ && view.everyone().Lists(peer))
    outbox.Send(peer, MemberList{version, WhomToMeet(view.configurations().newest())});
  DismissIfRemoved(view, outbox, peer);
}

void Peers::NoteDurable(const ReplicaView& view, NodeId node, PersistSeq seq) {
  if (!view.everyone().Lists(node)) return;
  PersistSeq& heard = heard_durable_[node];
  heard = std::max(heard, seq);
}

void Peers::OnStranger(const ReplicaView& view, NodeId node) {
  if (view.everyone().Lists(node)) strangers_[node] = view.now;
}

// A transport dials again much sooner.
std::vector<NodeId> Peers::Strangers(const ReplicaView& view) const {
  constexpr Duration kMemory = std::chrono::seconds{10};
  std::vector<NodeId> nodes;
  for (const auto& [node, when] : strangers_)
    if (view.everyone().Lists(node) && view.now < when + kMemory) nodes.push_back(node);
  return nodes;
}

void Peers::OnMembersReplayed(const ReplicaView& view) {
  const Configuration& newest = view.configurations().newest();
  introductions_.OnReplayed(newest.version, WhomToMeet(newest));
  is_removed_ = is_removed_ || view.configurations().WasRemoved(view.self());
}

// Whoever misses the news of its removal gets it when it next says something, or connects.
void Peers::OnMembersChanged(const ReplicaView& view, Outbox& outbox) {
  // A learner says nothing unasked, so one that is connected may never have been heard.
  for (const NodeId node : view.configurations().Save().removed)
    if (heard_durable_.contains(node) || view.upgrade.ToldBy(node))
      DismissIfRemoved(view, outbox, node);
  std::erase_if(heard_durable_,
                [&](const auto& heard) { return !view.everyone().Lists(heard.first); });
}

void Peers::DismissIfRemoved(const ReplicaView& view, Outbox& outbox, NodeId node) const {
  if (!is_removed_ && view.configurations().WasRemoved(node)) outbox.Send(node, Dismissed{});
}

// The only node that knows of the new voters may be one that is leaving.
bool Peers::MayCampaign(const ReplicaView& view) const {
  const MemberInfo* self = view.configurations().current().Find(view.self());
  return self != nullptr && HasVoted(*self) && !is_removed_;
}

}  // namespace paxos::detail
