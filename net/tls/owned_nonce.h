// The digests that mark a session as one user's (paxos/session/owner.h).
#pragma once

#include <string_view>

#include "paxos/session/owner.h"

namespace paxos::net::detail {

paxos::detail::SessionOwner OwnerFor(std::string_view user);
// The nonce that a session of `owner` gets in place of the one that its client drew. A repeated
// Open gets the same one.
Nonce OwnedNonce(paxos::detail::SessionOwner owner, const Nonce& drawn);

}  // namespace paxos::net::detail
