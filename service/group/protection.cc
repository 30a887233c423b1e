#include "service/group/protection.h"

#include "net/loop/signals.h"
#include "net/peers/reach.h"
#include "service/client/shared_connections.h"
#include "service/files/authority_folder.h"
#include "service/group/hosted_group.h"

namespace paxos::service {
namespace {

Result<std::shared_ptr<net::Tls>> TlsOfHostFor(const detail::LaunchOptions& options,
                                               const Setup& setup) {
  auto tls = detail::TlsOfClient(detail::OwnClientOptions(options));
  const std::string& host = options.hosted->ports.known_as.name;
  if (!tls || setup.self.name == host) return tls;
  return Status(ErrorCode::kInvalidArgument,
                "the certificate of host " + host + " cannot speak for the member " +
                    setup.self.name + ". Put that member's own certificate into " + options.tls +
                    "/" + options.hosted->name + ", or replace it by Join");
}

}  // namespace

Result<net::Address> detail::ListenAddress(const std::string& given, const std::string& known) {
  return net::ParseAddress(given.empty() ? known : given);
}

Status CheckAddresses(const ServiceOptions& options, const MemberInfo& self) {
  for (const auto& address : {detail::ListenAddress(options.peer_listen, self.peer_address),
                              detail::ListenAddress(options.client_listen, self.client_address)}) {
    if (!address) return address.error().Annotate("where the server is to listen");
    if (IsLoopback(*address) || !options.tls.empty() || options.trusts_network) continue;
    return {ErrorCode::kNotPermitted,
            "whoever reaches " + ShortText(*address) +
                " could read and change everything. Set the option tls, or set "
                "trusts_network if only your own programs reach it"};
  }
  return Status::Ok();
}

void detail::WarnIfOutOfReach(const ServiceOptions& options, const MemberInfo& self) {
  const auto warn = [&](const std::string& known, const std::string& given, const char* option) {
    const net::Address listen = *ListenAddress(given, known);
    const std::string why =
        net::detail::WhyOutOfReach(net::ParseAddress(known).value_or(listen), listen, option);
    if (!why.empty()) options.log(Severity::kWarning, why);
  };
  if (!options.transport) warn(self.peer_address, options.peer_listen, "the option peer_listen");
  warn(self.client_address, options.client_listen, "the option client_listen");
}

Status detail::CheckSignalsAreFree() {
  if (!net::Signals::IsTaken()) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "another service or host of this process has stops_at_signals. Set it for one of them, "
          "and Stop the others when that one ends"};
}

Result<std::shared_ptr<net::Tls>> LoadTlsOf(const detail::LaunchOptions& options,
                                            const Setup& setup) {
  if (options.tls.empty()) return std::shared_ptr<net::Tls>();
  if (options.hosted && options.hosted->is_on_trunks()) return TlsOfHostFor(options, setup);
  auto tls = net::Tls::Load(options.tls);
  if (!tls && options.hosted && !detail::IsThere(options.tls))
    return tls.error().Annotate(
        "HostOptions::tls had no readable certificate of this host (tls.crt) at Host::Open, and "
        "has no folder for this group");
  if (!tls) return tls;
  if (options.hosted) {
    (*tls)->Refuse(options.hosted->ports.retired);
    tls = (*tls)->ForGroup(options.hosted->name, setup.cluster);
  }
  const net::Certified wanted{setup.cluster, net::Certified::Role::kServer, setup.self.node};
  if ((*tls)->identity() == wanted) return tls;
  return Status(ErrorCode::kInvalidArgument,
                options.tls + " does not have the certificate of this server, " + setup.self.name +
                    " (" + ShortText(wanted) +
                    "). Give each server the folder that was made for it");
}

ClientOptions detail::OwnClientOptions(const detail::LaunchOptions& options) {
  if (!options.hosted) return {.tls = options.tls};
  return {
      .tls = options.tls, .cluster = options.hosted->name, .shared = options.hosted->ports.calls};
}

}  // namespace paxos::service
