#include "paxos/compare/log_checks.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "paxos/core/first_index.h"

namespace paxos::detail {
namespace {

constexpr Duration kBetweenLogChecks = std::chrono::seconds{1};
// An idle group sends only one check in so many. It sends all of the first ones, since a peer that
// has just started ignores them.
constexpr std::uint32_t kIdleChecksPerSending = 10;
constexpr std::uint32_t kFirstIdleChecks = 3;

bool MayPrecede(const LogPosition& early, const LogPosition& late) {
  return early.last_first_ballot <= late.last_first_ballot && early.log_time <= late.log_time &&
         early.last_index <= late.last_index;
}

// A leader whose disk has forgotten its ballot may use that ballot again. The peer then has
// commands of it that this leader has never proposed.
bool HasForeignCommands(const ReplicaView& view, const LogPosition& ahead) {
  const Leading* leading = view.proposer.leading();
  if (leading == nullptr || ahead.last_first_ballot != leading->ballot) return false;
  // [V1] Until an own entry is chosen, a successor may choose older entries in its open slots.
  if (view.learner.position().last_first_ballot != leading->ballot) return false;
  CommandIndex proposed = view.learner.position().last_index;
  const bool is_empty = proposed == CommandIndex{};
  for (const auto& [slot, flight] : leading->window) {
    if (is_empty)
      proposed = proposed + FirstIndexIn(*flight.entry).value_or(CommandIndex{}).value();
    proposed = proposed + flight.entry->commands.size();
  }
  return ahead.last_index > proposed;
}

// Without a digest of that slot, the node that is behind normally catches up, and is compared
// then. The other rules are for a leader that is behind.
bool ShowsFork(const ReplicaView& view, const LogCheck& theirs) {
  if (const auto own = view.learner.DigestAt(theirs.prefix)) return *own != theirs.position.digest;
  const LogPosition& own = view.learner.position();
  const Instance& other = theirs.position.instance;
  if (own.instance.HasId() && other.HasId() && own.instance != other) return true;  // [N3]
  if (theirs.prefix < view.prefix()) return !MayPrecede(theirs.position, own);
  return !MayPrecede(own, theirs.position) || HasForeignCommands(view, theirs.position);
}

// [M2] Many read replicas may have the state of one voter, so they count only if it has no peer.
void MarkMinorities(std::vector<ComparedMember>& members, const Configuration& roles) {
  const auto voters = std::ranges::count_if(members, [&](const ComparedMember& member) {
    return member.likeness == Likeness::kSame && !roles.IsReadReplica(member.node);
  });
  std::map<std::pair<std::uint64_t, std::uint32_t>, int> alike;
  int saved = 0;
  for (const ComparedMember& member : members) {
    if (member.likeness != Likeness::kSame) continue;
    if (voters > 1 && roles.IsReadReplica(member.node)) continue;
    ++alike[{member.bytes, member.checksum}];
    ++saved;
  }
  for (ComparedMember& member : members) {
    if (member.likeness == Likeness::kSame && 2 * alike[{member.bytes, member.checksum}] <= saved)
      member.likeness = Likeness::kDiffers;
  }
}

}  // namespace

// A fork begins with a new leader, so its first entry is compared at once.
void LogChecks::SendIfDue(const ReplicaView& view, Outbox& outbox, const ComparedState& own,
                          const ReplyCheck& replies) {
  if (view.level() < kComparingLevel || view.learner.IsHealing()) return;  // [U1]
  const LogPosition& position = view.learner.position();
  const bool has_news =
      own != sent_.state || position.last_first_ballot != sent_.position.last_first_ballot ||
      (position.levels.core >= kTermsLevel && sent_.position.levels.core < kTermsLevel);
  if (view.now < next_ && !has_news) return;
  next_ = view.now + kBetweenLogChecks;
  idle_checks_ = !has_news && IsIdle(view) ? idle_checks_ + 1 : 0;
  if (idle_checks_ > kFirstIdleChecks && idle_checks_ % kIdleChecksPerSending != 0) return;
  sent_ = {.prefix = view.prefix(), .position = position, .state = own};
  sent_.differs = view.Differs() && view.level() >= kInstanceLevel;
  if (view.level() >= kTermsLevel) {
    sent_.program = view.options.program;
    sent_.applied = replies.index;
    sent_.replies = replies.replies;
  }
  std::erase_if(heard_, [&](const auto& each) { return !view.everyone().Lists(each.first); });
  for (const NodeId node : view.everyone().voters()) {
    ReplyCheck message{.log = sent_};
    message.log.has_forked = HasForkedFrom(node);
    if (node != view.self()) outbox.Send(node, message);
  }
}

bool LogChecks::IsIdle(const ReplicaView& view) const {
  if (view.election.pings().empty() || !forked_.empty() || !differing_.empty()) return false;
  return std::ranges::all_of(view.everyone().voters(), [&](NodeId node) {
    if (node == view.self()) return sent_.prefix == view.prefix();
    const auto heard = heard_.find(node);
    return heard != heard_.end() && heard->second.prefix == view.prefix();
  });
}

void LogChecks::On(const ReplicaView& view, NodeId from, const LogCheck& check) {
  if (from == view.self()) return;
  if ((check.has_forked || ShowsFork(view, check)) && forked_.insert(from).second) SendSoon();
  differing_.erase(from);
  if (check.differs) differing_.insert(from);
  Heard& heard = heard_[from];
  heard.at = view.now;
  heard.prefix = std::max(heard.prefix, check.prefix);
  if (check.position.levels.core >= kTermsLevel) heard.program = check.program;
  // [C4] The checksum of an earlier program must not be taken for one of this.
  if (std::exchange(heard.build, check.program.build) != check.program.build) heard.state = {};
  ComparedState& state = heard.state;
  const bool has_restarted = check.state.slot < state.slot && state.slot <= check.prefix;
  if (has_restarted) state.step = std::max(state.step, ComparedState::Step::kSkipped);
  if (std::tie(check.state.slot, check.state.step) > std::tie(state.slot, state.step))
    state = check.state;
}

void LogChecks::OnLinkDown(NodeId peer) {
  if (const auto heard = heard_.find(peer); heard != heard_.end()) heard->second.program.reset();
}

void LogChecks::SetOwnDifference(NodeId self, bool differs) {
  if (differs ? differing_.insert(self).second : differing_.erase(self) != 0) SendSoon();
}

ComparedState LogChecks::StateOf(NodeId peer) const {
  const auto heard = heard_.find(peer);
  return heard == heard_.end() || HasForkedFrom(peer) ? ComparedState{} : heard->second.state;
}

Slot LogChecks::PrefixOf(NodeId peer) const {
  const auto heard = heard_.find(peer);
  return heard == heard_.end() ? Slot{} : heard->second.prefix;
}

Instant LogChecks::WhenHeard(NodeId peer) const {
  const auto heard = heard_.find(peer);
  return heard == heard_.end() ? Instant::min() : heard->second.at;
}

std::optional<ProgramId> LogChecks::ProgramOf(NodeId peer) const {
  const auto heard = heard_.find(peer);
  return heard == heard_.end() ? std::nullopt : heard->second.program;
}

bool LogChecks::IsCutOff(const ReplicaView& view) const {
  return !view.IsLeading() && view.election.MissesLeader(view.now) &&
         std::ranges::any_of(forked_, [&](NodeId node) { return view.everyone().Lists(node); });
}

// The side that goes on may remove this node. A side that cannot go on must give its log to nobody.
bool LogChecks::Ignores(const ReplicaView& view, const Envelope& envelope) const {
  if (forked_.empty()) return false;
  const Message& message = envelope.message;
  if (HasForkedFrom(envelope.from))
    return !std::holds_alternative<Dismissed>(message) || !IsCutOff(view);
  const bool fetches = std::holds_alternative<FetchChosen>(message) ||
                       std::holds_alternative<FetchSnapshot>(message);
  return fetches && !view.voters().HasQuorum([&](NodeId node) { return !HasForkedFrom(node); });
}

Likeness LogChecks::Progress(const ReplicaView& view, NodeId node, const Heard& heard,
                             Slot slot) const {
  using Step = ComparedState::Step;
  if (HasForkedFrom(node)) return Likeness::kForked;
  const Step step = heard.state.slot == slot ? heard.state.step : Step::kSkipped;
  if (step == Step::kSaved) return Likeness::kSame;
  if (!view.upgrade.ToldBy(node)) return Likeness::kAbsent;
  if (heard.prefix < slot) return Likeness::kBehind;
  return step == Step::kSaving ? Likeness::kSaving : Likeness::kSkipped;
}

StateComparison LogChecks::Compare(const ReplicaView& view, const ComparedState& own) const {
  std::map<NodeId, Heard> all = heard_;
  all[view.self()] = {view.prefix(), own};
  StateComparison result;
  for (const auto& [node, heard] : all)
    if (!HasForkedFrom(node)) result.slot = std::max(result.slot, heard.state.slot);
  for (const MemberInfo& member : view.KnownMembers().members) {
    const Heard& heard = all[member.node];
    const Likeness likeness = Progress(view, member.node, heard, result.slot);
    const ComparedState saved = likeness == Likeness::kSame ? heard.state : ComparedState{};
    result.members.push_back({member.node, member.name, likeness, saved.bytes, saved.checksum});
  }
  MarkMinorities(result.members, view.configurations().newest());
  // [C5] A snapshot may leave out what has made a member's replies differ.
  for (ComparedMember& member : result.members)
    if (member.likeness == Likeness::kSame && differing_.contains(member.node))
      member.likeness = Likeness::kDiffers;
  return result;
}

StateComparison AmongAwaited(StateComparison comparison, const Membership& awaited) {
  std::erase_if(comparison.members, [&](const ComparedMember& member) {
    return member.likeness >= Likeness::kAbsent && !awaited.Lists(member.node);
  });
  return comparison;
}

}  // namespace paxos::detail
