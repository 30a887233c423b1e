// How a Host is reached, and reaches others: its two ports, their trunks, its certificate, and the
// file descriptors that connections may take from the groups.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "net/streams/client_budget.h"
#include "net/wire/shared_port.h"
#include "service/client/shared_connections.h"
#include "service/group/hosted_group.h"
#include "service/monitor/certificate_watch.h"

namespace paxos::service::detail {

// For the tables of all groups' logs.
inline constexpr std::size_t kTableDescriptors = 64;

// As far as a host with `groups` plans for, and the hard limit allows.
void RaiseDescriptorLimit(const HostOptions& options, std::size_t groups);

class HostNetwork {
 public:
  // The first two must outlive it. It is opened and destroyed on that loop, or while that does not
  // run.
  HostNetwork(net::Runtime& runtime, const HostOptions& options, MemberInfo self,
              std::shared_ptr<const net::detail::RetiredNames> retired);
  ~HostNetwork();
  HostNetwork(const HostNetwork&) = delete;
  HostNetwork& operator=(const HostNetwork&) = delete;
  // [N2] It comes first, so that peers see the host starting (net/streams/starting.h).
  Status ListenForPeers();
  // `groups` lists those that the host has.
  Status Open(CertificateWatch::ListGroups groups);
  [[nodiscard]] net::detail::SharedPort& peer_port() { return *peers_; }

  // ---- from any thread, after Open
  // The group's own folder, or the host's. Empty without TLS.
  [[nodiscard]] std::string TlsFolderOf(const std::string& group) const;
  // For a group with that folder.
  [[nodiscard]] HostedGroup::Ports PortsFor(const std::string& tls_folder);
  // For the host's own listener at the port for clients. None: only its groups have certificates.
  [[nodiscard]] std::optional<net::ListenerOptions> OwnListenerOptions();
  [[nodiscard]] net::detail::SharedPort& client_port() { return *clients_; }
  // Says why no administrator can reach the host, or nothing. It may outlive this object.
  [[nodiscard]] std::function<std::string()> ObstacleOfHost() const;
  [[nodiscard]] const net::detail::RetiredNames& names() const { return *retired_; }
  // For how many groups on trunks MakeRoomFor would say ok.
  [[nodiscard]] std::size_t GroupsMax() const;
  // Sets the descriptors of so many groups aside, or says kOverloaded.
  Status MakeRoomFor(std::size_t groups, std::size_t on_trunks);

 private:
  Status LoadCertificate(CertificateWatch::ListGroups groups);
  [[nodiscard]] net::detail::SharedPort::Options PortAt(const std::string& address,
                                                        std::size_t connections_max) const;

  net::Runtime& runtime_;
  const HostOptions& options_;
  const MemberInfo self_;
  const Log log_ = WithoutExceptions(options_.log);
  const net::detail::ServersShare share_;
  const std::shared_ptr<const net::detail::RetiredNames> retired_;
  std::shared_ptr<net::Tls> tls_;
  std::optional<CertificateWatch> certificate_watch_;
  std::optional<net::detail::SharedPort> peers_;
  std::optional<net::detail::SharedPort> clients_;
  // Null if each group has its own certificate.
  std::shared_ptr<net::detail::Trunks> trunks_;
  std::shared_ptr<SharedConnections> calls_;
};

}  // namespace paxos::service::detail
