// Members that change (M1): what a new configuration means to this node, how a leader gets the
// promises that it needs for it, and how it takes a change to its end.
#include <utility>

#include "paxos/core/replica.h"
#include "paxos/members/plan.h"

namespace paxos {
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

// [N1] A learner may never have started. Without it, a disk is as well watched as before it came.
std::vector<NodeId> WhomToMeet(const Configuration& configuration) {
  std::vector<NodeId> nodes;
  for (const MemberInfo& member : configuration.members)
    if (member.role != MemberRole::kLearner) nodes.push_back(member.node);
  return nodes;
}

}  // namespace

// ---- who is talked to -----------------------------------------------------------------------

// A node may have been away while all others were replaced, so it listens to whoever its log does
// not show removed. Only the votes of voters count. [N1] [M1]
bool Replica::ListensTo(NodeId node) const {
  if (everyone().Lists(node)) return true;
  return options_.levels.core >= kMembersLevel && !configurations().WasRemoved(node);
}

// The only node that knows of the new voters may be one that is leaving.
bool Replica::MayCampaign() const {
  const MemberInfo* self = configurations().current().Find(options_.self);
  return self != nullptr && self->role != MemberRole::kLearner && !is_removed_;
}

void Replica::DismissIfRemoved(NodeId node) {
  if (!is_removed_ && configurations().WasRemoved(node)) Send(node, Dismissed{});
}

void Replica::On(NodeId /*from*/, const Dismissed& /*message*/) {
  if (options_.levels.core >= kMembersLevel) Leave();
}

void Replica::Leave() {
  if (!proposer_.IsIdle()) StepDown();
  is_removed_ = true;
  catch_up_ = CatchUp{};
  pull_ = SnapshotPull{};
  handover_.reset();
}

void Replica::OnPeerVersion(std::uint64_t version) { introductions_.OnVersion(version); }  // [N1]

// The peer may have just started, with a log that lacks the last changes. [N1]
void Replica::ListMembersTo(NodeId peer) {
  const std::uint64_t version = configurations().newest().version;
  if (version == 0 || is_removed_ || !everyone().Lists(peer)) return;
  Send(peer, MemberList{version, WhomToMeet(configurations().newest())});
}

void Replica::On(NodeId /*from*/, const MemberList& message) {
  introductions_.OnMembers(message.version, message.members);
}

void Replica::OnMembersReplayed() {
  const Configuration& newest = configurations().newest();
  introductions_ = Introductions(options_, Membership(WhomToMeet(newest)), newest.version);
  is_removed_ = configurations().WasRemoved(options_.self);
}

// The prefix has moved over a configuration. Whoever misses the news of its removal gets it when it
// next says something, or connects.
void Replica::OnMembersChanged() {
  if (configurations().WasRemoved(options_.self)) return Leave();
  // A learner says nothing unasked, so one that is connected may never have been heard.
  for (const NodeId node : configurations().Save().removed)
    if (heard_durable_.contains(node) || upgrade_.ToldBy(node)) DismissIfRemoved(node);
  std::erase_if(heard_durable_, [&](const auto& heard) { return !everyone().Lists(heard.first); });
  if (IsLeading()) election_.Expect(everyone(), now_);
  if (!proposer_.IsIdle()) AskForPromises();
}

// ---- promises of new voters -----------------------------------------------------------------

// [M1] A leader asks anew for each configuration, in the ballot that it has.
void Replica::AskForPromises() {
  const Prepare prepare{*proposer_.ballot()};
  for (const NodeId voter : proposer_.AskForPromises(configurations(), now_))
    SendDurably(voter, prepare);  // [P0]
}

// The new voters may have followed an older ballot that this one has not heard of. A campaign, in
// both configurations, finds out what that may have chosen. [P1]
void Replica::OnLatePromise(NodeId from, const Promise& promise) {
  if (!proposer_.OnLatePromise(configurations(), learner_.prefix(), from, promise))
    return Campaign(now_);
  AnswerReads();
}

// ---- changes --------------------------------------------------------------------------------

Situation Replica::Survey() const {
  const Configuration& latest = change_ ? change_->configuration : configurations().newest();
  return {.configurations = configurations(),
          .latest = Completed(latest, options_.known_members),
          .is_ready = [this](NodeId node) { return IsReady(node); },
          .has_heard_all = HasHeardAll(),
          .is_settled = latest.version == 0 ||
                        learner_.prefix().next() >= configurations().FirstSlotToDropIn(),
          .given = options_.known_members};
}

bool Replica::IsReady(NodeId node) const {
  return node == options_.self || followers_.IsReady(now_, node);
}

bool Replica::HasHeardAll() const {
  const std::optional<Instant>& since = proposer_.leading()->since;
  return since && now_ - *since >= options_.election_timeout_max;
}

