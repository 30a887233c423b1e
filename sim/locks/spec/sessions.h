// What sessions mean (rule X1, S01-S03, S07, S08), written a second time: plain searches over a
// map of sessions, around the locks of locks.h. Together they are the one plain specification of
// the lock service: the simulator's judge runs it over G, and
// tests/lockservice/objects/random_log_test over logs that no sensible client would cause.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "paxos/session/command.h"
#include "sim/locks/spec/locks.h"

namespace paxos::sim {

struct SessionLimits {
  ClockDrift drift{};
  std::chrono::milliseconds ttl_min{};
  std::chrono::milliseconds ttl_max{};
  std::size_t sessions_max = 0;
  std::uint64_t calls_per_session_max = 0;
  std::size_t ends_per_tick_max = 0;
  std::size_t weight_per_tick_max = 0;
  std::size_t reply_bytes_per_session_max = 0;
  std::size_t reply_bytes_max = 0;
};

enum class SessionEnd : std::uint8_t { kClosed, kExpired };

class SessionListener : public GrantListener {
 public:
  virtual void OnOpened(SessionId /*session*/, std::chrono::milliseconds /*ttl*/) {}
  // Its TTL begins anew.
  virtual void OnProlonged(SessionId /*session*/) {}
  virtual void OnEnded(SessionId /*session*/, SessionEnd /*how*/) {}
  // The call took effect: executed now, for the first and only time. `what` is its payload, or the
  // target of a cancel in digits.
  virtual void OnExecuted(const LockSpec::Call& /*call*/, std::string_view /*what*/) {}
  // It has its final reply.
  virtual void OnFinal(const LockSpec::Call& /*call*/, const SessionResult& /*reply*/) {}
};

class SessionSpec {
 public:
  SessionSpec(const SessionLimits& sessions, const LockLimits& locks, SessionListener& listener)
      : limits_(sessions), listener_(listener), locks_(locks, listener) {}

  struct Late {
    LockSpec::Call call{};
    SessionResult reply{};
  };
  // What applying a command must give. `late` is in the order in which the calls end.
  struct Outcome {
    std::optional<SessionResult> reply{};
    std::vector<Late> late{};
  };
  Outcome Apply(const ApplyContext& context, std::string_view command);

  struct Session {
    Nonce nonce{};
    std::chrono::milliseconds ttl{};
    LogTime renewed{};
    std::uint64_t answered_below = 1;
    std::size_t reply_bytes = 0;                                    // of `calls`
    std::map<std::uint64_t, std::optional<SessionResult>> calls{};  // none: waits
  };
  [[nodiscard]] const std::map<SessionId, Session>& sessions() const { return sessions_; }
  // The session ends at a Tick behind this time.
  [[nodiscard]] LogTime DeadlineOf(const Session& session) const;

  [[nodiscard]] const LockSpec& locks() const { return locks_; }
  [[nodiscard]] bool IsAlive(SessionId session) const { return sessions_.count(session) != 0; }
  // Otherwise its client is told that it has expired (S19).
  [[nodiscard]] bool MayGoOn(SessionId session) const {
    return IsAlive(session) && !locks_.IsRevoked(session);
  }
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }

 private:
  Outcome On(const OpenSession& open);
  Outcome On(const SessionCall& call);
  Outcome On(const CancelCall& cancel);
  Outcome On(const RenewSessions& renew);
  Outcome On(const CloseSession& close);
  Outcome On(const Tick& tick);

  template <class Command>
  std::optional<Outcome> Known(Session& session, const Command& command, std::uint64_t window);
  void Prolong(SessionId session);
  SessionResult CancelTarget(const CancelCall& cancel, Session& session, Outcome& outcome);
  void DropAnswered(Session& session, std::uint64_t below,
                    const std::vector<std::uint64_t>& unanswered);
  [[nodiscard]] bool HasBytes(const Session& session, std::uint64_t seq) const;
  void Finish(const LockSpec::Call& call, const SessionResult& reply);
  void FinishLate(Outcome& outcome);
  void End(const std::vector<SessionId>& ended, SessionEnd how, Outcome& outcome);

  SessionLimits limits_;
  SessionListener& listener_;
  LockSpec locks_;
  std::map<SessionId, Session> sessions_;
  std::size_t reply_bytes_ = 0;  // of all
  CommandIndex index_{};
  LogTime now_{};
};

// As a state machine says it.
Applied AppliedOf(const SessionSpec::Outcome& outcome);

}  // namespace paxos::sim
