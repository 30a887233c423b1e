#include "lockservice/client/members/verdicts_io.h"

#include <algorithm>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include "lockservice/client/members/link_io.h"

namespace lockservice::detail {
namespace {

// Without a verdict for a server of release 0.4 or earlier.
using HeardVerdicts = std::map<paxos::NodeId, std::optional<paxos::ServerVerdict>>;

HeardVerdicts HearVerdicts(const MembersCall& call, const MembersResult& cluster) {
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
  runtime.RunUntil([&] { return std::ranges::all_of(links, &MembersLink::is_done); },
                   kAskingAllMax);
  HeardVerdicts verdicts;
  for (const MembersLink& link : links)
    if (const auto* status = link.answer<StatusResult>()) verdicts[status->node] = status->verdict;
  return verdicts;
}

}  // namespace

MemberVerdicts AskVerdicts(const MembersCall& call, const MembersResult& cluster) {
  MemberVerdicts verdicts;
  for (const auto& [node, verdict] : HearVerdicts(call, cluster))
    if (verdict) verdicts[node] = *verdict;
  return verdicts;
}

paxos::Status CheckHasNoFork(const MembersCall& call, MembersResult cluster) {
  constexpr int kTries = 5;  // the leader may change, and a balancer may choose another server
  for (int tried = 0; tried < kTries; ++tried) {
    const HeardVerdicts heard = HearVerdicts(call, cluster);
    for (const paxos::MemberStatus& each : cluster.members.members) {
      const auto found = heard.find(each.member.node);
      if (found == heard.end() || !found->second) continue;
      if (found->second->Has(paxos::VerdictCause::kFork))
        return {paxos::ErrorCode::kConflict, paxos::detail::ReasonAndStep(*found->second)};
    }
    if (heard.contains(cluster.members.node)) return paxos::Status::Ok();
    paxos::Result<MembersResult> anew = AskLeaderForMembers(call);
    if (!anew) return anew.error();
    cluster = *std::move(anew);
  }
  return {paxos::ErrorCode::kUnavailable,
          "the leader has not said whether the log has forked; nothing was changed, so try again"};
}

}  // namespace lockservice::detail
