// A Host's end of host_protocol.h. With TLS it serves only the user admin, and only for the groups
// that the certificate names. Another host's certificate has no rights here.
#pragma once

#include <optional>

#include "net/client_listener.h"
#include "net/loop.h"
#include "net/service/host/supervisor.h"

namespace paxos::service::detail {

class HostPort {
 public:
  // `supervisor` is null without a factory, and is closed before the loop ends. It is opened and
  // destroyed on `loop`, or while that does not run.
  HostPort(net::detail::Loop& loop, const Launcher::Parts& host, Supervisor* supervisor);
  Status Open();

 private:
  class Visitor;

  [[nodiscard]] HostInfo Describe(const net::Certified& who, const std::string& group,
                                  const DescribeHost& page) const;
  void Order(ConnectionId from, const HostRequest& request);

  net::detail::Loop& loop_;
  const Launcher::Parts& host_;
  Supervisor* const supervisor_;
  net::detail::ClientListener listener_;
};

}  // namespace paxos::service::detail
