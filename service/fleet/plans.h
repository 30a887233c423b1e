// What an AdminClient has to do for a goal, as it follows from a survey alone. A move that is under
// way counts as made, and is listed so that it is waited for. So a call that was interrupted goes
// on where it was. kUnavailable says that a later survey may do.
#pragma once

#include <string>
#include <vector>

#include "quorate/admin.h"

namespace paxos::service::detail {

// Of a host that does not answer.
Status SilenceOf(const HostInfo& host);

// kUnavailable, with `advice` after the first that does not.
Status CheckAllAnswer(const FleetSurvey& survey, const std::string& advice);
// There is or was a host of this name. So a mistyped name does not pass for a host that is drained.
Status CheckKnown(const FleetSurvey& survey, const std::string& name);
// The host answers, is the only one of its name, and has a factory.
Status CheckTakesOrders(const FleetSurvey& survey, const std::string& host);

// Each of these has at most one move for a group, so it may take another plan to reach the goal.
// A move without `to` is for a replica that has no place to pass on, or for which no host is left.
// No host gets more than it has room for. A drain ends with kOverloaded if that keeps replicas
// back.
Result<AdminClient::Moves> PlanMove(const FleetSurvey& survey, const ReplicaMove& move);
Result<AdminClient::Moves> PlanDrain(const FleetSurvey& survey, const std::string& host,
                                     const AdminClient::Names& to);
Result<AdminClient::Moves> PlanBalance(const FleetSurvey& survey, const AdminClient::Names& hosts);
Result<AdminClient::Moves> PlanRepair(const FleetSurvey& survey, const std::string& host);

// Some replica has that member's addresses from ServiceOptions::moved, and not from its log.
bool AreAddressesUnstored(const FleetSurvey& survey, const std::string& name, NodeId member);
// It starts, or has yet to learn whether it is a member.
bool IsUnsettled(const ReplicaInfo& replica);

}  // namespace paxos::service::detail
