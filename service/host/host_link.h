// A connection to one host itself (host/host_protocol.h). It waits on the calling thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/clients/server_connection.h"
#include "net/runtime.h"
#include "service/host/host_protocol.h"

namespace paxos::service::detail {

class HostLink final : private net::detail::ServerConnectionEvents {
 public:
  // `tls` is null, or is for kHostCluster. An address may pass to another machine at any time, so
  // each new connection must first show that it has reached `expected`, if that is given.
  HostLink(std::string address, std::shared_ptr<const net::Tls> tls, Duration patience,
           std::optional<MemberInfo> expected = std::nullopt);

  // Connects if need be. kUnavailable: no answer came, or another host is at the address.
  Result<HostInfo> Ask(const HostRequest& request);
  // Ask, for a request that gets bytes.
  Result<std::string> Fetch(const HostRequest& request);
  // All pages. kForeign: the server there is no host, or with kOldServers one older than 0.6.
  Result<HostInfo> Describe();
  // Sends the part of `news` that the host's certificate names, and returns the host's register if
  // `request` wants it.
  Result<Register> Exchange(const Register& news, ExchangeRegisters request);
  // What the host's certificate says, once it has answered. Without TLS, it names all groups.
  [[nodiscard]] const net::Certified& holder() const { return holder_; }
  // Waits then also end soon after `is_over` says so.
  void GiveUpIf(std::function<bool()> is_over) { is_over_ = std::move(is_over); }

 private:
  Status Connect(const std::string& group);
  Result<HostInfo> Send(const HostRequest& request);
  void Await(const std::function<bool()>& is_done);

  Status OnConnected(net::Connection& connection, const net::Hello& theirs) override;
  void OnNotConnected(const Status& why) override;
  Status OnFrame(const Frame& frame) override;
  void OnClosed(const Status& why) override { OnNotConnected(why); }

  const std::string address_;
  const std::shared_ptr<const net::Tls> tls_;
  const Duration patience_;
  const std::optional<MemberInfo> expected_;
  std::optional<net::Runtime> runtime_;  // from the first request on, like the next
  std::optional<net::detail::ServerConnection> connection_;
  std::function<bool()> is_over_;
  net::Certified holder_;
  std::optional<Result<HostInfo>> answer_;
  std::string known_;  // of the last answer
};

}  // namespace paxos::service::detail
