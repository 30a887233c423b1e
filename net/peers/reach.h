// Whether other machines can reach a member at the addresses that it has.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/loop/address.h"
#include "paxos/members/change.h"

namespace paxos::net::detail {

// A warning for a server that the members know at one address, and that listens at another, which
// `option` sets. Empty: all is well. It may look a name up, and so blocks. This is no trouble for a
// verdict, since a cluster on one machine is right as it is.
std::string WhyOutOfReach(const Address& known, const Address& listen, std::string_view option);

// kInvalidArgument if some founders are on loopback or a wildcard, and others are not. Addresses
// for peers and for clients are judged apart: a cluster on one machine may serve others.
Status CheckFoundersReach(const std::vector<MemberInfo>& founders);

// These refuse such an address only if all other members are on a network, so that a cluster can
// move there one by one, and back.
Status CheckOthersReach(const MemberInfo& member, const std::vector<MemberInfo>& members);
Status CheckChangeReaches(const MemberChange& change, const std::vector<MemberInfo>& members);

}  // namespace paxos::net::detail
