// The results of the lock service's client and of its table, as a gateway tells them
// (doors/gateway.h).
#pragma once

#include <string>

#include "lockservice/access/access.h"
#include "lockservice/client/client.h"
#include "lockservice/objects/lock_table.h"

namespace lockservice::doors {

// `trouble` is what the lane knows of why it got no answer.
paxos::Status StatusOf(const CallError& error, const std::string& trouble);
paxos::Result<OperationReply> ReplyOf(const CallResult& result, const std::string& trouble);
// Gateway::PeekKeys
paxos::Result<KeyPage> ReadKeysFor(const Caller& caller, const ReadKeys& read,
                                   const LockTable& table, Access& access);

// The answer to a renewal that access/renewals.h refuses. A lease that is named by its id counts as
// ended, as after a break: an error would end the stream on which etcd's clients renew all leases.
paxos::Result<OperationReply> RefusedRenewal(const Operation& operation, paxos::Status why);

// For a call that was under way when its server was cut off.
paxos::Status UnknownSinceCutOff();

// kInvalidArgument for what a door cannot ask.
paxos::Status CheckQuery(const Query& query);
paxos::Status CheckOperation(const Operation& operation);

}  // namespace lockservice::doors
