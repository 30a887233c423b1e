// Questions about a cluster and changes of its members, in terms of a Caller.
#pragma once

#include <string>

#include "net/service/local_answer.h"
#include "service/client/caller.h"
#include "service/files/history.h"

namespace paxos::service {

void AskLocal(Caller& caller, const LocalInquiry& inquiry, Callback<LocalAnswer> on_end);
void AskForStatus(Caller& caller, Callback<NodeStatus> on_end);
void AskForMembers(Caller& caller, const MembersInquiry& inquiry, Callback<MembersReport> on_end);

// The member with this name. Of two, of which one replaces the other, it is the one in that role.
Result<NodeId> FindMember(const MembersStatus& members, const std::string& name,
                          MemberRole preferred);

// Asks for a change or a handover until it is done or refused, and logs each step.
void Achieve(Caller& caller, const Inquiry& goal, const Log& log, Callback<std::string> on_end,
             const std::string& last_step = {});
// The same for a goal that needs the id of the member `name`.
void AchieveFor(Caller& caller, const std::string& name, MemberRole preferred,
                Inquiry (*goal)(NodeId), const Log& log, Callback<std::string> on_end);

// Waits on this thread for one answer of the cluster.
Result<MembersReport> FetchMembers(const ClientOptions& options, const MembersInquiry& inquiry);

namespace detail {
// Waits on this thread for the status of a server that `options` name, and asks no other.
Result<NodeStatus> FetchOwnStatus(const ClientOptions& options);
// Gives each voter's disk something to write: it opens a session and closes it, and waits for that
// on this thread.
Status CauseWrites(const ClientOptions& options);
// kForeign if the server has another first state than `own`.
void CompareOutline(Caller& caller, std::uint32_t own, Callback<Outline> on_end);
Result<Outline> FetchOutline(const ClientOptions& options, std::uint32_t own);
// [U3] Those that are agreed in the log; empty if there are none.
Result<std::string> FetchShapes(const ClientOptions& options);
// Achieve, on this thread. It gives up once the cluster has made no step for `options.timeout`.
Result<std::string> AwaitGoal(const ClientOptions& options, const Inquiry& goal);
}  // namespace detail

}  // namespace paxos::service
