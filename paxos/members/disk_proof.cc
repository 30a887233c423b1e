#include "paxos/members/disk_proof.h"

#include <algorithm>
#include <utility>

namespace paxos::detail {

DiskProof::DiskProof(const ReplicaView& view, Configuration next)
    : next_(std::move(next)),
      first_(view.proposer.leading()->next_slot),
      last_(first_),
      began_(view.now),
      asked_(view.now) {
  for (const MemberInfo& member : next_.members) {
    if (member.role == MemberRole::kVoter && !view.configurations().newest().IsVoter(member.node))
      promoted_.insert(member.node);
  }
}

void DiskProof::OnVote(NodeId node, Slot slot) {
  if (slot >= first_ && next_.IsVoter(node)) proven_.insert(node);
}

void DiskProof::AskAgainIfDue(const ReplicaView& view) {
  if (view.now - asked_ < view.options.election_timeout_max) return;
  asked_ = view.now;
  last_ = view.proposer.leading()->next_slot;
}

bool DiskProof::AreEnough(const std::function<bool(NodeId)>& counts) const {
  return next_.voters().HasQuorum(counts) && std::ranges::all_of(promoted_, counts);
}

bool DiskProof::IsGiven() const {
  return AreEnough([this](NodeId node) { return proven_.contains(node); });
}

// A vote may have to wait for the sync before its own.
bool DiskProof::HasFailed(const ReplicaView& view,
                          const std::function<bool(NodeId)>& is_ready) const {
  const Duration sync_max =
      std::max(view.options.own_disk_stall_max, 4 * view.options.election_timeout_max);
  if ((view.now - began_) / 2 > sync_max) return true;
  return IsLate() &&
         !AreEnough([&](NodeId node) { return proven_.contains(node) || is_ready(node); });
}

std::string DiskProof::Unproven() const {
  std::string titles;
  for (const MemberInfo& member : next_.members) {
    if (member.role != MemberRole::kVoter || proven_.contains(member.node)) continue;
    titles += (titles.empty() ? "" : ", ") + TitleOf(member);
  }
  return titles;
}

std::string DiskProof::WhatIsAwaited() const {
  return "the leader waits until these have finished a write to their disks: " + Unproven();
}

std::string DiskProof::WhyItFailed() const {
  const bool has_quorum =
      next_.voters().HasQuorum([this](NodeId node) { return proven_.contains(node); });
  return std::string(has_quorum ? "the new voter is down or behind"
                                : "with this change the cluster would lose its quorum") +
         ". These have not finished a write to their disks: " + Unproven() +
         ". Check those disks, or remove or replace those members first";
}

}  // namespace paxos::detail
