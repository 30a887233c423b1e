// Accepts connections on a port, and hands each over as a Stream. It keeps serving whatever comes
// in: running out of file descriptors costs a pause.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "net/loop/address.h"
#include "net/streams/stream.h"

namespace paxos::net {

class Runtime;
class Tls;

struct StreamPortOptions {
  Address address{};

  // Open connections, in all and from one IP address. More are sent `when_full`, and closed.
  std::size_t connections_max = 4096;
  std::size_t connections_per_address_max = 2048;
  std::string when_full{};

  // Null: every stream is plain. Otherwise a stream has TLS if its first bytes say so.
  std::shared_ptr<const Tls> tls{};
  // With `tls`: whether other addresses than loopback may go without. If not, they are sent
  // `when_plain`, and closed.
  bool admits_plain_from_afar = false;
  std::string when_plain{};

  StreamOptions stream{};

  // With `tls`: the same for loopback.
  bool admits_plain_from_loopback = true;

  // Internal. If set, its sockets come out of the budget of the process
  // (net/streams/client_budget.h). It is given a function that says what the port would say to the
  // next client.
  std::function<void(std::function<Status()> check_room)> on_open_for_clients{};
};

class StreamPort {
 public:
  using OnStream = std::function<void(std::unique_ptr<Stream>)>;

  // kIo if the address cannot be bound.
  static Result<std::unique_ptr<StreamPort>> Open(Runtime& runtime,
                                                  const StreamPortOptions& options,
                                                  OnStream on_stream);
  // Closes the port. Streams that were handed over stay.
  virtual ~StreamPort() = default;

  // With the port that was given, if 0 was asked for.
  [[nodiscard]] virtual const Address& address() const = 0;
  [[nodiscard]] virtual std::size_t connections() const = 0;
};

}  // namespace paxos::net
