// Which numbers can be fencing tokens. Whatever takes one from a person, a script or a file asks
// here, so that all refuse the same.
#pragma once

#include <cstdint>
#include <limits>

#include "lockservice/objects/operation.h"
#include "quorate/result.h"

namespace lockservice {

// Tokens are counted up from 1 (S04), and this one is never reached. Released versions took numbers
// beyond 64 bits for it, and let it into guards.
inline constexpr Token kBeyondAllTokens{std::numeric_limits<std::uint64_t>::max()};

// kInvalidArgument: no lock can have had it.
inline paxos::Status ValidateToken(Token token) {
  if (token != Token{} && token != kBeyondAllTokens) return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument, ShortText(token) + " is no token"};
}

}  // namespace lockservice
