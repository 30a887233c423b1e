// Adds the clients of a ServiceMachine to a picture: requests and responses as arrows, and each
// call or question as a span until it ends. Without a picture it does nothing.
#pragma once

#include <string>

#include "paxos/session/client_calls.h"
#include "sim/machine/words.h"
#include "sim/world/sockets.h"

namespace paxos::sim {

class Picture;

class MachineDrawing {
 public:
  explicit MachineDrawing(const MachineTest<>& test) : words_(test) {}
  // `picture` must outlive it.
  void DrawInto(Picture& picture) { picture_ = &picture; }

  void OnRequestSent(ClientId from, NodeId to, const SessionRequest& request);
  void OnResponseSent(NodeId from, SocketId to, const std::string& bytes);
  void OnResponse(ClientId to, SocketId from, const std::string& bytes);

  void OnAsked(ClientId client, CallId call, Payload what, const std::string& bytes);
  void OnTold(ClientId client, CallId call, Payload what, const std::string& bytes);
  void OnFailed(ClientId client, CallId call, const std::string& why);

 private:
  void End(ClientId client, CallId call, const std::string& text);

  MachineWords words_;
  Picture* picture_ = nullptr;
};

}  // namespace paxos::sim
