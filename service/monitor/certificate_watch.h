// Follows the files of a server's certificates while it runs, and warns before they expire. Files
// that are wrong leave what was read before in use.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/runtime.h"
#include "net/service/log.h"
#include "net/tls/tls.h"
#include "paxos/node_status.h"

namespace paxos::service::detail {

// A server whose certificate lets nobody in is not ready. One that will soon be so warns.
void AddCertificate(NodeStatus& status, const net::Tls& tls);

class CertificateWatch {
 public:
  using OnReload = std::function<void(const Status& outcome)>;

  using ListGroups = std::function<std::vector<std::string>()>;

  // `tls` was loaded from `folder`. `on_reload` may be empty. `groups` is for a host, and lists
  // those that rely on this certificate.
  CertificateWatch(net::Runtime& runtime, std::shared_ptr<net::Tls> tls, std::string folder,
                   Log log, OnReload on_reload, ListGroups groups = {});

  void Reload();

 private:
  void Look();
  void WarnOfExpiry();

  const std::shared_ptr<net::Tls> tls_;
  const std::string folder_;
  const Log log_;
  const OnReload on_reload_;
  const ListGroups groups_;
  std::optional<std::vector<std::string>> refused_for_;  // the groups at a reload that has failed
  net::Timer look_;
  Instant next_warning_{};
};

}  // namespace paxos::service::detail
