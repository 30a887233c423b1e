// Whom a transport dials and expects, as follows from its node's log and from what it was started
// with [M1].
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "net/loop/address.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos {
class Replica;
}

namespace paxos::net {

struct RosterEntry {
  std::optional<Address> address{};  // none: it has to dial this node
  bool votes = false;                // only voters can find this node foreign
  Status bad_address{};              // why the address that it has as a member is of no use
  std::string name{};                // only the host of this name may speak for it
};

struct Roster {
  std::uint64_t version = 0;  // of the configuration
  std::map<NodeId, RosterEntry> peers{};
  std::set<NodeId> removed{};  // their refusals and versions count for nothing
};

// The other members of replica.KnownMembers(). An address in `given` counts more than theirs,
// unless the member has moved. Nodes that are only in `given` or in ReplicaOptions::known_members
// are listed too, until the log shows them removed: they may be members that it does not show yet.
Roster RosterOf(const Replica& replica, const std::map<NodeId, Address>& given);

}  // namespace paxos::net
