// A call of a client, from when it is made until it has ended.
//
//   held -> ready -> sent -> (waiting for another command) -> answered
//             ^       |            |
//             '-------'------------'   the connection was lost, or the server said "later"
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "paxos/session/client_link.h"
#include "paxos/session/protocol.h"
#include "paxos/time.h"

namespace paxos {

// Names a call of one client, and its request on every connection. Never reused.
using CallId = StrongId<struct CallTag>;

// What becomes of a call whose caller has waited long enough.
enum class WhenLate : std::uint8_t {
  kGoOn,      // its caller hears that the outcome is unknown; it is tried on, for its effect
  kWithdraw,  // a cancel follows it, and the log decides which of the two was first (S14)
};

enum class CallStage : std::uint8_t {
  kHeld,     // not sent yet: no session, or no room in the window
  kReady,    // to be sent as soon as a server is connected
  kSent,     // no answer yet
  kWaiting,  // applied, without its final answer
  kResting,  // to be sent again after a while
};

// Why a call is being withdrawn.
enum class Withdrawal : std::uint8_t { kNone, kTimedOut, kCancelled };

// Who is told when the call completes.
enum class Audience : std::uint8_t { kUser, kNobody };

struct ClientCall {
  SessionRequestBody body{};
  WhenLate when_late = WhenLate::kGoOn;
  CallStage stage = CallStage::kHeld;
  std::optional<Instant> first_sent{};
  Instant act_at = kNever;    // sent: give the server up; waiting or resting: send again
  Instant deadline = kNever;  // the user's
  Withdrawal withdrawal = Withdrawal::kNone;
  Audience audience = Audience::kUser;
  std::uint32_t rests = 0;    // in a row, for one reason
  bool is_unwatched = false;  // the reason: it waits, and the server has no room to watch it
  std::uint32_t sendings = 0;
  std::uint32_t timeouts = 0;  // how often it was sent to a server that was then left in vain
  std::optional<Instant> tried_since{};  // its first sending since a server last said that it waits
  LinkId refused_on{};                   // by a server that had no room for it
  // What a server has said, while a cancel makes sure that no other sending takes effect.
  std::optional<std::string> refusal{};
  ErrorReason refusal_reason{};

  // For another command, which answers it.
  [[nodiscard]] bool MayWait() const { return std::holds_alternative<SessionCall>(body); }
  [[nodiscard]] bool MayBeWithdrawn() const { return when_late == WhenLate::kWithdraw; }
  [[nodiscard]] std::uint64_t seq() const;  // 0: none (yet)
  // How costly it is to send again: 1 for each 16 KiB of a command's payload, and at most 4.
  [[nodiscard]] int length() const;
};

// Waits for validity, not for a server.
struct EnsureCall {
  Duration min_remaining{};
  Instant deadline = kNever;
  std::uint32_t renewals = 0;  // that it took so far, one after the other
  Instant renewal_began = Instant::min();
};

}  // namespace paxos
