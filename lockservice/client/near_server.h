// A server in its client's own process, on the same runtime. Requests and answers pass between them
// as values, without a socket. lockd's doors reach their own server so.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lockservice/protocol.h"

namespace lockservice::detail {

class NearServer {
 public:
  // Told in the server's part of a turn. It must not call Send.
  class Events {
   public:
    virtual ~Events() = default;
    virtual void OnResponse(paxos::Instant now, const Response& response) = 0;
    // In place of OnResponse, for the reply to a call.
    virtual void OnReply(paxos::Instant now, RequestId id, std::string_view reply) = 0;
    // As if the server had closed the connection. It may destroy the port.
    virtual void OnSentAway() = 0;
  };

  // What a connection is to other clients. Destruction closes it.
  class Port {
   public:
    virtual ~Port() = default;
    // The server acts on it in its next turn, which the sender must ask for.
    virtual void Send(paxos::Instant now, Request&& request) = 0;
    // Sends a call of Client::CallValid, whose payload goes into the log as it is. False: the
    // server must see the operation, so use Send. Only then `call` keeps its contents.
    virtual bool SendValid(paxos::Instant now, RequestId id, paxos::SessionCall& call,
                           Burden burden) = 0;
  };

  virtual ~NearServer() = default;
  // Null: `endpoint` is not this server's. The server and `events` must outlive the port.
  virtual std::unique_ptr<Port> Connect(const std::string& endpoint, Events& events) = 0;
};

}  // namespace lockservice::detail
