// What the owner of a Server has found out about the sender of a request. The Server knows no users
// and no rules. It only adds what needs its state: whose the session is, and whether an earlier
// sending of a call was let in.
//
// Session ids can be guessed, so a session belongs to the user who opened it. Its nonce says who:
//
//   high:  | 0x5e5510 (24 bits) | digest of the user (40 bits) |      low: digest of the client's
//   nonce
//
// A nonce never changes and an id is never used again. So to check the owner before a command is
// proposed is the same as to check it when the command is applied.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "lockservice/protocol.h"

namespace lockservice {

// The high word of the nonces of one user's sessions.
using SessionOwner = paxos::StrongId<struct SessionOwnerTag>;

inline constexpr std::uint64_t kOwnerMark = 0x5e5510;
inline constexpr int kOwnerDigestBits = 40;

// None: it was opened while there were no rules.
constexpr std::optional<SessionOwner> OwnerIn(const paxos::Nonce& nonce) {
  if (nonce.high >> kOwnerDigestBits != kOwnerMark) return std::nullopt;
  return SessionOwner(nonce.high);
}

inline constexpr std::string_view kOfAnotherUser = "it belongs to another user";

// The default permits everything.
struct Clearance {
  std::optional<Refused> refusal{};       // the sender may not ask this at all
  std::optional<SessionOwner> owner{};    // it may not use the sessions of other owners
  std::optional<Refused> call_refusal{};  // it may make calls, but not this one
  // Told within Server::OnRequest what a change of members is answered. So the audit log gets its
  // line also if the sender leaves before the answer is sent.
  std::function<void(const ChangeResult&)> on_change{};
};

}  // namespace lockservice
