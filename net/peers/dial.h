// One attempt to connect somewhere and to be accepted there. Who wants another attempt makes
// another Dial.
#pragma once

#include <cstdint>
#include <memory>

#include "net/connection.h"
#include "net/loop/address.h"
#include "net/wire/greeting.h"
#include "quorate/result.h"
#include "quorate/transport.h"

namespace paxos::net {

class Runtime;
namespace detail {
class Trunks;
}

enum class DialFailure : std::uint8_t {
  kUnreachable,  // nobody there, nobody answers, or closed before its hello
  kWeRefused,    // Greeting::check did not like its hello
  kTheyRefused,  // its own hello is acceptable, but it refused ours: `why` is its HelloRefused
};

// Exactly one of these is called, once, from the loop. Either may destroy the Dial.
class DialEvents {
 public:
  virtual ~DialEvents() = default;
  // Hellos were exchanged. Take the connection and set its handler before returning.
  virtual void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) = 0;
  virtual void OnDialFailed(DialFailure how, const Status& why) = 0;
};

struct DialOptions {
  // To look a name up: where the first name server is down, most systems take five seconds.
  Duration lookup_time_max = std::chrono::seconds{20};
  // For the TCP handshake with each address of the name, one after the other. The hello has
  // ConnectionOptions::greeting_time_max.
  Duration connect_time_max = std::chrono::seconds{2};
  ConnectionOptions connection{};

  // Null: plain. Otherwise the other side must show a server's certificate that names the cluster
  // and the node of its hello. If either side does not accept the other's certificate, the dial
  // fails with kNotPermitted; if the other side does not answer in TLS, with kUnavailable.
  std::shared_ptr<const Tls> tls{};
  // With `tls`: whether to connect again, plain, if the other side does not answer in TLS.
  bool falls_back_to_plain = false;
  // With `tls`: it does not wait while the process has many handshakes with that address.
  bool is_urgent = false;

  // If set, it makes the socket, in `connect_time_max`.
  std::shared_ptr<PeerTransport> transport{};
};

class Dial {
 public:
  // `events` must outlive it. With `trunks`, which only hosts and their clients have, the
  // connection is a channel of a trunk, unless the other side has none.
  Dial(Runtime& runtime, const Address& address, const DialOptions& options, Greeting greeting,
       DialEvents& events, std::shared_ptr<detail::Trunks> trunks = {});
  // Internal. It takes over `relayed`, a socket that leads to `address` through another server.
  Dial(Runtime& runtime, int relayed, const Address& address, const DialOptions& options,
       Greeting greeting, DialEvents& events);
  // Gives up silently.
  ~Dial();
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

  // Internal. The other side has taken the connection, and does not answer
  // (net/streams/starting.h).
  [[nodiscard]] bool FindsStarting() const;

 private:
  class Attempt;
  std::shared_ptr<Attempt> attempt_;
};

}  // namespace paxos::net
