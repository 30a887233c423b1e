#include "sim/judges/upgrades.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "sim/judges/violation.h"

namespace paxos::sim {
namespace {

Levels LevelsOf(const SharedEntry& entry) {
  if (const auto members = ConfigurationOf(*entry)) {
    const bool has_replica = members->FindAny(MemberRole::kReadReplica) != nullptr;
    return {.core = has_replica ? kReadReplicaLevel : kMembersLevel};
  }
  if (paxos::detail::IsComparison(*entry)) return {.core = kComparingLevel};
  return RaiseOf(*entry).value_or(Levels{});
}

// [M2] No raise waits for a read replica that is not connected.
Membership WhoMustUnderstand(const Replica& replica) {
  std::vector<NodeId> nodes;
  for (const MemberInfo& member : replica.configurations().newest().members) {
    if (member.role != MemberRole::kReadReplica || replica.upgrade().ToldBy(member.node))
      nodes.push_back(member.node);
  }
  return Membership(std::move(nodes));
}

}  // namespace

Levels LevelsIn(const Message& message) {
  Levels needed;
  if (std::holds_alternative<TakeOver>(message) || NeedsNoVote(message) ||
      IsAboutReadLeases(message))
    needed.core = kMembersLevel;
  const auto* check = std::get_if<ReplyCheck>(&message);
  if (check != nullptr && check->index == CommandIndex{})
    needed.core = std::max(kComparingLevel, check->log.position.levels.core);
  if (const auto* accept = std::get_if<Accept>(&message)) needed = LevelsOf(accept->entry);
  if (const auto* promise = std::get_if<Promise>(&message)) {
    for (const AcceptedEntry& told : promise->accepted)
      needed = Higher(needed, LevelsOf(told.entry));
  }
  if (const auto* range = std::get_if<ChosenRange>(&message)) {
    for (const ChosenEntry& told : range->entries) needed = Higher(needed, LevelsOf(told.entry));
  }
  std::visit(
      [&needed](const auto& each) {
        if constexpr (requires { each.snapshot; })
          needed = Higher(needed, each.snapshot.position.levels);
      },
      message);
  return needed;
}

// No start reads what the snapshot covers, and a raise there may be void [V1].
Levels LevelsOn(const DiskImage& image) {
  Levels needed = image.snapshot().position.levels;
  for (Slot slot = image.snapshot().mark.next(); slot <= image.last_slot(); ++slot) {
    if (const DiskImage::Stored* stored = image.Find(slot))
      needed = Higher(needed, LevelsOf(stored->entry));
  }
  return needed;
}

Levels LevelsInForceOn(const DiskImage& image) {
  Levels needed = image.snapshot().position.levels;
  Ballot newest = image.snapshot().position.last_first_ballot;
  for (Slot slot = image.snapshot().mark.next(); slot <= image.last_slot(); ++slot) {
    const DiskImage::Stored* stored = image.Find(slot);
    if (stored == nullptr) continue;
    if (slot <= image.chosen_prefix() && stored->entry->first_ballot < newest) continue;
    newest = std::max(newest, stored->entry->first_ballot);
    needed = Higher(needed, LevelsOf(stored->entry));
  }
  return needed;
}

Levels FloorForAQuorum(const Replica& leader) {
  Levels floor = leader.options().floor;
  if (leader.learner().position().levels.core < kMembersLevel) floor.core = 1;
  return floor;
}

void RaiseJudge::OnTurnEnd(NodeId id, const Node& node) {
  Levels& levels = understood_[id];
  levels = Higher(levels, node.replica().options().levels);
}

void RaiseJudge::OnSend(const Envelope& envelope) {
  const auto* accept = std::get_if<Accept>(&envelope.message);
  if (accept == nullptr || accept->entry->first_ballot != accept->ballot) return;
  if (paxos::detail::InstanceOf(*accept->entry)) return;  // it repeats the levels in force
  const std::optional<Levels> to = RaiseOf(*accept->entry);
  if (!to) return;
  const Replica& leader = *views_.replica(envelope.from);
  const auto& voters = leader.configurations().voters().voters();
  const auto count_below = [&](const Levels& excused) {
    return std::ranges::count_if(
        voters, [&](NodeId voter) { return !Higher(understood_[voter], excused).Cover(*to); });
  };
  const Levels& in_force = leader.learner().position().levels;
  const auto left_behind = count_below(Higher(in_force, FloorForAQuorum(leader)));
  const auto minority = (std::ssize(voters) - 1) / 2;
  PAXOS_CHECK("U1", count_below({}) <= minority && (has_changes_ || left_behind == 0),
              envelope.from, *to, left_behind);
}

// A leader looks at each heartbeat. A few commands may still pass, which fit the window where the
// raise does not.
void RaiseDelayJudge::OnTurnEnd(NodeId id, const Node& node) {
  const Replica& replica = node.replica();
  const Leading* leading = replica.proposer().leading();
  if (leading == nullptr || replica.learner().position().levels.Cover(replica.options().levels) ||
      !replica.upgrade().Next(WhoMustUnderstand(replica), replica.learner().position().levels,
                              leading->ballot)) {
    due_.erase(id);
    return;
  }
  Due& due = due_[id];
  if (due.ballot != leading->ballot) due = {leading->ballot, views_.clock(id)};
  if (views_.clock(id) - due.since < replica.options().election_timeout_max) return;
  constexpr int kOvertakenMax = 12;
  const bool has_opened = std::exchange(due.next_slot, leading->next_slot) < leading->next_slot;
  if (has_opened && leading->recovered.empty()) ++due.overtaken;
  PAXOS_CHECK("INV-22", due.overtaken <= kOvertakenMax, id, Verbatim{"a raise gets no slot"});
}

}  // namespace paxos::sim
