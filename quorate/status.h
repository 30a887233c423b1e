// What a server says about itself and its cluster: plain values, which Service::status and a
// Client's AskForStatus and AskForMembers return.
//
//   NodeStatus       role, leader, progress, disk and backlog       paxos/node_status.h
//   ServerVerdict    what is wrong, and what to do about it         paxos/verdict.h
//   MembersStatus    the members, and the changes that you can ask  paxos/members/change.h
//   StateComparison  what Verify has found                          paxos/compare/comparison.h
//
// Describe sums each up for people, and StatusToText and StatusToJson write all fields of a status.
#pragma once

#include "paxos/compare/comparison.h"
#include "paxos/members/change.h"
#include "paxos/node_status.h"
#include "paxos/status/status_fields.h"
#include "paxos/verdict.h"

namespace quorate {
using paxos::AddMember;
using paxos::Describe;
using paxos::MemberChange;
using paxos::MemberInfo;
using paxos::MemberRole;
using paxos::MembersStatus;
using paxos::MemberStatus;
using paxos::NodeId;
using paxos::NodeRole;
using paxos::NodeStatus;
using paxos::RemoveMember;
using paxos::ServerState;
using paxos::ServerVerdict;
using paxos::StateComparison;
using paxos::StatusToJson;
using paxos::StatusToText;
using paxos::UpdateMember;
using paxos::VerdictCause;
}  // namespace quorate
