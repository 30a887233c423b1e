// Session ids can be guessed, so a session belongs to the user who opened it. The server that takes
// the Open replaces the client's nonce by one that says who that is (net/tls/owned_nonce.h):
//
//   high:  | 0x5e5510 (24 bits) | digest of the user (40 bits) |
//   low:   | digest of the nonce that the client drew          |
#pragma once

#include <cstdint>
#include <optional>

#include "paxos/session/command.h"

namespace paxos::detail {

// The high word of the nonces of one user's sessions.
using SessionOwner = StrongId<struct SessionOwnerTag>;

inline constexpr std::uint64_t kOwnerMark = 0x5e5510;
inline constexpr int kOwnerDigestBits = 40;

// None: the session was opened at a server that did not tell users apart.
constexpr std::optional<SessionOwner> OwnerIn(const Nonce& nonce) {
  if (nonce.high >> kOwnerDigestBits != kOwnerMark) return std::nullopt;
  return SessionOwner(nonce.high);
}

}  // namespace paxos::detail
