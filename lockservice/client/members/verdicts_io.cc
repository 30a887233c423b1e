#include "lockservice/client/members/verdicts_io.h"

#include <algorithm>
#include <list>
#include <set>

#include "lockservice/client/members/link_io.h"
#include "paxos/compare/comparison.h"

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

paxos::Status CheckHasNoFork(MembersCall call, MembersResult cluster) {
  call.endpoints.clear();  // the member that is to go may hang
  std::erase_if(cluster.members.members, [&](const paxos::MemberStatus& each) {
    return each.member.node != cluster.members.leader;
  });
  for (const auto& [node, verdict] : AskVerdicts(call, cluster)) {
    if (verdict.next_step.find(paxos::detail::kRepairOfFork) != std::string::npos)
      return {paxos::ErrorCode::kConflict, paxos::detail::ReasonAndStep(verdict)};
  }
  return paxos::Status::Ok();
}

}  // namespace lockservice::detail
