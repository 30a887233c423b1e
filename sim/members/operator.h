// Whoever changes the members of a simulated cluster, and makes its leaders hand over. A request is
// asked again and again, mostly at the leader, until it is done or refused or the operator's
// patience ends (paxos/members/change.h). Several can be open at a time.
//
// The answers are judged as well: what is called done is true of the chosen log (INV-27), and after
// the healing a repair must not be refused (INV-22).
//
// Members change in two seeds of five. Twelve machines wait beside the founders, and each joins
// with a new disk and a new id, late or never. The operator prefers to remove or replace the
// leader, the oldest member, or one whose disk is unfit, and may ask a removed id to come back. A
// removed node is sometimes started again. The lock service's clients have one address, which leads
// to each node in turn.
//
// In half of these seeds it also adds, promotes and removes read replicas. None may get a vote that
// was not asked for, and those that are dead stay members during the repairs (M2).
//
// At the healing, as few nodes survive as leave a quorum of each set of voters that may still be
// needed; the voters before an addition that was reported done are not. The cluster must end what
// it has begun, and gets 40 election time-outs more for that, and the time to fetch the whole log.
// The voter with the highest priority must lead, and a removed node that reaches a member must end.
// Then the operator removes a dead non-voting member, perhaps tries to remove any voter, and
// replaces a dead one.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "paxos/members/change.h"
#include "sim/faults/fault.h"
#include "sim/members/ambush.h"
#include "sim/members/member_log.h"

namespace paxos::sim {

class Cluster;
class Host;

class Operator {
 public:
  // `cluster` must outlive it.
  explicit Operator(Cluster& cluster) : cluster_(cluster), ambush_(cluster) {}

  // Begins a change, or several in a row; or a handover.
  void OnFault(const Fault& fault);
  // Nothing that is open is asked again. The cluster must end it alone.
  void GiveUp() { ++generation_; }
  // In a cluster that has settled with the nodes `alive`: takes back a learner that will not come,
  // perhaps tries to remove any voter, replaces one that is dead, and hands over.
  void Repair(NodeSet alive);
  // Empty, or the repair that has not ended.
  [[nodiscard]] std::string WhyNotDone() const;

  // The sets of voters that the cluster may need a quorum of, if nobody asks for more.
  [[nodiscard]] std::vector<NodeSet> Outlook() const;
  // Whether the change would leave too few voters with fit disks.
  [[nodiscard]] bool IsRuinous(const MemberChange& change) const;

  [[nodiscard]] Observer& ambush() { return ambush_; }

 private:
  enum class Step : std::uint8_t { kDropLearner, kRemoveAnybody, kReplace, kHandOver };
  struct Errand {
    std::optional<MemberChange> change{};  // none: a handover
    NodeId successor{};
    NodeId gives_way{};  // who has begun to hand over to any voter
    Random random{0};
    Duration interval{};
    Time until = kEndOfTime;
    std::uint64_t more = 0;  // changes that follow at once
    bool may_be_refused = true;
    std::uint64_t generation = 0;
    std::string last_answer{};
  };
  using ErrandPtr = std::shared_ptr<Errand>;
  // A leader may hold it, or have proposed it, as long as no newer version is chosen.
  struct Taken {
    MemberChange change{};
    std::uint64_t version = 0;
  };

  ErrandPtr NewErrand(std::uint64_t draw) const;
  void BeginChange(std::uint64_t draw, std::uint64_t more);
  void BringUp(const MemberChange& change, Random& random);
  void Pursue(const ErrandPtr& errand);
  Host& WhomToAsk(Errand& errand);
  ChangeAnswer Ask(Host& host, Errand& errand);
  void NoteTaken(const MemberChange& change);
  void OnEnd(const Errand& errand, const ChangeAnswer& answer);
  void CheckDone(const AddMember& add);
  void CheckDone(const RemoveMember& remove) const;
  void CheckDone(const UpdateMember& update) const;
  void CheckPromotions() const;
  void AddOutcome(const MemberChange& change, std::vector<NodeSet>& outlook) const;
  // ---- repairs
  void RepairNext();
  bool PlanRepair(Step step, Errand& errand);
  bool PlanReplacement(Errand& errand);

  Cluster& cluster_;
  Ambush ambush_;
  std::uint64_t generation_ = 0;  // errands of earlier ones are over
  std::vector<Taken> taken_;
  std::uint64_t relied_on_ = 0;  // the newest version whose voters were said to vote
  std::deque<Step> repairs_;     // that have not begun
  ErrandPtr repair_;             // that is open
  NodeSet alive_;
  NodeSet meant_to_vote_;
};

}  // namespace paxos::sim
