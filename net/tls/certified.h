// Whom a certificate names. It was signed by an authority that this process trusts.
#pragma once

#include <cstdint>
#include <string>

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

}  // namespace paxos::net
