// Whom a certificate names. It was signed by an authority that this process trusts.
//
// It says so in exactly one URI among its subject alternative names, with the ids in decimal:
//   quorate://cluster/7/server/2      node 2 of cluster 7
//   quorate://cluster/7/user/billing  a client of cluster 7
//
// A certificate for many groups has patterns of their names in place of a cluster:
//   quorate://groups/shard-*;meta/host/a        the host a, as a server of these groups
//   quorate://groups/shard-*/user/billing       a client of these groups
// Its cluster is 0, so it counts nowhere until Tls::ForGroup has matched it with a group's name.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/types.h"

namespace paxos::net {

struct Certified {
  enum class Role : std::uint8_t { kServer, kClient };

  ClusterId cluster{};
  Role role = Role::kClient;
  NodeId node{};                      // of a server
  std::string user{};                 // of a client
  std::string host{};                 // of a server for many groups, which has no `node`
  std::vector<std::string> groups{};  // each a name, or the beginning of names and a *
  friend bool operator==(const Certified&, const Certified&) = default;
};

// 1 to 64 letters, digits and the signs . _ - @, of which the first is a letter or a digit.
bool IsCertifiableUser(std::string_view user);

std::string UriOf(const Certified& who);
// None: it is not of the form above.
std::optional<Certified> ParseCertifiedUri(std::string_view uri);

// "node 2 of cluster 7", "user billing of cluster 7"
std::string ShortText(const Certified& who);

namespace detail {
// Whether one of its patterns matches.
bool NamesGroup(const Certified& who, std::string_view group);
// A host may be any node. Whoever knows the members must also compare its name.
bool MayBeServer(const Certified& who, ClusterId cluster, NodeId node);
}  // namespace detail

}  // namespace paxos::net
