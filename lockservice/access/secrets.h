// Tokens, and the other things that need a digest. Servers keep only the digests of tokens.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lockservice/server/clearance.h"
#include "net/tls/owned_nonce.h"
#include "quorate/result.h"

namespace lockservice {

// "quorate_" and 256 random bits in hexadecimal. kIo: the system gives no random numbers.
paxos::Result<std::string> DrawToken();

// "sha256:" and 64 hexadecimal digits in lower case.
std::string DigestOfToken(std::string_view token);
// As DigestOfToken would write it. None: `text` is no digest.
std::optional<std::string> ParseDigest(std::string_view text);
// The time that it takes does not depend on where they differ.
bool AreEqualDigests(std::string_view a, std::string_view b);

using paxos::net::detail::OwnedNonce;
using paxos::net::detail::OwnerFor;

}  // namespace lockservice
