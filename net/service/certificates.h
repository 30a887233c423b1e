// Makes the certificates with which the servers and clients of a service know each other. Give the
// folder of each as `tls` in its options.
#pragma once

#include <cstdint>
#include <string>

#include "paxos/result.h"

namespace paxos::service {

// This user may change the members, as servers may. Other users may only ask, and call in sessions
// of their own.
inline constexpr const char* kAdminUser = "admin";

enum class Holder : std::uint8_t {
  kFounder,  // `name` is as in Founding::servers
  kJoiner,   // for one Join, in a new folder; `name` is not read
  kUser,     // a client; `name` has letters, digits and . _ - @
};

struct CertificateRequest {
  // The folder of the cluster's authority, which the first request makes. Keep it off the servers.
  std::string authority{};
  // As in Founding.
  std::string cluster{};
  Holder holder = Holder::kUser;
  std::string name{};
  // Gets ca.crt, tls.crt and tls.key. If it has a joiner's certificate, that is renewed.
  std::string folder{};
};

// A certificate is valid for two years, and the authority for twenty. To renew one, issue it again
// into the same folder.
Status IssueCertificate(const CertificateRequest& request);

}  // namespace paxos::service
