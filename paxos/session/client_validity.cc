#include "paxos/session/client_validity.h"

#include <algorithm>

#include "paxos/base/kernel_clocks.h"

namespace paxos {

const char* Name(SessionState state) {
  switch (state) {
    case SessionState::kNone:
      return "none";
    case SessionState::kSafe:
      return "safe";
    case SessionState::kJeopardy:
      return "jeopardy";
    case SessionState::kLost:
      return "lost";
    case SessionState::kClosed:
      return "closed";
  }
  return "?";
}

void ClientValidity::Begin(SessionId id, std::chrono::milliseconds ttl) {
  id_ = id;
  ttl_ = ttl;
  end_ = SessionState::kNone;
  acknowledged_ = Instant::min();
  valid_until_ = Instant::min();
}

void ClientValidity::Acknowledge(Instant first_sent) {
  if (first_sent < resumed_at_ || first_sent <= acknowledged_) return;
  acknowledged_ = first_sent;
  valid_until_ = std::max(valid_until_, first_sent + Span());
}

void ClientValidity::OnResume(Instant now) {
  resumed_at_ = now;
  acknowledged_ = Instant::min();
  if (valid_until_ != Instant::min()) valid_until_ -= kResumeErrorMax;
}

SessionState ClientValidity::state(Instant now) const {
  if (end_ != SessionState::kNone) return end_;
  if (!id_) return SessionState::kNone;
  return now < valid_until_ ? SessionState::kSafe : SessionState::kJeopardy;
}

std::optional<StateChange> ClientValidity::TakeChange(Instant now) {
  const SessionState to = state(now);
  if (to == reported_ || !id_) return std::nullopt;
  const StateChange change{*id_, reported_, to};
  reported_ = to;
  return change;
}

Instant ClientValidity::next_change() const {
  return IsOpen() && reported_ == SessionState::kSafe ? valid_until_ : kNever;
}

}  // namespace paxos
