// Brings the sockets that a PeerTransport makes, on whatever thread, to the loop.
#pragma once

#include <memory>

#include "quorate/transport.h"

namespace paxos::net {
class Runtime;
}

namespace paxos::net::detail {

class SocketInbox {
 public:
  // `take` is called from the loop, and may destroy the inbox. What is no stream socket comes as an
  // error.
  SocketInbox(Runtime& runtime, PeerTransport::OnSocket take);
  // Closes the sockets that wait, and all that come later.
  ~SocketInbox();
  SocketInbox(const SocketInbox&) = delete;
  SocketInbox& operator=(const SocketInbox&) = delete;

  // For the transport. It may outlive the inbox and the runtime.
  [[nodiscard]] PeerTransport::OnSocket slot() const;

 private:
  class Queue;
  std::shared_ptr<Queue> queue_;
};

}  // namespace paxos::net::detail
