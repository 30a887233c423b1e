#include "paxos/members/reconfiguration.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "paxos/members/read_replicas.h"

namespace paxos::detail {
namespace {

// Once a member has moved, both of its addresses come from the log. The one that is to stay may be
// outdated there, if the nodes were started with another one.
MemberChange WithBothAddresses(MemberChange change, const Configuration& known) {
  auto* update = std::get_if<UpdateMember>(&change);
  const MemberInfo* member = update == nullptr ? nullptr : known.Find(update->node);
  if (member == nullptr || (!update->peer_address && !update->client_address)) return change;
  if (!update->peer_address && !member->peer_address.empty())
    update->peer_address = member->peer_address;
  if (!update->client_address && !member->client_address.empty())
    update->client_address = member->client_address;
  return change;
}

// Until then, a change of an earlier leader may yet be chosen.
bool KnowsNewestMembers(const ReplicaView& view) {
  return view.prefix() >= view.proposer.leading()->last_recovered;
}

// [U1] A member whose disk is lost never reports a newer program, and must not keep the log from
// being raised for its own removal, nor must others that are down. Those that are upgraded must be
// a quorum, since older programs are shut out by that.
Reconfiguration::Progress RaiseForChange(const ReplicaView& view, Situation situation,
                                         const MemberChange& change) {
  if (view.options.levels.core < kMembersLevel) {
    return {RefuseChange(
        "members are fixed in this program: set levels.core to kCoreLevel, and use a storage "
        "that keeps snapshots")};
  }
  const auto is_upgraded = [&](NodeId node) {
    return view.upgrade.LevelsOf(node).core >= kMembersLevel;
  };
  const NodeId goes = WhoGoes(change);
  const bool is_rescue =
      view.voters().Lists(goes) && !is_upgraded(goes) && view.voters().HasQuorum(is_upgraded);
  std::vector<NodeId> upgraded;
  for (const MemberInfo& member : situation.latest.members) {
    if (is_upgraded(member.node)) {
      upgraded.push_back(member.node);
    } else if (!is_rescue || (member.node != goes && view.upgrade.ToldBy(member.node))) {
      return {RefuseChange(TitleOf(member) +
                               " is down or runs an older version: members can change once all "
                               "that stay have run this version together",
                           ErrorReason::kOldServers)};
    }
  }
  situation.is_ready = is_upgraded;
  const ChangeAnswer answer = PlanChange(change, situation).answer;
  if (answer.state != ChangeState::kUnderWay) return {answer};
  return {{ChangeState::kUnderWay, "the log is being raised to the level at which members change"},
          Membership(std::move(upgraded))};
}

// [U1] A leader raises the log by itself, as soon as it can.
ChangeAnswer AwaitReadReplicaLevel(const ReplicaView& view) {
  for (const MemberInfo& member : view.KnownMembers().members) {
    if (view.upgrade.LevelsOf(member.node).core >= kReadReplicaLevel) continue;
    return RefuseChange(TitleOf(member) +
                            " is down or runs an older version: a read replica can join once all "
                            "members have run this version together",
                        ErrorReason::kOldServers);
  }
  return {ChangeState::kUnderWay, "the log is being raised to the level of read replicas"};
}

}  // namespace

Reconfiguration::Progress Reconfiguration::Ask(const ReplicaView& view, const Followers& followers,
                                               const MemberChange& change) {
  if (!KnowsNewestMembers(view)) return {{ChangeState::kUnderWay, "a new leader is taking over"}};
  if (AddsReadReplica(change) && view.level() < kReadReplicaLevel)
    return {AwaitReadReplicaLevel(view)};
  if (view.level() < kMembersLevel) return RaiseForChange(view, Survey(view, followers), change);
  if (failure_ && failure_->request == change && view.now < failure_->until)
    return {RefuseChange(failure_->text, ErrorReason::kMembersNotReady)};
  // A promotion that waits for the learner's disk must not keep that learner from being removed.
  const MemberInfo* learner = view.configurations().newest().FindAny(MemberRole::kLearner);
  if (proof_ && learner != nullptr && WhoGoes(change) == learner->node) *this = {};
  Plan plan = PlanChange(WithBothAddresses(change, view.KnownMembers()), Survey(view, followers));
  if (plan.next) Want(view, *std::move(plan.next), change);
  if (plan.answer.state == ChangeState::kUnderWay && proof_ && proof_->IsLate())
    plan.answer.text = proof_->WhatIsAwaited();
  return {.answer = plan.answer, .needs_slots = plan.needs_slots};
}

bool Reconfiguration::Settle(const ReplicaView& view, const Followers& followers) {
  if (proof_) TendProof(view, followers);
  if (next_ || !KnowsNewestMembers(view)) return false;
  // The founders have no step to take. Only their priorities can move the lead.
  if (view.configurations().newest().version == 0)
    return std::ranges::any_of(view.options.known_members, &MemberInfo::priority);
  auto step = PlanStep(Survey(view, followers), view.self(), view.proposer.leading()->next_slot);
  if (step) Want(view, *std::move(step), std::nullopt);
  return !next_;
}

void Reconfiguration::OnVote(NodeId node, Slot slot) {
  if (!proof_) return;
  proof_->OnVote(node, slot);
  if (proof_->IsGiven()) proof_.reset();
}

// A later step is planned again once its nodes are ready.
void Reconfiguration::TendProof(const ReplicaView& view, const Followers& followers) {
  if (!proof_->HasFailed(view, Survey(view, followers).is_ready))
    return proof_->AskAgainIfDue(view);
  if (request_)
    failure_ = {*request_, proof_->WhyItFailed(), view.now + view.options.election_timeout_max};
  next_.reset();
  proof_.reset();
}

Membership Reconfiguration::WithComingVoters(const ReplicaView& view,
                                             const Membership& nodes) const {
  std::vector<NodeId> all = nodes.voters();
  for (const MemberInfo& member : view.configurations().newest().members) {
    if (member.role != MemberRole::kReadReplica || nodes.Lists(member.node)) continue;
    if (!KnowsNewestMembers(view) || (next_ && next_->IsVoter(member.node)))
      all.push_back(member.node);
  }
  return Membership(std::move(all));
}

void Reconfiguration::Want(const ReplicaView& view, Configuration next,
                           std::optional<MemberChange> request) {
  proof_.reset();
  if (next.voters() != view.configurations().newest_voters()) proof_.emplace(view, next);  // [M3]
  next_ = std::move(next);
  request_ = std::move(request);
  slot_.reset();
}

// A change takes effect some slots later, and it takes more until the new voters have stored that.
Slot Reconfiguration::EndOfSlotsNeeded(const Configurations& configurations) {
  const Configuration& newest = configurations.newest();
  const bool is_first_step = newest.FindAny(MemberRole::kLearner) != nullptr;
  return is_first_step ? newest.from : configurations.FirstSlotToDropIn();
}

Situation Reconfiguration::Survey(const ReplicaView& view, const Followers& followers) const {
  const Configuration& latest = next_ ? *next_ : view.configurations().newest();
  const auto is_ready = [view, &followers](NodeId node) {
    if (IsAbsentReadReplica(view, &followers, node)) return false;  // [U1] a raise may pass it by
    return node == view.self() || followers.IsReady(view.now, node);
  };
  return {.configurations = view.configurations(),
          .latest = Completed(latest, view.options.known_members),
          .is_ready = is_ready,
          .has_heard_all = view.HasHeardAll(),
          .is_settled = latest.version == 0 ||
                        view.prefix().next() >= view.configurations().FirstSlotToDropIn(),
          .given = view.options.known_members};
}

}  // namespace paxos::detail
