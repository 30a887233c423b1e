// Makes the certificates with which the servers and clients of a service know each other. Give the
// folder of each as `tls` in its options.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "quorate/result.h"

namespace paxos::service {

// This user may change the members, as servers may. Other users may only ask, and call in sessions
// of their own.
inline constexpr const char* kAdminUser = "admin";

enum class Holder : std::uint8_t {
  kFounder,  // `name` is as in Founding::servers
  kJoiner,   // for one Join, in a new folder; `name` is not read
  kUser,     // a client; `name` has letters, digits and . _ - @
  kHost,     // a Host, in all its `groups`; `name` is what precedes the = in HostOptions::self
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
  // For a host or a user, in place of `cluster`: the groups that it may use. Each is a name, or the
  // beginning of names and a star, as "shard-*". A renewal may change them.
  std::vector<std::string> groups{};
};

// A certificate is valid for two years, and the authority for twenty. To renew one, issue it again
// into the same folder. An old one works until its name is retired (AdminClient), so the authority
// gives a host's name out only once: a machine that replaces a host gets a new name, or that host's
// folder. The authority records these names in its folder issued-hosts/.
//
// A server also refuses the users that the file retired-users in its folder lists. The authority
// passes its own file of that name on to each server's folder, and issues nothing for those users.
Status IssueCertificate(const CertificateRequest& request);

}  // namespace paxos::service
