// A Host's end of host_protocol.h. With TLS it serves only the user admin, and only for the groups
// that the certificate names. Another host may only exchange registers.
#pragma once

#include <atomic>
#include <optional>

#include "net/clients/client_listener.h"
#include "net/loop/loop.h"
#include "service/host/host_claims.h"
#include "service/host/supervisor.h"

namespace paxos::service::detail {

class HostPort {
 public:
  // `supervisor` is null without a factory, and is closed before the loop ends. It is opened and
  // destroyed on `loop`, or while that does not run.
  HostPort(net::detail::Loop& loop, const Launcher::Parts& host, Supervisor* supervisor,
           const std::atomic<bool>& has_listened);
  Status Open();

 private:
  class Visitor;

  [[nodiscard]] HostInfo Describe(const net::Certified& who, const std::string& group,
                                  const DescribeHost& page) const;
  void Exchange(Visitor& visitor, const ExchangeRegisters& request);
  void Claim(Visitor& visitor, const ClaimHost& claim);
  template <class Body>
  void Order(Visitor& visitor, const std::string& group, const Body& body);
  // For another thread, which may fill `known` until it calls the result.
  std::function<void(const Status&)> AnswerLater(const Visitor& visitor,
                                                 std::shared_ptr<const std::string> known);

  net::detail::Loop& loop_;
  const Launcher::Parts& host_;
  Supervisor* const supervisor_;
  const std::atomic<bool>& has_listened_;  // Gossip::Start is over
  HostClaims claims_;
  net::detail::ClientListener listener_;
};

}  // namespace paxos::service::detail
