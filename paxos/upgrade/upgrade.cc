#include "paxos/upgrade/upgrade.h"

#include "paxos/check.h"

namespace paxos {

Upgrade::Upgrade(const ReplicaOptions& options, const DurableState& durable)
    : self_(options.self),
      own_(options.levels),
      announced_(options.announced_levels()),
      required_(durable.snapshot.position.levels) {
  for (const AcceptedEntry& accepted : durable.accepted) Note(*accepted.entry);
}

void Upgrade::Note(const Entry& entry) {
  if (const auto to = RaiseOf(entry)) Require(*to);
  // It may have missed the raise, and accepted only what came behind it.
  if (ConfigurationOf(entry)) Require({.core = kMembersLevel});
}

// Releases that know of no levels, and transports that tell none, say nothing.
std::optional<Levels> Upgrade::ToldBy(NodeId node) const {
  if (node == self_) return announced_;
  const auto found = peers_.find(node);
  return found == peers_.end() ? std::nullopt : std::optional(found->second);
}

bool Upgrade::MayTalkTo(NodeId peer) const {
  return peer == self_ || LevelsOf(peer).Cover(required_);
}

std::optional<Levels> Upgrade::Next(const Membership& members, const Levels& in_force,
                                    const Ballot& ballot) const {
  Levels common = own_;
  for (const NodeId member : members.voters()) common = Lower(common, LevelsOf(member));
  common = Higher(common, in_force);
  const bool was_proposed = raised_in_ == ballot && raised_.Cover(common);
  if (common == in_force || was_proposed) return std::nullopt;
  return common;
}

void Upgrade::OnRaised(const Levels& to, const Ballot& ballot) {
  PAXOS_CHECK("U1", own_.Cover(to), to, own_);
  raised_ = to;
  raised_in_ = ballot;
}

}  // namespace paxos
