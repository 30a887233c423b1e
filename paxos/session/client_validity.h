// Computes how long a client may believe that its session is alive (S01, S15).
//
//   valid_until = max over proofs of life of (first sending + TTL (1 - rho) - epsilon)
//
// The servers end a session no earlier than TTL (1 + rho) of log time after they received what
// proves it alive. So no client believes in a session that has ended, as long as no clock is wrong
// by more than rho (S02).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "paxos/base/session_id.h"
#include "paxos/codec/archive.h"
#include "paxos/time.h"

namespace paxos {

enum class SessionState : std::uint8_t {
  kNone = 0,      // never opened
  kSafe = 1,      // surely alive, and so is all that it holds
  kJeopardy = 2,  // no server confirmed it in time: it may have ended
  kLost = 3,      // a server said that it has ended; for ever
  kClosed = 4,    // by the client itself; for ever
};
constexpr bool IsKnown(SessionState state) { return state <= SessionState::kClosed; }
const char* Name(SessionState state);
inline std::string ShortText(SessionState state) { return Name(state); }

struct StateChange {
  static constexpr const char* kName = "StateChange";
  SessionId session{};
  SessionState from = SessionState::kNone;
  SessionState to = SessionState::kNone;
  friend bool operator==(const StateChange&, const StateChange&) = default;
};

PAXOS_SERIALIZE(StateChange, session, from, to);

class ClientValidity {
 public:
  ClientValidity(ClockDrift drift, Duration epsilon) : drift_(drift), epsilon_(epsilon) {}

  // Nothing is known of its validity before the first Acknowledge.
  void Begin(SessionId id, std::chrono::milliseconds ttl);
  // A server proved the session alive in answer to what was first sent then (S01).
  void Acknowledge(Instant first_sent);
  // The machine was suspended, and its clock may have missed up to kResumeErrorMax of that:
  // validity ends so much sooner, and only what is asked from now on prolongs it.
  void OnResume(Instant now);
  void Lose() { end_ = SessionState::kLost; }
  void Close() { end_ = SessionState::kClosed; }

  [[nodiscard]] bool IsOpen() const { return end_ == SessionState::kNone && id_.has_value(); }
  [[nodiscard]] SessionState state(Instant now) const;
  // The change since the last call, if any.
  std::optional<StateChange> TakeChange(Instant now);

  [[nodiscard]] std::optional<SessionId> id() const { return id_; }
  [[nodiscard]] std::chrono::milliseconds ttl() const { return ttl_; }
  [[nodiscard]] Instant valid_until() const { return valid_until_; }
  // The validity that a proof of life first sent at `sent` gives.
  [[nodiscard]] Duration Span() const { return drift_.Shorten(ttl_) - epsilon_; }
  // The newest sending that was acknowledged.
  [[nodiscard]] Instant acknowledged() const { return acknowledged_; }
  // When the state changes if nothing happens until then.
  [[nodiscard]] Instant next_change() const;

 private:
  ClockDrift drift_;
  Duration epsilon_;
  std::optional<SessionId> id_;
  std::chrono::milliseconds ttl_{};
  SessionState end_ = SessionState::kNone;       // kLost or kClosed once it is over
  SessionState reported_ = SessionState::kNone;  // by TakeChange
  Instant acknowledged_ = Instant::min();
  Instant valid_until_ = Instant::min();
  Instant resumed_at_ = Instant::min();
};

}  // namespace paxos
