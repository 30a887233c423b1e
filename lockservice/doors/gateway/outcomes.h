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

}  // namespace lockservice::doors
