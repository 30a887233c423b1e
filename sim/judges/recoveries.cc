#include "sim/judges/recoveries.h"

#include <algorithm>

#include "paxos/check.h"
#include "paxos/recovery/doubt.h"
#include "sim/judges/upgrades.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

void RecoveryJudge::OnStart(NodeId node, const DiskImage& image) {
  recoveries_.erase(node);
  if (!host(node).disk().IsInDoubt()) return;
  Recovery& recovery = recoveries_[node];
  recovery.was_voter = std::ranges::any_of(
      members_.versions(), [node](const auto& version) { return version.voters.contains(node); });
  for (Slot slot = image.chosen_prefix().next(); slot <= image.last_slot(); ++slot) {
    const DiskImage::Stored* stored = image.Find(slot);
    if (stored != nullptr && stored->ballot != Ballot{})
      recovery.own.accepted.push_back({slot, stored->ballot, stored->entry});
  }
}

void RecoveryJudge::OnSend(const Envelope& envelope) {
  const auto* reply = std::get_if<PreVoteReply>(&envelope.message);
  if (reply != nullptr && host(envelope.from).replica()->IsInDoubt())
    PAXOS_CHECK("N2", reply->answer != PreVoteAnswer::kGranted, envelope);
}

void RecoveryJudge::OnArrive(const Envelope& envelope) {
  const auto found = recoveries_.find(envelope.to);
  if (found == recoveries_.end() || found->second.has_ended) return;
  Recovery& recovery = found->second;
  if (std::holds_alternative<PreVoteReply>(envelope.message))
    recovery.answered.insert(envelope.from);
  const auto* promise = std::get_if<Promise>(&envelope.message);
  if (promise != nullptr && promise->ballot == recovery.ballot)
    recovery.promises.emplace(envelope.from, *promise);
}

void RecoveryJudge::OnWrite(NodeId node, const std::vector<Record>& batch, PersistSeq /*seq*/) {
  if (!recoveries_.contains(node) || !host(node).replica()->IsInDoubt()) return;
  Recovery& recovery = recoveries_.at(node);
  for (const Record& record : batch) {
    PAXOS_CHECK("N2", !std::holds_alternative<AcceptedRecord>(record), node, record);
    if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
      PAXOS_CHECK("N2", paxos::detail::IsForRecovery(promised->ballot), node, record);
      PAXOS_CHECK("N2", !paxos::detail::IsForPartialRecovery(promised->ballot), node, record);
    }
    const auto* taken = std::get_if<BallotUsedRecord>(&record);
    if (taken == nullptr) continue;
    PAXOS_CHECK("N2", paxos::detail::IsForRecovery(taken->ballot), node, record);
    DropFormerVoters(node, recovery);
    for (const NodeId voter : recovery.voters)
      PAXOS_CHECK("N2", voter == node || recovery.answered.contains(voter), node, voter, record);
    recovery.answered.clear();
    recovery.ballot = taken->ballot;
    recovery.promises = {{node, recovery.own}};
  }
}

void RecoveryJudge::OnTurnEnd(NodeId id, const Node& node) {
  if (!recoveries_.contains(id) || node.failed()) return;
  Recovery& recovery = recoveries_.at(id);
  if (node.replica().IsInDoubt()) {
    recovery.voters = VotersKnownTo(id);
  } else if (!std::exchange(recovery.has_ended, true)) {
    DropFormerVoters(id, recovery);
    if (recovery.was_voter) CheckPromises(id, recovery);
  }
  if (host(id).disk().IsInDoubt()) return;
  PAXOS_CHECK("N2", recovery.has_ended, id);
  if (recovery.was_voter) CheckDisk(id, recovery);
  recoveries_.erase(id);
}

