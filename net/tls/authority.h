// Makes an authority, and certificates that it signs. Keys are ECDSA on the curve P-256, which
// browsers accept. Nothing here touches a file.
//
// Browsers do not accept Ed25519, and signing with RSA would hold up the loop.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "net/tls/certified.h"
#include "quorate/result.h"

namespace paxos::net {

// Both in the PEM format.
struct CertificateAndKey {
  std::string certificate{};
  std::string key{};
};

// Counted from the present time of day.
struct CertificateLife {
  // A day early, so that a machine whose clock is behind accepts it.
  std::chrono::seconds begin = std::chrono::days{-1};
  std::chrono::seconds end = std::chrono::days{730};
};

struct CertificateOrder {
  Certified who{};
  // Names and IP addresses under which other projects' clients reach a server.
  std::vector<std::string> hosts{};
  CertificateLife life{};
};

Result<CertificateAndKey> MakeAuthority(const CertificateLife& life);

// `authority` may hold several certificates: the one whose key it has signs. kInvalidArgument: it
// has none, or the order has a host or a user that no certificate can name.
Result<CertificateAndKey> IssueCertificate(const CertificateAndKey& authority,
                                           const CertificateOrder& order);

// A host as a certificate has it: "::1" for "0::1". kInvalidArgument: it is no name or IP address.
Result<std::string> CertifiableHost(const std::string& host);
// The hosts that the first certificate of a text names. None if the text has no certificate.
std::vector<std::string> HostsInCertificate(const std::string& pem);

namespace detail {
// Whom the first certificate of a text names, also if it has expired.
std::optional<Certified> CertifiedInCertificate(const std::string& pem);
// Whether the first certificate was signed with another key. False if either cannot be read.
bool IsSignedByAnother(const CertificateAndKey& pair);
}  // namespace detail

}  // namespace paxos::net
