#include "sim/members/operator.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/violation.h"
#include "sim/members/wishes.h"
#include "sim/world/cluster.h"

namespace paxos::sim {
namespace {

std::string WordsOf(const MemberChange& change) {
  if (const auto* remove = std::get_if<RemoveMember>(&change))
    return "remove n" + ShortText(remove->node);
  if (const auto* update = std::get_if<UpdateMember>(&change))
    return "give n" + ShortText(update->node) + " priority " +
           std::to_string(update->priority.value_or(0));
  const MemberInfo& member = std::get<AddMember>(change).member;
  if (member.role == MemberRole::kReadReplica) return "add " + member.name + " as a read replica";
  if (member.name.empty()) return "promote n" + ShortText(member.node);
  if (member.replaces == NodeId{}) return "add " + member.name;
  return "replace n" + ShortText(member.replaces) + " by " + member.name;
}

}  // namespace

// ---- errands --------------------------------------------------------------------------------

Operator::ErrandPtr Operator::NewErrand(std::uint64_t draw) const {
  auto errand = std::make_shared<Errand>();
  errand->random = Random(draw);
  errand->interval = LogUniform(errand->random, milliseconds{10}, milliseconds{300});
  errand->generation = generation_;
  return errand;
}

void Operator::OnFault(const Fault& fault) {
  Random random(Mix(fault.choice, static_cast<std::uint64_t>(fault.what)));
  ambush_.Lay(random.Next());
  const std::uint64_t draw = random.Next();
  if (fault.what == FaultClass::kMembers)
    return BeginChange(draw, random.Chance(1, 2) ? 0 : LogUniform(random, 1, 6));
  const ErrandPtr errand = NewErrand(draw);
  errand->until = cluster_.now() + fault.lasts;
  const std::vector<NodeId> nodes = cluster_.Present();
  if (random.Chance(1, 2)) errand->successor = nodes[random.Below(nodes.size())];
  Pursue(errand);
}

void Operator::BeginChange(std::uint64_t draw, std::uint64_t more) {
  const ErrandPtr errand = NewErrand(draw);
  errand->until = cluster_.now() + LogUniform(errand->random, milliseconds{500}, seconds{16});
  errand->more = more;
  const MemberChange change = DrawWish(cluster_, errand->random);
  errand->change = change;
  BringUp(change, errand->random);
  Pursue(errand);
}

// The machine that joins is started at once, later, or never.
void Operator::BringUp(const MemberChange& change, Random& random) {
  const auto* add = std::get_if<AddMember>(&change);
  if (add == nullptr || !cluster_.host(add->member.node).IsAbsent()) return;
  if (cluster_.members().WasRemoved(add->member.node)) return;
  if (random.Chance(1, 12) || IsRuinous(change)) return;
  const Duration delay = LogUniform(random, milliseconds{1}, seconds{4});
  cluster_.Join(add->member.node, random.Chance(1, 2) ? Duration{} : delay);
}

void Operator::Pursue(const ErrandPtr& errand) {
  if (errand->generation != generation_ || cluster_.now() > errand->until) return;
  const bool is_careful = errand != repair_ && !cluster_.swarm().exceeds_atlas;
  if (is_careful && errand->change && IsRuinous(*errand->change)) return;
  const ChangeAnswer answer = Ask(WhomToAsk(*errand), *errand);
  if (answer.state == ChangeState::kDone || answer.state == ChangeState::kRefused)
    return OnEnd(*errand, answer);
  cluster_.queue().After(errand->interval, [this, errand] { Pursue(errand); });
}

// Any node may be asked, and one that was deposed may not know it. A successor that was asked to
// hand over to any voter would do so as well.
Host& Operator::WhomToAsk(Errand& errand) {
  if (errand.gives_way != NodeId{}) return cluster_.host(errand.gives_way);
  Host* leader = cluster_.Leader();
  if (leader != nullptr && errand.random.Chance(3, 4)) return *leader;
  const std::vector<NodeId> nodes = cluster_.Present();
  return cluster_.host(nodes[errand.random.Below(nodes.size())]);
}

ChangeAnswer Operator::Ask(Host& host, Errand& errand) {
  ChangeAnswer answer;
  if (!host.IsUp() || host.IsPaused()) return answer;
  host.Do([&](Program& program, Instant now) {
    Node& node = program.node();
    answer = errand.change ? node.ChangeMembers(now, *errand.change)
                           : node.HandOver(now, errand.successor);
    if (answer.state == ChangeState::kNotLeader) return;
    if (!errand.change && errand.successor == NodeId{} && node.replica().IsHandingOver())
      errand.gives_way = host.id();
    if (answer.state == ChangeState::kUnderWay && errand.change) NoteTaken(*errand.change);
    const std::string words = errand.change ? WordsOf(*errand.change) : "hand over";
    const std::string text = words + ": " + ShortText(answer.state) + ": " + answer.text;
    if (std::exchange(errand.last_answer, text) != text)
      cluster_.trace().Add(cluster_.now(), EventKind::kMembers, host.id(), Text{text});
  });
  return answer;
}

void Operator::NoteTaken(const MemberChange& change) {
  const std::uint64_t version = cluster_.members().newest().number();
  std::erase_if(taken_,
                [&](const Taken& each) { return each.version < version || each.change == change; });
  taken_.push_back({change, version});
  const auto* add = std::get_if<AddMember>(&change);
  if (add != nullptr && add->member.role != MemberRole::kReadReplica)
    meant_to_vote_.insert(add->member.node);
}

void Operator::OnEnd(const Errand& errand, const ChangeAnswer& answer) {
  const bool is_done = answer.state == ChangeState::kDone;
  PAXOS_CHECK("INV-22", is_done || errand.may_be_refused, Verbatim{errand.last_answer});
  if (is_done && errand.change)
    std::visit([this](const auto& change) { CheckDone(change); }, *errand.change);
  if (&errand == repair_.get()) return RepairNext();
  if (is_done && errand.more > 0) BeginChange(Random(errand.random).Next(), errand.more - 1);
}

// ---- what is called done --------------------------------------------------------------------

// A leader that was deposed tells what was true once.
void Operator::CheckDone(const AddMember& add) {
  const MemberLog& members = cluster_.members();
  const MemberInfo& member = add.member;
  if (member.role == MemberRole::kReadReplica) {
    const bool is_listed = members.Deciding(members.prefix().next()).Lists(member.node);
    PAXOS_CHECK("M2", is_listed || members.WasRemoved(member.node), member);
    return;
  }
  const auto first = std::ranges::find_if(members.versions(), [&](const MemberLog::Version& each) {
    return each.voters.contains(member.node);
  });
  const bool votes =
      first != members.versions().end() && first->configuration.from <= members.prefix().next();
  PAXOS_CHECK("INV-27", votes && !members.newest().Lists(member.replaces), member);
  relied_on_ = std::max(relied_on_, first->number());
}

void Operator::CheckDone(const RemoveMember& remove) const {
  PAXOS_CHECK("INV-27", cluster_.members().WasRemoved(remove.node), remove.node);
}

void Operator::CheckDone(const UpdateMember& update) const {
  const auto shows_it = [&](const MemberLog::Version& version) {
    const MemberInfo* member = version.Find(update.node);
    return member != nullptr && member->priority == update.priority;
  };
  PAXOS_CHECK("INV-27", std::ranges::any_of(cluster_.members().versions(), shows_it), update);
}

void Operator::CheckPromotions() const {
  for (const MemberLog::Version& version : cluster_.members().versions()) {
    for (const NodeId voter : version.voters) {
      const bool is_founder = voter.value() <= cluster_.swarm().nodes;
      PAXOS_CHECK("M2", is_founder || meant_to_vote_.contains(voter), voter, version.configuration);
    }
  }
}

// ---- whom the cluster needs -----------------------------------------------------------------

// Once a node is said to vote, the operator counts on it, and on no quorum of the voters before.
std::vector<NodeSet> Operator::Outlook() const {
  const MemberLog& members = cluster_.members();
  std::vector<NodeSet> outlook;
  const std::uint64_t oldest = std::max(members.SelfReliant().number(), relied_on_);
  for (std::uint64_t number = oldest; number < members.versions().size(); ++number)
    outlook.push_back(members.versions()[number].voters);
  if (const MemberInfo* learner = members.newest().InRole(MemberRole::kLearner))
    AddOutcome(AddMember{*learner}, outlook);
  for (const Taken& each : taken_)
    if (each.version == members.newest().number()) AddOutcome(each.change, outlook);
  return outlook;
}

// A machine that does not run is not promoted.
void Operator::AddOutcome(const MemberChange& change, std::vector<NodeSet>& outlook) const {
  const auto* add = std::get_if<AddMember>(&change);
  if (add != nullptr && cluster_.host(add->member.node).IsAbsent()) return;
  outlook.push_back(VotersAfter(change, cluster_.members().newest().voters));
}

bool Operator::IsRuinous(const MemberChange& change) const {
  return !IsTrueOfMost(VotersAfter(change, cluster_.members().newest().voters),
                       [this](NodeId voter) { return cluster_.IsFit(voter); });
}

// ---- repairs --------------------------------------------------------------------------------
// What an operator does after the healing. Nothing disturbs it then, so each request must end
// (INV-22), although no more than a quorum may be alive.

void Operator::Repair(NodeSet alive) {
  CheckPromotions();
  alive_ = std::move(alive);
  repairs_ = {Step::kDropLearner, Step::kRemoveAnybody, Step::kReplace, Step::kHandOver};
  RepairNext();
}

void Operator::RepairNext() {
  while (!repairs_.empty()) {
    const Step step = repairs_.front();
    repairs_.pop_front();
    repair_ = NewErrand(cluster_.chance().KeyOf(Subject::kMembers, 2, repairs_.size()));
    if (!PlanRepair(step, *repair_)) continue;
    return cluster_.queue().After(Duration{1}, [this] { Pursue(repair_); });
  }
  repair_.reset();
}

// To remove a living voter may cost the quorum. Then it must be refused, or the next step fails.
bool Operator::PlanRepair(Step step, Errand& errand) {
  const MemberLog::Version& newest = cluster_.members().newest();
  const MemberInfo* learner = newest.InRole(MemberRole::kLearner);
  switch (step) {
    case Step::kDropLearner:
      if (learner == nullptr) return false;
      errand.change = RemoveMember{learner->node};
      errand.may_be_refused = false;
      return true;
    case Step::kRemoveAnybody:
      errand.change = RemoveMember{DrawFrom(newest.voters, errand.random)};
      return errand.random.Chance(1, 2);
    case Step::kReplace:
      return PlanReplacement(errand);
    case Step::kHandOver:
      return errand.random.Chance(1, 4);
  }
  return false;
}

// [U1] A second member that is silent may still be connected, and keep the log from being raised.
bool Operator::PlanReplacement(Errand& errand) {
  const std::optional<NodeId> joiner = UnusedMachine(cluster_);
  if (!joiner) return false;
  const NodeSet& voters = cluster_.members().newest().voters;
  NodeSet dead = voters;
  std::erase_if(dead, [this](NodeId voter) { return alive_.contains(voter); });
  AddMember add{SimulatedMember(*joiner)};
  add.member.replaces = DrawFrom(dead.empty() ? voters : dead, errand.random);
  errand.change = add;
  const GlobalLog& log = cluster_.invariants().log();
  const bool is_raised = log.PositionAt(log.prefix()).levels.core >= kMembersLevel;
  errand.may_be_refused = !is_raised && dead.size() > 1;
  cluster_.Join(*joiner, Duration{});
  return true;
}

std::string Operator::WhyNotDone() const {
  return repair_ ? "a request does not end: " + repair_->last_answer : "";
}

}  // namespace paxos::sim
