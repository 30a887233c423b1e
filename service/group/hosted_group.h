// What a Host lends to one of its groups. The group's Service owns it, so the threads last for as
// long as the host or the service needs them.
#pragma once

#include <memory>
#include <string>

#include "net/tls/retired.h"
#include "service/group/environment.h"
#include "service/group/group_handle.h"

namespace paxos::service::detail {

struct HostedGroup {
  struct Ports {
    net::detail::SharedPort* peers = nullptr;
    net::detail::SharedPort* clients = nullptr;
    MemberInfo known_as{};  // HostOptions::self
    std::shared_ptr<const net::detail::RetiredNames> retired{};
    // Both null: the group has a certificate of its own, and direct links.
    std::shared_ptr<net::detail::Trunks> trunks{};
    std::shared_ptr<SharedConnections> calls{};
  };

  [[nodiscard]] bool is_on_trunks() const { return ports.trunks != nullptr; }

  const std::string name;
  const std::shared_ptr<Environment> environment;
  // These three are there until the group has ended. `journal` may be null.
  const Ports ports;
  storage::detail::Journal* const journal;
  storage::detail::TableFiles* const tables;
  const Environment::Place place = environment->TakePlace();
  GroupHandle handle{};
};

}  // namespace paxos::service::detail
