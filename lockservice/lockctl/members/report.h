// What lockctl prints about the members of a cluster.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "lockservice/client/members/verdicts_io.h"
#include "lockservice/protocol.h"

namespace lockservice {

// Its name, or "node 17" if it has none.
std::string MemberName(const paxos::MemberInfo& member);

// On stderr, if the verdict has a reason.
void SayVerdict(const std::string& server, const paxos::ServerVerdict& verdict);

std::string MembersTable(const MembersResult& result, const detail::MemberVerdicts& verdicts);
// "3 voters (n1, n2, n3); n1 leads; 1 may fail"
std::string MembersSummary(const paxos::MembersStatus& listing,
                           const detail::MemberVerdicts& verdicts = {});
boost::json::object MembersToJson(const MembersResult& result,
                                  const detail::MemberVerdicts& verdicts = {});
// On stderr, if the number of voters is even and no change is under way.
void WarnOfEvenVoters(const paxos::MembersStatus& listing);

}  // namespace lockservice