// With the node itself, and with those that come or leave. MembersJudge checks what a node knows.
NodeSet RecoveryJudge::VotersKnownTo(NodeId node) const {
  const Configurations& known = host(node).replica()->configurations();
  NodeSet voters{node};
  for (const NodeId member : known.everyone().voters()) {
    const bool votes = known.voters().Lists(member) || known.newest_voters().Lists(member);
    if (votes && known.newest().Find(member) != nullptr) voters.insert(member);
  }
  return voters;
}

// The node may have learned of a change in this turn, before or after the step that is judged.
void RecoveryJudge::DropFormerVoters(NodeId node, Recovery& recovery) const {
  const NodeSet voters = VotersKnownTo(node);
  std::erase_if(recovery.voters, [&](NodeId voter) { return !voters.contains(voter); });
}

std::map<Slot, AcceptedEntry> RecoveryJudge::HighestReports(const Recovery& recovery) {
  std::map<Slot, AcceptedEntry> highest;
  for (const NodeId voter : recovery.voters) {
    for (const AcceptedEntry& report : recovery.promises.at(voter).accepted)
      if (report.ballot > highest[report.slot].ballot) highest[report.slot] = report;
  }
  return highest;
}

void RecoveryJudge::CheckPromises(NodeId node, const Recovery& recovery) const {
  PAXOS_CHECK("N2", recovery.ballot.has_value(), node);
  for (const NodeId voter : recovery.voters)
    PAXOS_CHECK("N2", recovery.promises.contains(voter), node, voter, recovery.ballot);
  for (const auto& [slot, report] : HighestReports(recovery)) {
    const std::optional<Configuration> change = ConfigurationOf(*report.entry);
    const Learner& learned = host(node).replica()->learner();
    // [V1] A void change never comes into force, so its voters have decided nothing.
    const bool is_void = report.entry->first_ballot < learned.position().last_first_ballot;
    if (!change || is_void || slot <= learned.prefix()) continue;
    for (const MemberInfo& member : change->members) {
      PAXOS_CHECK("N2",
                  member.role != MemberRole::kVoter || recovery.promises.contains(member.node),
                  node, member.node, recovery.ballot);
    }
  }
}

// By now the node may have voted in a later ballot, or learned the slot.
void RecoveryJudge::CheckDisk(NodeId node, const Recovery& recovery) {
  const DiskImage& image = host(node).disk().image();
  PAXOS_CHECK("N2", image.promised() >= recovery.ballot, node, image.promised(), recovery.ballot);
  for (const NodeId voter : recovery.voters) {
    const Slot chosen = recovery.promises.at(voter).chosen_prefix;
    PAXOS_CHECK("N2", chosen <= image.chosen_prefix(), node, voter, chosen, image.chosen_prefix());
  }
  for (const auto& each : HighestReports(recovery)) {
    const AcceptedEntry& highest = each.second;
    if (highest.slot <= image.chosen_prefix()) continue;
    const DiskImage::Stored* vote = image.Find(highest.slot);
    PAXOS_CHECK("N2", vote != nullptr, Verbatim{"a vote is not recovered"}, node, highest);
    if (vote->ballot == Ballot{} || vote->ballot > recovery.ballot) continue;
    PAXOS_CHECK("N2", vote->ballot == recovery.ballot, Verbatim{"an older vote is kept"}, node,
                vote->ballot, highest);
    const Levels needed = LevelsIn(Accept{.entry = vote->entry});
    PAXOS_CHECK("U1", host(node).replica()->upgrade().required().Cover(needed), node, needed);
    bool is_reported = false;  // a node that is no voter yet may have reported a higher ballot
    for (const auto& [from, promise] : recovery.promises) {
      for (const AcceptedEntry& report : promise.accepted) {
        if (report.slot != highest.slot) continue;
        if (report.ballot >= highest.ballot && report.entry == vote->entry) is_reported = true;
        if (from == node && report.entry != vote->entry) ++replaced_votes_;
      }
    }
    PAXOS_CHECK("N2", is_reported, node, vote->entry, highest);
  }
}

}  // namespace paxos::sim::detail
