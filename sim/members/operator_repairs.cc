// What an operator does after the healing. Nothing disturbs it then, so each request must end
// (INV-22), although no more than a quorum may be alive.
#include <utility>

#include "sim/members/operator.h"
#include "sim/members/wishes.h"
#include "sim/world/cluster.h"

namespace paxos::sim {

void Operator::Repair(NodeSet alive) {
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
