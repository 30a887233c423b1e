// What the clients of many groups share: the trunks, the certificate, and the addresses of all
// hosts that any of them has heard of. Any thread may call it.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/trunks.h"
#include "net/tls/tls.h"
#include "quorate/options.h"

namespace paxos::service::detail {

class SharedConnections {
 public:
  SharedConnections(std::shared_ptr<net::detail::Trunks> trunks, std::shared_ptr<net::Tls> tls)
      : trunks_(std::move(trunks)), tls_(std::move(tls)) {}

  [[nodiscard]] const std::shared_ptr<net::detail::Trunks>& trunks() const { return trunks_; }
  // Null without TLS.
  [[nodiscard]] const std::shared_ptr<net::Tls>& tls() const { return tls_; }

  // A Host reloads the certificate itself, and logs the outcome. Before this is shared.
  void LeaveReloadsToOwner() { is_watched_ = true; }
  [[nodiscard]] bool is_watched() const { return is_watched_; }

  void NoteHosts(const std::vector<std::string>& addresses);
  // Beginning with a random one.
  [[nodiscard]] std::vector<std::string> Hosts() const;
  // Where to look for a group that was last seen at `addresses`.
  [[nodiscard]] std::vector<std::string> WithSomeHosts(std::vector<std::string> addresses) const;

 private:
  const std::shared_ptr<net::detail::Trunks> trunks_;
  const std::shared_ptr<net::Tls> tls_;
  bool is_watched_ = false;
  mutable paxos::detail::Mutex mutex_;
  std::set<std::string> hosts_ PAXOS_GUARDED_BY(mutex_);
};

// The certificates of a client, for its cluster. Null without TLS.
Result<std::shared_ptr<net::Tls>> TlsOfClient(const ClientOptions& options);

}  // namespace paxos::service::detail
