#include "lockservice/client/members/verdicts_io.h"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "lockservice/client/members/link_io.h"

namespace lockservice::detail {

MemberVerdicts AskVerdicts(const MembersCall& call, const MembersResult& cluster) {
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
  MemberVerdicts verdicts;
  for (const MembersLink& link : links) {
    const auto* status = link.answer<StatusResult>();
    if (status != nullptr && status->verdict) verdicts[status->node] = *status->verdict;
  }
  return verdicts;
}

paxos::Status CheckHasNoFork(const MembersCall& call, MembersResult cluster) {
  constexpr int kTries = 5;  // the leader may change, and a balancer may choose another server
  for (int tried = 0; tried < kTries; ++tried) {
    const MemberVerdicts heard = AskVerdicts(call, cluster);
    for (const paxos::MemberStatus& each : cluster.members.members) {
      const auto found = heard.find(each.member.node);
      if (found != heard.end() && found->second.Has(paxos::VerdictCause::kFork))
        return {paxos::ErrorCode::kConflict, paxos::detail::ReasonAndStep(found->second)};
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
