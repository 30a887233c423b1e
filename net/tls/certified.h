// Whom a certificate names. It was signed by an authority that this process trusts.
//
// It says so in exactly one URI among its subject alternative names, with the ids in decimal:
//   quorate://cluster/7/server/2      node 2 of cluster 7
//   quorate://cluster/7/user/billing  a client of cluster 7
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "paxos/types.h"

namespace paxos::net {

struct Certified {
  enum class Role : std::uint8_t { kServer, kClient };

  ClusterId cluster{};
  Role role = Role::kClient;
  NodeId node{};       // of a server
  std::string user{};  // of a client
  friend bool operator==(const Certified&, const Certified&) = default;
};

// 1 to 64 letters, digits and the signs . _ - @, of which the first is a letter or a digit.
bool IsCertifiableUser(std::string_view user);

std::string UriOf(const Certified& who);
// None: it is not of the form above.
std::optional<Certified> ParseCertifiedUri(std::string_view uri);

// "node 2 of cluster 7", "user billing of cluster 7"
std::string ShortText(const Certified& who);

}  // namespace paxos::net
