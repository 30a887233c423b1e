// The handlers of the calls that api.cc lists.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "lockservice/doors/http/api/parameters.h"
#include "lockservice/doors/http/exchange.h"

namespace lockservice::doors::http {

// holding.cc
void ServeAcquire(Exchange& exchange, Parameters& given);
void ServeRenew(Exchange& exchange, Parameters& given);
void ServeRelease(Exchange& exchange, Parameters& given);
void ServeBreak(Exchange& exchange, Parameters& given);

// one_lock.cc
void ServeCheck(Exchange& exchange, Parameters& given);
void ServeLock(Exchange& exchange, Parameters& given);
void ServeQueue(Exchange& exchange, Parameters& given);
void ServeElection(Exchange& exchange, Parameters& given);

// values.cc
void ServeValue(Exchange& exchange, Parameters& given);
void ServeValues(Exchange& exchange, Parameters& given);
void ServeKeys(Exchange& exchange, Parameters& given);

// writing.cc
void ServePut(Exchange& exchange, Parameters& given);
void ServeDelete(Exchange& exchange, Parameters& given);
void ServeAdd(Exchange& exchange, Parameters& given);
void ServeTransact(Exchange& exchange, Parameters& given);

// Each in the file of its name.
void ServeLocks(Exchange& exchange, Parameters& given);
void ServeSession(Exchange& exchange, Parameters& given);
void ServeHistory(Exchange& exchange, Parameters& given);
void ServeWatch(Exchange& exchange, Parameters& given);
void ServeMetrics(Exchange& exchange, Parameters& given);
void ServeMembers(Exchange& exchange, Parameters& given);

// health.cc
void ServeCluster(Exchange& exchange, Parameters& given);
void ServeWhoami(Exchange& exchange, Parameters& given);
void ServeLive(Exchange& exchange, Parameters& given);
void ServeReady(Exchange& exchange, Parameters& given);
void ServeLeader(Exchange& exchange, Parameters& given);

// For a request for the console's page, which is where many load balancers check unless they are
// given a path. True: it has replied as /readyz does.
bool AnswerCheckOfRoot(Exchange& exchange);

// Whether the caller may see the servers and the totals.
paxos::Status PermitOverview(const Exchange& exchange);

// Replies with the status code that stands for an error of the gateway.
void Fail(Exchange& exchange, const paxos::Status& why);
// Replies 400, and says so, if something was wrong with the parameters that were read.
bool RefuseMistake(Exchange& exchange, const Parameters& given);

// Replies with what `on_reply` makes of the operation's reply, or with the gateway's error.
template <class OnReply>
void CallThen(Exchange& exchange, Operation operation, std::optional<paxos::Duration> wait_max,
              OnReply on_reply) {
  exchange.Call(std::move(operation), wait_max,
                [&exchange, on_reply](const paxos::Result<OperationReply>& reply) {
                  if (!reply.has_value()) return Fail(exchange, reply.error());
                  exchange.Reply(on_reply(*reply));
                });
}

}  // namespace lockservice::doors::http
