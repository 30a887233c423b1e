// Holds what the doors tell their clients against the specification run over G.
//
// INV-29 (C): a hold lasts for as long as its client was told to trust it, by that client's clock.
// A renewal would hide a time that is too long, so it is held against the lease's deadline too.
// INV-30: a token is that of the client's grant. A take that was denied, or of which nothing was
// done, holds nothing, then or later; a release or a new TTL of which nothing was done ends
// nothing. A lock that was released is not busy. Once a release is answered the hold is over, and
// no hold that goes on is said to be lost.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/clients/client_host.h"
#include "sim/locks/doors/dialect.h"
#include "sim/locks/judge.h"

namespace paxos::sim {

class DoorJudge final : public LockSpectator {
 public:
  DoorJudge(LockJudge& locks, Duration clock_slack) : locks_(locks), clock_slack_(clock_slack) {}

  // `client` believes in the hold of `attempt` until then, and in no time that it was told before.
  void OnBelief(const ClientHost& client, const DoorAttempt& attempt, Instant until);
  void OnToken(const DoorAttempt& attempt);
  // The only take with the attempt's note is answered; it was sent at `sent`.
  void OnBusy(const DoorAttempt& attempt, Time sent);
  void OnNothingDone(const DoorAttempt& attempt);
  void OnLost(const ClientHost& client, const DoorAttempt& attempt);
  // The door says that the hold went on until this release, which was sent at `sent`.
  void OnWasHeld(const DoorAttempt& attempt, Time sent);
  void OnReleased(const DoorAttempt& attempt, Time now);

  [[nodiscard]] std::uint64_t beliefs() const { return told_; }

 private:
  struct Belief {
    const ClientHost* client = nullptr;
    std::uint64_t clock_epoch = 0;
    Instant until{};
  };
  struct Lock {
    std::optional<lockservice::Holder> holder{};
    std::optional<Belief> belief{};  // in that hold
    lockservice::Token last_token{};
    std::optional<Time> released{};  // when a client was told so of the last grant
  };

  // A command was chosen then, with that time in the log.
  struct Stamp {
    Time chosen{};
    LogTime log_time{};
    bool is_of_running_clock = false;
  };

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& command,
                 const SessionSpec::Outcome& outcome) override;
  void CheckDeadlineOf(const std::string& name, const Lock& lock);
  void OnGranted(const std::string& name, const lockservice::Holder& holder) override;
  void OnGrantOver(const std::string& name, const lockservice::Holder& holder) override;

  [[nodiscard]] lockservice::Token TokenOf(const DoorAttempt& attempt) const;
  [[nodiscard]] bool Holds(const DoorAttempt& attempt);
  // For how much longer; never above 0 where clocks keep no bound.
  Duration TimeLeft(const Belief& belief);

  LockJudge& locks_;
  const Duration clock_slack_;
  std::map<std::string, Lock> names_;
  std::map<std::string, lockservice::Token> tokens_;  // of the last grant with a note
  std::map<lockservice::Token, std::string> notes_;
  std::map<lockservice::Token, Time> ends_;
  std::set<std::string> denied_;  // notes
  Stamp last_;
  std::uint64_t told_ = 0;
};

}  // namespace paxos::sim
