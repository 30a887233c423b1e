// `lockd certs`: makes the certificates that a cluster and its users need for TLS.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lockservice/lockd/lockd.h"

namespace lockservice {

struct CertsFlags {
  std::string cluster_file{};
  std::string out{};
  std::vector<std::string> users{};
  std::vector<std::string> joiners{};  // "n4", or "n4=10.0.0.4,n4.example"
  std::vector<std::string> hosts{};    // of every server, beside its own
  std::uint32_t days = 730;            // Apple's systems refuse more than 825
  bool renew = false;
  ContactFlags contact{.patience_ms = 0};  // to ask who the members are
};

ExitCode Certs(const CertsFlags& flags);

}  // namespace lockservice
