// Follows the files of a server's certificates while it runs, and warns before they expire. Files
// that are wrong leave what was read before in use.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/runtime.h"
#include "net/service/log.h"
#include "net/tls/tls.h"

namespace paxos::service::detail {

class CertificateWatch {
 public:
  using OnReload = std::function<void(const Status& outcome)>;

  // `tls` was loaded from `folder`. `on_reload` may be empty.
  CertificateWatch(net::Runtime& runtime, std::shared_ptr<net::Tls> tls, std::string folder,
                   Log log, OnReload on_reload);

  void Reload();

 private:
  void Look();
  void WarnOfExpiry();

  const std::shared_ptr<net::Tls> tls_;
  const std::string folder_;
  const Log log_;
  const OnReload on_reload_;
  net::Timer look_;
  Instant next_warning_{};
};

}  // namespace paxos::service::detail
