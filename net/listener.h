// Accepts connections on a port and hands over those that said an acceptable hello.
//
// Whatever comes in, it keeps serving: garbage, silence and refused hellos cost one connection,
// running out of file descriptors costs a pause.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "net/connection.h"
#include "net/loop/address.h"
#include "net/wire/greeting.h"
#include "quorate/result.h"
#include "quorate/transport.h"

namespace paxos::net {

class Runtime;
struct AcceptedSocket;
namespace detail {
class SharedPort;
}

class ListenerEvents {
 public:
  virtual ~ListenerEvents() = default;
  // A connection whose hello was accepted and whose own was sent. Take it and set its handler
  // before returning: the next frame may follow at once. `theirs` is what it said.
  virtual void OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) = 0;
  // For logs: a connection failed before that, and why.
  virtual void OnGreetingFailed(const std::string& remote, const Status& why) = 0;
  // Called first if it failed because Greeting::check refused what it said.
  virtual void OnHelloRefused(const Hello& /*theirs*/, const Status& /*why*/) {}
};

struct ListenerOptions {
  Address address{};

  // Open connections, in all and from one IP address; more are told kOverloaded and closed.
  std::size_t connections_max = 4096;
  std::size_t connections_per_address_max = 2048;

  // How long accepting pauses when the process is out of file descriptors or memory. Connections
  // wait in the kernel's backlog meanwhile.
  Duration accept_pause = std::chrono::milliseconds{100};

  ConnectionOptions connection{};

  // Null: every connection is plain. Otherwise one has TLS if its first bytes say so; `tls` must
  // have a server's certificate. A client may show a certificate, and a peer must.
  std::shared_ptr<const Tls> tls{};
  // With `tls`: who may go without. The hello of anybody else is refused with kNotPermitted.
  bool admits_plain_from_afar = false;
  bool admits_plain_from_loopback = true;

  // If set, it listens at `address`, and no port is bound.
  std::shared_ptr<PeerTransport> transport{};
};

namespace detail {
// What the library's own ports add.
struct ListenerParts {
  // If set, it has bound the address, passes on the connections for the cluster of our hello, and
  // must outlive the listener.
  SharedPort* shared_port = nullptr;
  // The connections come out of the budget of the process (net/streams/client_budget.h), and
  // OnGreetingFailed is told who is turned away.
  bool is_for_clients = false;
};
}  // namespace detail

class Listener {
 public:
  // kIo if the address cannot be bound (taken, not ours, not permitted). `events` must outlive it.
  static Result<std::unique_ptr<Listener>> Open(Runtime& runtime, const ListenerOptions& options,
                                                Greeting greeting, ListenerEvents& events,
                                                const detail::ListenerParts& parts = {});
  // Closes the port and the connections that are still greeting; those handed over stay.
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // With the port that was given, if 0 was asked for.
  [[nodiscard]] const Address& address() const;
  // Open ones, handed over or greeting.
  [[nodiscard]] std::size_t connections() const;

  // ---- internal
  // kOverloaded: it would turn the next connection away.
  [[nodiscard]] Status CheckRoom() const;
  // Greets a socket of this port once more, for a client at `origin`.
  void GreetRelayed(AcceptedSocket socket, const Address& origin);
  // For a socket that the port opens itself: counts as a connection. Null: there is no room.
  std::shared_ptr<void> TakePlace();

 private:
  class Port;
  explicit Listener(std::shared_ptr<Port> port);
  std::shared_ptr<Port> port_;
};

}  // namespace paxos::net
