// An administrator's connection to one host (host/host_protocol.h). It waits on the calling thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "net/runtime.h"
#include "net/server_connection.h"
#include "net/service/host/host_protocol.h"

namespace paxos::service::detail {

class HostLink final : private net::detail::ServerConnectionEvents {
 public:
  // `tls` is null, or is for kHostCluster.
  HostLink(std::string address, std::shared_ptr<const net::Tls> tls, Duration patience);

  // Connects if need be. kUnavailable: no answer came.
  Result<HostInfo> Ask(const HostRequest& request);
  // All pages. kForeign: the server there is no host, or one that does not know the protocol.
  Result<HostInfo> Describe();

 private:
  Status OnConnected(net::Connection& connection, const net::Hello& theirs) override;
  void OnNotConnected(const Status& why) override;
  Status OnFrame(const Frame& frame) override;
  void OnClosed(const Status& why) override { OnNotConnected(why); }

  const std::string address_;
  const std::shared_ptr<const net::Tls> tls_;
  const Duration patience_;
  net::Runtime runtime_;
  net::detail::ServerConnection connection_{runtime_, *this};
  std::optional<Result<HostInfo>> answer_;
};

}  // namespace paxos::service::detail
