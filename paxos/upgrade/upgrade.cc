#include "paxos/upgrade/upgrade.h"

#include <algorithm>

#include "paxos/check.h"
#include "paxos/core/first_index.h"

namespace paxos {

Upgrade::Upgrade(const ReplicaOptions& options, const DurableState& durable)
    : self_(options.self),
      own_(options.levels),
      announced_(options.announced_levels()),
      floor_(options.floor),
      required_(Higher(durable.snapshot.position.levels, durable.start().position.levels)) {
  Require(floor_);
  for (const AcceptedEntry& accepted : durable.accepted) Note(*accepted.entry);
}

void Upgrade::Note(const Entry& entry) {
  if (const auto to = RaiseOf(entry)) Require(*to);
  // It may have missed the raise, and accepted only what came behind it.
  if (const auto members = ConfigurationOf(entry)) Require({.core = detail::LevelFor(*members)});
  if (detail::IsComparison(entry)) Require({.core = kComparingLevel});
  if (detail::IsKeep(entry) || detail::FirstIndexIn(entry)) Require({.core = kTermsLevel});
}

bool Upgrade::MayTakeIn(const Message& message) const {
  if (const auto* accept = std::get_if<Accept>(&message)) return Understands(*accept->entry);
  if (const auto* promise = std::get_if<Promise>(&message)) {
    const auto is_understood = [&](const auto& told) { return Understands(*told.entry); };
    return std::all_of(promise->accepted.begin(), promise->accepted.end(), is_understood);
  }
  if (const auto* offer = std::get_if<SnapshotOffer>(&message))
    return own_.Cover(offer->snapshot.position.levels);
  return own_.core >= kMembersLevel || !std::holds_alternative<Dismissed>(message);
}

std::span<const ChosenEntry> Upgrade::UnderstoodPart(const ChosenRange& range) const {
  std::size_t count = 0;
  while (count < range.entries.size() && Understands(*range.entries[count].entry)) ++count;
  return {range.entries.data(), count};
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
  if (detail::AnnouncesReadLeases(common.core)) --common.core;
  // [N1] The raise to kMembersLevel proves that all founders have run, so a quorum must not make
  // it.
  const std::uint32_t core_floor = in_force.core < kMembersLevel ? 1 : floor_.core;
  common = Higher(common, {.core = core_floor, .machine = floor_.machine});
  common.machine = std::min(common.machine, machine_level_max_);  // [U3]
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
