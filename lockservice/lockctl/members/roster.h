// The members of the cluster: how lockctl asks for them, and finds the one that a user names.
#pragma once

#include <string>
#include <vector>

#include "lockservice/client/members_io.h"
#include "lockservice/lockctl/lockctl.h"

namespace lockservice {

// `cluster` 0: whichever answers.
MembersCall MembersCallFor(const Settings& settings, paxos::ClusterId cluster = {});
// Says an error of members_io.h; the exit code for it.
int FailToAsk(const paxos::Status& why);

// Those that have this name or this node id. A member and its replacement may share a name.
std::vector<paxos::MemberInfo> MembersCalled(const paxos::MembersStatus& listing,
                                             const std::string& word);
// The one of `found`, which are those called `word`. kNotFound and kInvalidArgument, for none and
// for several, say which there are.
paxos::Result<paxos::MemberInfo> OnlyMember(const std::vector<paxos::MemberInfo>& found,
                                            const paxos::MembersStatus& listing,
                                            const std::string& word);
// Null: it is no member.
const paxos::MemberStatus* FindMember(const paxos::MembersStatus& listing, paxos::NodeId node);

// A new leader has not heard from the others yet, and would show them as behind. This asks again
// until it has, for a second at most.
paxos::MembersStatus Settled(const MembersCall& call, paxos::MembersStatus listing);

}  // namespace lockservice
