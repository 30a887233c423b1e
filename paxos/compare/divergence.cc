#include "paxos/compare/divergence.h"

#include <algorithm>
#include <string>
#include <utility>

namespace paxos::detail {
namespace {

// An operator who has given up must not leave a node that ignores all checks.
constexpr Duration kKeepingAfterRequest = std::chrono::seconds{10};
// A member that hangs is not waited for. The others tell their prefix each second.
constexpr Duration kSilenceOfLoaderMax = std::chrono::seconds{3};

// Before the log is at kTermsLevel, only a peer's release is known.
bool RunsOwnProgram(const ReplicaView& view, const LogChecks& peers, NodeId node) {
  const std::uint32_t own = view.options.program.build;
  if (node == view.self() || own == 0) return true;
  if (view.level() < kTermsLevel) return view.upgrade.LevelsOf(node).core >= kTermsLevel;
  return peers.ProgramOf(node).value_or(ProgramId{}).build == own;
}

NodeId LeaderIn(const ReplicaView& view) {
  if (view.IsLeading()) return view.self();
  return view.leader_hint() == view.self() ? NodeId{} : view.leader_hint().value_or(NodeId{});
}

}  // namespace

void Divergence::OnReplies(const ReplicaView& view, const LogChecks& peers, Outbox& outbox,
                           NodeId from, const ReplyCheck& check) {
  Compare(view, outbox, from, check, {.has_own_program = RunsOwnProgram(view, peers, from)});
}

// A marked node serves nothing, so it need not end, and can still be given another state.
void Divergence::Compare(const ReplicaView& view, Outbox& outbox, NodeId node,
                         const ReplyCheck& check, ReplyChecks::Origin origin) {
  if (IsKeeping(view.now) || check.index < view.learner.position().kept_from) return;
  replies_.OnCheck(node, check, origin);
  if (!replies_.has_differed() || is_marked_ || view.learner.AwaitsKeptState()) return;
  if (const auto since = replies_.WhereAstray(view.voters())) outbox.ReportDivergence(*since);
  const ReplyChecks::Finding finding = replies_.Judge(view.voters());
  is_disputed_ = finding == ReplyChecks::Finding::kDisputed;
  if (finding == ReplyChecks::Finding::kWrong) Mark(view);
}

void Divergence::Mark(const ReplicaView& view) {
  if (!std::exchange(is_marked_, true)) marked_at_ = view.learner.delivered();
}

// Another program may write an equal state in other bytes, so its checksum proves no difference.
// Peers that differ are no part of a majority.
void Divergence::OnStates(const ReplicaView& view, const LogChecks& peers,
                          const ComparedState& own) {
  if (IsKeeping(view.now) || own.slot <= kept_at_) return;
  const Membership& voters = view.voters();
  const auto state_of = [&](NodeId node) {
    return node == view.self() ? own : peers.StateOf(node);
  };
  const auto has_saved = [&](NodeId node) {
    return state_of(node).slot == own.slot && state_of(node).step == own.step;
  };
  for (const NodeId voter : voters.voters()) {
    const ComparedState state = state_of(voter);
    const auto agrees = [&](NodeId node) {
      return state_of(node) == state && (node == view.self() || !view.differing.contains(node));
    };
    if (!has_saved(voter) || !voters.HasQuorum(agrees)) continue;
    const auto outvotes = [&](NodeId node) {
      return agrees(node) && RunsOwnProgram(view, peers, node);
    };
    if (state != own && voters.HasQuorum(outvotes)) Mark(view);
    if (state == own && own.slot > marked_at_ &&
        replies_.Judge(voters) != ReplyChecks::Finding::kWrong)
      is_marked_ = false;
    return;
  }
  // No state has a majority. That is also how a state looks whose bytes are not canonical, and only
  // of a machine with shapes does the library know that they are.
  const NodeId leader = LeaderIn(view);
  if (view.options.program.shapes != 0 && std::ranges::all_of(voters.voters(), has_saved) &&
      has_saved(leader) && state_of(leader) != own && RunsOwnProgram(view, peers, leader))
    Mark(view);
}

void Divergence::Keep(const ReplicaView& view, std::uint64_t token) {
  const bool is_done = token == token_ && keeps_until_ == Instant::min();
  if (is_done) return;
  token_ = token;
  keeps_until_ = view.now + kKeepingAfterRequest;
}

void Divergence::OnKept(const ReplicaView& view, NodeId by) {
  if (by == view.self()) keeps_until_ = Instant::min();
  kept_at_ = view.learner.delivered();
  kept_time_ = view.now;
  is_marked_ = is_disputed_ = false;
  replies_.Forget();
}

ChangeAnswer Divergence::ProgressOfKeeping(const ReplicaView& view, const LogChecks& peers) const {
  if (IsKeeping(view.now))
    return {ChangeState::kUnderWay, "it needs the votes of a majority, to lead"};
  std::string own;
  std::string awaited;
  for (const MemberInfo& member : view.KnownMembers().members) {
    const Instant heard = std::max(kept_time_, peers.WhenHeard(member.node));
    const bool is_up = view.upgrade.ToldBy(member.node) && view.now - heard < kSilenceOfLoaderMax;
    if (member.node == view.self())
      own = TitleOf(member);
    else if (is_up && peers.PrefixOf(member.node) < kept_at_)
      awaited += (awaited.empty() ? "" : ", ") + TitleOf(member);
  }
  if (!awaited.empty()) return {ChangeState::kUnderWay, "its state is loaded by " + awaited};
  return {ChangeState::kDone, "all servers go on with the state of " + own};
}

}  // namespace paxos::detail
