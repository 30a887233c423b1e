// The results of the lock service's client, as a gateway tells them (doors/gateway.h).
#pragma once

#include <string>

#include "lockservice/client/client.h"

namespace lockservice::doors {

// `trouble` is what the lane knows of why it got no answer.
paxos::Status StatusOf(const CallError& error, const std::string& trouble);
paxos::Result<OperationReply> ReplyOf(const CallResult& result, const std::string& trouble);

}  // namespace lockservice::doors
