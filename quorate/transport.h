// How the servers of a Service reach each other, if not by TCP: through Unix sockets, a tunnel, or
// the program's own RPC layer. Give it as ServiceOptions::transport.
//
// A transport makes streams of bytes, and hands over each as a connected stream socket. For a
// stream that is no socket, hand over one end of a socketpair(), and copy bytes from and to the
// other. The service does the rest: it frames and checks messages, encrypts them if it has `tls`,
// finds out who is at the other end, notices silence, and dials again.
//
// So a transport may refuse, delay or cut any stream, and lead it to the wrong server. It only has
// to keep the bytes of a stream whole and in order, and to close one end when the other closes.
#pragma once

#include <functional>
#include <string>

#include "quorate/result.h"

namespace paxos::net {

// It is called by one thread at a time, mostly the service's loop, and must neither block nor
// throw. An address is a member's address for servers; Listen gets ServiceOptions::peer_listen if
// that is set. It has the form HOST:PORT, but means what the transport likes, and is not looked up.
class PeerTransport {
 public:
  // Takes over a socket, or the reason why there is none. Any thread may call it at any time: also
  // from inside Listen or Connect, and after the service has ended, when it closes the socket.
  using OnSocket = std::function<void(Result<int> socket)>;

  virtual ~PeerTransport() = default;

  // Call `on_socket` for each stream that comes to `address`. An error fails the service's start.
  // A start listens twice: while it reads its disk, so that the peers wait for it, and then anew.
  virtual Status Listen(const std::string& address, OnSocket on_socket) = 0;
  // Follows each Listen that has succeeded, perhaps on the thread that destroys the service.
  virtual void StopListening(const std::string& address) = 0;

  // Call `on_socket` once. After a second without it, the service gives up, and tries again.
  virtual void Connect(const std::string& address, OnSocket on_socket) = 0;
};

}  // namespace paxos::net

namespace quorate {
using paxos::net::PeerTransport;
}  // namespace quorate
