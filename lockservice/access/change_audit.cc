#include "lockservice/access/change_audit.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "paxos/members/read_replicas.h"

namespace lockservice {
namespace {

using paxos::ChangeState;

// Whom a request is about, and what it gives them.
struct ChangeWords {
  using Words = std::vector<std::string>;
  const paxos::MembersStatus& listing;

  [[nodiscard]] std::string Title(paxos::NodeId node) const {
    for (const paxos::MemberStatus& each : listing.members) {
      if (each.member.node == node) return TitleOf(each.member);
    }
    return TitleOf(paxos::MemberInfo{.node = node});
  }

  Words operator()(const paxos::AddMember& add) const {
    const paxos::MemberInfo& member = add.member;
    Words words{TitleOf(member), "peer " + member.peer_address, "client " + member.client_address,
                "priority " + std::to_string(member.priority)};
    if (paxos::detail::IsPromotion(member)) words = {Title(member.node), "promoted"};
    if (member.role == paxos::MemberRole::kReadReplica) words.emplace_back("read replica");
    if (member.replaces != paxos::NodeId{}) words.push_back("replaces " + Title(member.replaces));
    return words;
  }
  Words operator()(const paxos::RemoveMember& remove) const { return {Title(remove.node)}; }
  Words operator()(const paxos::UpdateMember& update) const {
    Words words{Title(update.node)};
    if (update.peer_address) words.push_back("peer " + *update.peer_address);
    if (update.client_address) words.push_back("client " + *update.client_address);
    if (update.priority) words.push_back("priority " + std::to_string(*update.priority));
    return words;
  }

  [[nodiscard]] Words Of(const RequestBody& body) const {
    if (const auto* request = std::get_if<ChangeMembersRequest>(&body))
      return std::visit(*this, request->change);
    const paxos::NodeId to = std::get<HandOverRequest>(body).to;
    return to == paxos::NodeId{} ? Words{} : Words{Title(to)};
  }
};

// A client may fill in `from` once it knows the leader.
RequestBody GoalOf(RequestBody body) {
  if (auto* hand_over = std::get_if<HandOverRequest>(&body)) hand_over->from = {};
  return body;
}

}  // namespace

bool ChangeAudit::IsFor(const RequestBody& request) {
  return std::holds_alternative<ChangeMembersRequest>(request) ||
         std::holds_alternative<HandOverRequest>(request);
}

// A request that is done at its first answer has changed nothing.
void ChangeAudit::OnResult(Access& access, const Caller& caller, const RequestBody& asked,
                           const ChangeResult& result) {
  const RequestBody request = GoalOf(asked);
  const ChangeState state = result.answer.state;
  const bool is_repeated = std::exchange(under_way_, std::nullopt) == request;
  if (state == ChangeState::kUnderWay) under_way_ = request;
  if (state == ChangeState::kDone || (state == ChangeState::kUnderWay && is_repeated)) return;
  const auto line = access.Follow(caller, DemandOf(request));
  if (line == nullptr) return;
  line->set_names(ChangeWords{result.members}.Of(request));
  if (state == ChangeState::kRefused) return line->End("failed", result.answer.text);
  line->End("begun");
}

}  // namespace lockservice
