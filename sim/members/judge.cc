#include "sim/members/judge.h"

#include <algorithm>

#include "paxos/check.h"

namespace paxos::sim {

// ---- leaders --------------------------------------------------------------------------------

void MembersJudge::OnArrive(const Envelope& envelope) {
  if (const auto* promise = std::get_if<Promise>(&envelope.message)) {
    const Slot last = promise->accepted.empty() ? Slot{} : promise->accepted.back().slot;
    Slot& least = promised_[promise->ballot].try_emplace(envelope.from, last).first->second;
    least = std::min(least, last);
  }
  const auto* answer = std::get_if<ReadIndex>(&envelope.message);
  if (answer != nullptr && answer->slot && envelope.to.value() <= seen_.size())
    SeenOf(envelope.to).told.emplace(answer->read.id, *answer->slot);
}

void MembersJudge::OnSend(const Envelope& envelope) {
  CheckReadReplicas(envelope);
  if (const auto* accept = std::get_if<Accept>(&envelope.message))
    CheckPrepared(accept->ballot, accept->slot);
  const auto* read = std::get_if<ReadIndex>(&envelope.message);
  if (read != nullptr && read->slot) CheckRead(envelope.from, *read->slot);
}

// What another leader has answered was judged when it left there. The node may have come to lead
// while it waited for that slot.
void MembersJudge::OnRead(NodeId node, const Done& outcome) {
  const auto* ready = std::get_if<ReadReady>(&outcome);
  if (ready != nullptr && SeenOf(node).told.erase({ready->id, ready->slot}) == 0)
    CheckRead(node, ready->slot);
}

// A read that was answered before its ballot began is an earlier ballot's.
void MembersJudge::CheckRead(NodeId node, Slot slot) {
  const Leading* leading = views_.replica(node)->proposer().leading();
  if (leading != nullptr && slot.next() >= leading->first_slot)
    CheckPrepared(leading->ballot, slot.next());
}

// The leader's own promise crosses no wire: its disk shows it. The founders are INV-21's.
void MembersJudge::CheckPrepared(const Ballot& ballot, Slot slot) {
  const MemberLog::Version& version = members_.Deciding(slot);
  const std::pair prepared{ballot, version.number()};
  if (version.number() == 0 || std::exchange(SeenOf(ballot.node).prepared, prepared) == prepared)
    return;
  const std::map<NodeId, Slot>& promised = promised_[ballot];
  const Replica* leader = views_.replica(ballot.node);
  const Leading* leading = leader != nullptr ? leader->proposer().leading() : nullptr;
  const bool is_late =
      leading != nullptr && leading->ballot == ballot && leading->first_slot <= version.chosen_in;
  const bool is_prepared = IsTrueOfMost(version.voters, [&](NodeId voter) {
    if (voter == ballot.node) return views_.image(voter).promised() >= ballot;
    return promised.contains(voter) &&
           (!is_late || promised.at(voter) < version.configuration.from);
  });
  PAXOS_CHECK("INV-27", is_prepared, ballot, slot, version.number(), promised.size());
}

// ---- what nodes know ------------------------------------------------------------------------

void MembersJudge::OnTurnEnd(NodeId id, const Node& node) {
  const Replica& replica = node.replica();
  const bool has_changed = members_.newest().number() > 0;
  if (node.failed() || (!has_changed && replica.configurations().newest().version == 0)) return;
  CheckKnowledge(id, replica);
  CheckEndOfDoubt(id, replica);
  const Leading* leading = replica.proposer().leading();
  if (leading != nullptr && !leading->window.empty())
    CheckPrepared(leading->ballot, leading->window.rbegin()->first);
}

void MembersJudge::CheckKnowledge(NodeId node, const Replica& replica) {
  const Slot prefix = replica.learner().delivered();
  PAXOS_CHECK("INV-27", prefix <= members_.prefix(), node, prefix, members_.prefix());
  const Configurations& known = replica.configurations();
  const std::uint64_t newest = members_.KnownAt(prefix).number();
  const MemberLog::Version& deciding = members_.Deciding(prefix.next());
  PAXOS_CHECK("INV-27", known.newest().version == newest, node, prefix, known.newest(), newest);
  PAXOS_CHECK("INV-27", known.current().version == deciding.number(), node, prefix,
              known.current());
  if (std::exchange(SeenOf(node).compared, newest) == newest) return;
  PAXOS_CHECK("INV-27", known.Save() == members_.SavedAt(prefix), node, prefix, known.Save());
}

void MembersJudge::OnSnapshotTaken(NodeId node, const SnapshotInfo& snapshot,
                                   const std::string& /*state*/) {
  const SavedMembers members = members_.SavedAt(snapshot.mark);
  PAXOS_CHECK("INV-27", snapshot.members == members, node, snapshot, members);
}

// ---- read replicas --------------------------------------------------------------------------

void MembersJudge::CheckReadReplicas(const Envelope& envelope) const {
  const MemberLog::Version& newest = members_.newest();
  if (newest.read_replicas.empty()) return;
  const Message& message = envelope.message;
  if (std::holds_alternative<PreVote>(message) || std::holds_alternative<Prepare>(message))
    PAXOS_CHECK("M2", !newest.IsReadReplica(envelope.from), envelope);
  if (std::holds_alternative<TakeOver>(message))
    PAXOS_CHECK("M2", !newest.IsReadReplica(envelope.to), envelope);
  if (const auto* list = std::get_if<MemberList>(&message)) {
    const bool is_alone = members_.versions().at(list->version).voters.size() == 1;
    for (const NodeId node : list->members)
      PAXOS_CHECK("M2", is_alone || !newest.IsReadReplica(node), envelope);
  }
}

void MembersJudge::OnStart(NodeId node, const DiskImage& /*image*/) {
  SeenOf(node).was_promoted = members_.versions()[known_].voters.contains(node);
  SeenOf(node).was_in_doubt = false;
}

void MembersJudge::CheckEndOfDoubt(NodeId node, const Replica& replica) {
  const Configuration& known = replica.configurations().newest();
  known_ = std::max(known_, known.version);
  Seen& seen = SeenOf(node);
  if (std::exchange(seen.was_in_doubt, replica.IsInDoubt()) && !replica.IsInDoubt())
    PAXOS_CHECK("M2", !seen.was_promoted || !known.IsReadReplica(node), node, known);
}

// ---- who is removed -------------------------------------------------------------------------

void MembersJudge::OnStored(NodeId node, const std::vector<Record>& batch, PersistSeq /*seq*/) {
  Slot& learned = SeenOf(node).learned;
  learned = std::max(learned, views_.image(node).chosen_prefix());
  for (const Record& record : batch) {
    if (const auto* mark = std::get_if<ChosenMarkRecord>(&record))
      learned = std::max(learned, mark->prefix);
  }
  const std::vector<MemberLog::Version>& versions = members_.versions();
  for (; judged_ < versions.size(); ++judged_)
    CheckDropped(versions[judged_ - 1], versions[judged_]);
}

void MembersJudge::CheckDropped(const MemberLog::Version& before, const MemberLog::Version& after) {
  const MemberInfo* leaving = before.InRole(MemberRole::kLeaving);
  if (leaving == nullptr || after.Lists(leaving->node)) return;
  Slot last_voted_on;
  for (std::uint64_t number = 0; number < after.number(); ++number) {
    if (members_.versions()[number].voters.contains(leaving->node))
      last_voted_on = members_.versions()[number + 1].configuration.from.prev();
  }
  const bool is_spared = IsTrueOfMost(
      after.voters, [&](NodeId voter) { return SeenOf(voter).learned >= last_voted_on; });
  PAXOS_CHECK("INV-27", is_spared, leaving->node, after.chosen_in, last_voted_on);
}

void MembersJudge::OnRemoved(NodeId node) {
  PAXOS_CHECK("INV-27", members_.WasRemoved(node), node, members_.newest().configuration);
}

}  // namespace paxos::sim
