// [S15] Where nothing goes wrong, a session that its client renews stays safe, whatever its TTL, as
// long as an answer takes a small part of it.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <utility>

#include "sim/locks/spectator.h"
#include "sim/world/quiet_world.h"

namespace paxos::sim {

class SafeSessions final : public LockSpectator {
 public:
  // `answer_time`: about what an answer takes, from a client and back. `is_revoked`: whether
  // the specification has stopped a session's renewals (S19), as it may also for an idle one.
  SafeSessions(Duration answer_time, std::function<bool(SessionId)> is_revoked)
      : ttl_min_(kAnswersPerTtl * answer_time), is_revoked_(std::move(is_revoked)) {}

  // Before the run begins. Must outlive it.
  void Attach(const QuietWorld& world) { world_ = &world; }

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& command,
                 const SessionSpec::Outcome& outcome) override;
  void OnState(ClientId client, const lockservice::StateChange& change) override;

 private:
  // A client asks when a third of the TTL has passed. Simulated answers take ten times as long as
  // usual now and then, and two of them in a row must not matter.
  static constexpr int kAnswersPerTtl = 40;

  Duration ttl_min_;
  std::function<bool(SessionId)> is_revoked_;
  const QuietWorld* world_ = nullptr;
  std::map<SessionId, std::chrono::milliseconds> ttls_;
};

}  // namespace paxos::sim
