#include "lockservice/client/members/verdicts_io.h"

#include <algorithm>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include "lockservice/client/members/link_io.h"
#include "paxos/compare/comparison.h"

namespace lockservice::detail {
namespace {

// Without a verdict for a server of release 0.4 or earlier.
using HeardVerdicts = std::map<paxos::NodeId, std::optional<paxos::ServerVerdict>>;

// Ends early when `wanted` has answered, since others may hang.
HeardVerdicts HearVerdicts(const MembersCall& call, const MembersResult& cluster,
                           std::optional<paxos::NodeId> wanted) {
  constexpr std::chrono::seconds kAskingAllMax{2};
  std::set<std::string> addresses(call.endpoints.begin(), call.endpoints.end());
  for (const paxos::MemberStatus& each : cluster.members.members)
    if (!each.member.client_address.empty()) addresses.insert(each.member.client_address);
  ClientIdentity identity = call.identity;
  identity.cluster = cluster.cluster;
  paxos::net::Runtime runtime;
  std::list<MembersLink> links;
  for (const std::string& address : addresses)
    links.emplace_back(runtime, address, identity, StatusRequest{});
  const auto is_wanted = [&](const MembersLink& link) {
    return link.answer<StatusResult>() != nullptr && link.node() == wanted;
  };
  const auto is_over = [&] {
    return std::ranges::any_of(links, is_wanted) ||
           std::ranges::all_of(links, &MembersLink::is_done);
  };
  runtime.RunUntil(is_over, kAskingAllMax);
  HeardVerdicts verdicts;
  for (const MembersLink& link : links)
    if (const auto* status = link.answer<StatusResult>()) verdicts[status->node] = status->verdict;
  return verdicts;
}

}  // namespace

MemberVerdicts AskVerdicts(const MembersCall& call, const MembersResult& cluster) {
  MemberVerdicts verdicts;
  for (const auto& [node, verdict] : HearVerdicts(call, cluster, std::nullopt))
    if (verdict) verdicts[node] = *verdict;
  return verdicts;
}

paxos::Status CheckHasNoFork(const MembersCall& call, MembersResult cluster) {
  constexpr int kTries = 5;  // the leader may change, and a balancer may choose another server
  for (int tried = 0; tried < kTries; ++tried) {
    const paxos::NodeId leader = cluster.members.node;
    const HeardVerdicts heard = HearVerdicts(call, cluster, leader);
    if (const auto found = heard.find(leader); found != heard.end()) {
      const paxos::ServerVerdict verdict = found->second.value_or(paxos::ServerVerdict{});
      if (verdict.next_step.find(paxos::detail::kRepairOfFork) == std::string::npos)
        return paxos::Status::Ok();
      return {paxos::ErrorCode::kConflict, paxos::detail::ReasonAndStep(verdict)};
    }
    paxos::Result<MembersResult> anew = AskLeaderForMembers(call);
    if (!anew) return anew.error();
    cluster = *std::move(anew);
  }
  return {paxos::ErrorCode::kUnavailable,
          "the leader has not said whether the log has forked; nothing was changed, so try again"};
}

}  // namespace lockservice::detail