// Until then, a change of an earlier leader may yet be chosen.
bool Replica::KnowsNewestMembers() const {
  return learner_.prefix() >= proposer_.leading()->last_recovered;
}

ChangeAnswer Replica::ChangeMembers(Instant now, const MemberChange& change) {
  Advance(now);
  if (!IsLeading()) return {ChangeState::kNotLeader, "this node does not lead"};
  if (!KnowsNewestMembers()) return {ChangeState::kUnderWay, "a new leader is taking over"};
  if (learner_.position().levels.core < kMembersLevel) return RaiseForChange(change);
  Plan plan = PlanChange(WithBothAddresses(change, KnownMembers()), Survey());
  if (plan.next) change_ = Change{*std::move(plan.next)};
  if (plan.needs_slots && !handover_)
    proposer_.FillUpTo(now_, learner_.prefix(), configurations().FirstSlotToDropIn());
  return plan.answer;
}

// [U1] A member whose disk is lost never reports a newer program, and must not keep the log from
// being raised for its own removal, nor must others that are down. Those that are upgraded must be
// a quorum, since older programs are shut out by that.
ChangeAnswer Replica::RaiseForChange(const MemberChange& change) {
  if (options_.levels.core < kMembersLevel) {
    return {ChangeState::kRefused,
            "members are fixed in this program: set levels.core to kCoreLevel, and use a storage "
            "that keeps snapshots"};
  }
  const auto is_upgraded = [&](NodeId node) {
    return upgrade_.LevelsOf(node).core >= kMembersLevel;
  };
  const NodeId goes = WhoGoes(change);
  const bool is_rescue =
      voters().Lists(goes) && !is_upgraded(goes) && voters().HasQuorum(is_upgraded);
  std::vector<NodeId> upgraded;
  for (const MemberInfo& member : Survey().latest.members) {
    if (is_upgraded(member.node)) {
      upgraded.push_back(member.node);
    } else if (!is_rescue || (member.node != goes && upgrade_.ToldBy(member.node))) {
      return {ChangeState::kRefused,
              TitleOf(member) +
                  " is down or runs an older version: members can change once all "
                  "that stay have run this version together"};
    }
  }
  Situation after_raise = Survey();
  after_raise.is_ready = is_upgraded;
  const ChangeAnswer answer = PlanChange(change, after_raise).answer;
  if (answer.state != ChangeState::kUnderWay) return answer;
  RaiseIfUnderstoodBy(Membership(std::move(upgraded)));
  return {ChangeState::kUnderWay, "the log is being raised to the level at which members change"};
}

// With each heartbeat.
void Replica::TendMembers() {
  if (learner_.position().levels.core < kMembersLevel) return;
  if (proposer_.IsPromiseOverdue(now_)) AskForPromises();
  if (configurations().newest().version == 0 || change_ || !KnowsNewestMembers()) return;
  if (auto next = PlanStep(Survey(), options_.self, proposer_.leading()->next_slot))
    change_ = Change{*std::move(next)};
  else
    HandOverIfDue();
}

// A change takes effect some slots later, and it takes more until the new voters have stored that.
// Nobody may have a command for them.
void Replica::OpenSlots() {
  if (!IsLeading()) return;
  if (handover_) return TellSuccessor();
  const Slot prefix = learner_.prefix();
  if (change_ && !change_->slot) {
    const Slot slot = proposer_.leading()->next_slot;
    if (proposer_.ProposeAlone(now_, prefix, ConfigurationCommand(change_->configuration)))
      change_->slot = slot;
  }
  proposer_.OpenSlots(now_, prefix);
  const Configuration& newest = configurations().newest();
  if (newest.version == 0) return;
  const bool is_first_step = newest.FindAny(MemberRole::kLearner) != nullptr;
  proposer_.FillUpTo(now_, prefix,
                     is_first_step ? newest.from : configurations().FirstSlotToDropIn());
}

// ---- what it is like ------------------------------------------------------------------------

Configuration Replica::KnownMembers() const {
  return AsGiven(configurations().newest(), options_.known_members);
}

MembersStatus Replica::members(Instant now) const {
  MembersStatus status{.node = options_.self,
                       .leader = IsLeading() ? options_.self : leader_hint(),
                       .chosen = learner_.prefix(),
                       .levels = learner_.position().levels,
                       .version = configurations().newest().version,
                       .is_in_force = !configurations().IsChanging(),
                       .alpha = options_.alpha,
                       .founders = options_.membership.voters()};
  for (const MemberInfo& member : KnownMembers().members) {
    status.members.push_back({member, followers_.HealthOf(std::max(now, now_), member.node),
                              upgrade_.ToldBy(member.node)});
  }
  return status;
}

}  // namespace paxos
