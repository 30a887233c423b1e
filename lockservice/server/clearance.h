// What the owner of a Server has found out about the sender of a request. The Server knows no users
// and no rules. It only adds what needs its state: whose the session is, and whether an earlier
// sending of a call was let in.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "lockservice/protocol.h"
#include "paxos/session/owner.h"

namespace lockservice {

using paxos::detail::kOwnerDigestBits;
using paxos::detail::kOwnerMark;
using paxos::detail::OwnerIn;
using paxos::detail::SessionOwner;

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
