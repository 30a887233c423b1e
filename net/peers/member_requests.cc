#include "net/peers/member_requests.h"

#include <utility>

#include "paxos/members/plan.h"
#include "paxos/members/read_replicas.h"
#include "paxos/node.h"

namespace paxos::net {
namespace {

// Some answers change with time alone.
constexpr Duration kAskAgainAfter = std::chrono::milliseconds{20};

ChangeAnswer AskTheLeader() {
  return {ChangeState::kNotLeader,
          "this node has lost the lead, and cannot tell how the change ends: ask the leader again"};
}

// Its log ends with its removal, which is the last step of the change that removes it.
ChangeAnswer AnswerOfRemoved(const Replica& replica, const MemberChange& change) {
  if (WhoGoes(change) != replica.options().self) return AskTheLeader();
  const auto* add = std::get_if<AddMember>(&change);
  if (add == nullptr) return {ChangeState::kDone, "this node is removed"};
  const MemberInfo* successor = replica.configurations().newest().Find(add->member.node);
  if (successor == nullptr || successor->role != MemberRole::kVoter) return AskTheLeader();
  return {ChangeState::kDone, TitleOf(*successor) + " votes, and this node is removed"};
}

// What a leader with this log would say, unless it would have to decide something.
ChangeAnswer AnswerOfLog(const Replica& replica, const MemberChange& change) {
  if (replica.is_removed()) return AnswerOfRemoved(replica, change);
  if (paxos::detail::AddsReadReplica(change)) return AskTheLeader();  // who knows if it keeps up
  const Configurations& configurations = replica.configurations();
  const Plan plan = PlanChange(
      change,
      {.configurations = configurations,
       .latest = Completed(configurations.newest(), replica.options().known_members),
       .is_ready = [](NodeId /*node*/) { return false; },
       .is_settled = configurations.newest().version == 0 ||
                     replica.learner().prefix().next() >= configurations.FirstSlotToDropIn()});
  return plan.next || plan.answer.state == ChangeState::kRefused ? AskTheLeader() : plan.answer;
}

}  // namespace

void MemberRequests::ChangeMembers(MemberChange change, OnChangeDone on_done,
                                   OnChangeProgress on_progress) {
  auto ask = [this, change = std::move(change), has_led = false](Instant now) mutable {
    ChangeAnswer answer = node_.ChangeMembers(now, change);
    if (answer.state != ChangeState::kNotLeader)
      has_led = true;
    else if (has_led && !node_.failed())
      answer = AnswerOfLog(node_.replica(), change);
    return answer;
  };
  requests_.push_back({std::move(ask), std::move(on_done), std::move(on_progress)});
}

void MemberRequests::HandOver(NodeId to, OnChangeDone on_done) {
  const auto ask = [this, to](Instant now) { return node_.HandOver(now, to); };
  requests_.push_back({ask, std::move(on_done)});
}

// After a new answer, the node or whoever was told may have something to send.
Instant MemberRequests::Ask(Instant now) {
  bool has_news = false;
  for (Request& request : std::exchange(requests_, {})) {
    const ChangeAnswer answer = request.ask(now);
    const bool is_news = std::exchange(request.last, answer) != answer;
    if (answer.state != ChangeState::kUnderWay) {
      has_news = true;
      if (request.on_done) request.on_done(answer);
      continue;
    }
    has_news = has_news || is_news;
    if (is_news && request.on_progress) request.on_progress(answer.text);
    requests_.push_back(std::move(request));
  }
  if (has_news) return now;
  return requests_.empty() ? kNever : now + kAskAgainAfter;
}

}  // namespace paxos::net
