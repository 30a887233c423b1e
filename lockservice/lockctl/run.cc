// run: a command under a lock. It is ended before the lock can be granted to somebody else.
//
//   open, acquire --granted--> start CMD --all of it ends--> release, CMD's exit status
//        |                        |
//        | signal: leave the      | a break, its max-hold, or no server confirmed the session:
//        v queue, 128 + signal    v TERM, then KILL before valid_until; 75
//
// If this process is stopped or hangs, the keeper sends TERM and KILL in its place.
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <optional>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/ending.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/keeper/child.h"
#include "lockservice/lockctl/signals.h"
#include "lockservice/lockctl/taking/break_watch.h"
#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/loss.h"
#include "lockservice/lockctl/taking/nesting.h"
#include "lockservice/lockctl/taking/take_lock.h"

namespace lockservice {

using paxos::Instant;
using paxos::Status;
using paxos::net::Now;

namespace {

// While it is looked for, a process may have made another. One that may not be killed is tried ever
// more seldom.
constexpr paxos::Duration kKillAgainFirst = std::chrono::milliseconds{10};
constexpr paxos::Duration kKillAgainLast = std::chrono::seconds{1};
// At the end nobody waits long for servers that do not answer; the lock ends with its TTL.
constexpr paxos::Duration kReleasePatience = std::chrono::seconds{3};

constexpr const char* kMaxHoldReason = "max-hold";
// At the max-hold, the servers have so long to say whether CMD still holds the lock.
constexpr paxos::Duration kOverduePatience = std::chrono::seconds{1};

// Of an answer to GetSession. CMD may have given the lock back with `lockctl release`.
bool HoldsNothing(const std::optional<CallResult>& result) {
  const auto* read = result ? std::get_if<ReadResult>(&*result) : nullptr;
  const auto* session = read == nullptr ? nullptr : std::get_if<SessionView>(&read->reply);
  return session != nullptr && session->alive && session->holds.empty();
}

// While the lock is valid until `valid_until`. The keeper's TERM is a little late, so that it is
// lockctl that decides whenever it runs: an answer that it has not read yet may save CMD.
EndTimes::Times KeeperTimes(paxos::Duration grace, Instant valid_until) {
  return {.term_at = Ending(grace).TermAt(valid_until) + std::min(kKillMargin, grace / 2),
          .kill_at = valid_until - kKillMargin};
}

// Ends CMD in time when the session is not confirmed or has ended, when the lock is broken, and at
// its max-hold. Validity only grows, so it looks at the end of each turn whether the time to begin
// has come.
class Watchdog final : public paxos::net::TurnHandler {
 public:
  Watchdog(Cluster& cluster, Child& child, const RunFlags& flags, Instant granted_at)
      : cluster_(cluster),
        child_(child),
        session_(*cluster.client().session()),
        breaks_(cluster, NamesOf(flags.acquire)),
        grace_(*flags.kill_grace),
        ending_(grace_) {
    const auto max_hold = flags.acquire.terms.max_hold;
    if (max_hold.count() > 0) overdue_at_ = granted_at + max_hold;
    cluster_.runtime().AddTurnHandler(*this);
  }
  ~Watchdog() override { cluster_.runtime().RemoveTurnHandler(*this); }

  // Once CMD has ended, which the keeper may have seen to since the last turn.
  Supervised Finish() {
    const Instant now = Now();
    if (!ending_.HasBegun() && child_.end_times().HasEndingBegun()) Terminate(now);
    return {.ending = ending_,
            .breakage = breaks_.found(),
            .is_overdue = is_overdue_,
            .has_stalled = has_stalled_,
            .ended_at = child_.end_times().ended_at().value_or(now)};
  }

  void OnResume(Instant /*now*/) override { ending_.OnResume(); }

  Instant OnTurn(Instant now) override {
    if (!ending_.HasBegun()) {
      // CMD may have ended in time while this process was stopped.
      const std::optional<Instant> ended_at = child_.end_times().ended_at();
      if (ended_at && *ended_at < cluster_.client().valid_until()) return paxos::kNever;
      const Instant look_at = FollowMaxHold(now);
      const Instant begin = BeginAt();
      if (now < begin) {
        child_.end_times().Set(KeeperTimes(grace_, cluster_.client().valid_until()));
        return std::min(begin, look_at);
      }
      Terminate(now);
    }
    const Instant kill_at = std::max(ending_.kill_at(), kill_again_at_);
    if (now < kill_at) return kill_at;
    child_.Signal(SIGKILL);
    kill_again_at_ = now + kill_again_after_;
    kill_again_after_ = std::min(2 * kill_again_after_, kKillAgainLast);
    return kill_again_at_;
  }

 private:
  // A lock that CMD has released has no max-hold, so it asks first. Returns when to look again.
  Instant FollowMaxHold(Instant now) {
    if (now < overdue_at_) return overdue_at_;
    if (!overdue_call_) {
      Client& client = cluster_.client();
      overdue_call_ = client.Read(now, GetSession{session_}, kOverduePatience);
      return now;  // the question needs another turn to leave
    }
    if (const auto result = cluster_.TakeResult(*overdue_call_)) {
      is_overdue_ = !HoldsNothing(result);
      overdue_at_ = paxos::kNever;
    }
    return paxos::kNever;
  }

  [[nodiscard]] Instant BeginAt() {
    const Client& client = cluster_.client();
    const bool is_lost = client.state(Now()) == SessionState::kLost;
    if (is_lost || is_overdue_ || breaks_.found() || child_.end_times().HasEndingBegun())
      return Instant::min();
    return ending_.TermAt(client.valid_until());
  }

  void Terminate(Instant now) {
    ending_.Begin(now, cluster_.client().valid_until());
    EndTimes& times = child_.end_times();
    if (times.BeginEnding()) {
      times.Set({.term_at = now, .kill_at = ending_.kill_at()});
      child_.Signal(SIGTERM,
                    "the lock is being lost, and CMD runs as another user: lockctl may not end it");
    } else {
      has_stalled_ = now >= times.Get().term_at + kKillMargin;
    }
    child_.Signal(SIGCONT);
  }

  Cluster& cluster_;
  Child& child_;
  paxos::SessionId session_;
  BreakWatch breaks_;  // it has its part of each turn before this
  paxos::Duration grace_;
  Ending ending_;
  Instant overdue_at_ = paxos::kNever;
  std::optional<CallId> overdue_call_;
  bool is_overdue_ = false;  // it has ended CMD because of the max-hold
  bool has_stalled_ = false;
  Instant kill_again_at_ = Instant::min();
  paxos::Duration kill_again_after_ = kKillAgainFirst;
};

Environment ChildEnvironment(Cluster& cluster, const AcquireFlags& flags, const Taken& taken) {
  const auto valid_until = std::chrono::duration_cast<std::chrono::milliseconds>(
      OnBootTime(paxos::net::ReadKernelClocks(), cluster.client().valid_until()));
  Environment environment{
      {"LOCK_NAME", flags.name},
      {"LOCK_TOKEN", ShortText(taken.token)},
      {"LOCK_SESSION", ShortText(*cluster.client().session())},
      {"LOCK_MODE", ModeWord(flags.kind.mode)},
      {"LOCK_MODE_TOKEN", ShortText(taken.token)},
      {"LOCK_PLACES", PlacesText(PlacesOf(taken))},
      {"LOCK_ALSO", flags.also.empty() ? "" : std::to_string(flags.also.size())},
      {"LOCK_TAKEN_OVER", taken.taken_over ? "1" : ""},
      {"LOCK_RUNS", RunsWith(*cluster.client().session())},
      {"LOCK_VALID_UNTIL_MS", std::to_string(valid_until.count())},
      {"LOCK_ENDPOINTS", Joined(cluster.settings().endpoints, ",")}};
  const IdentityFiles& files = cluster.settings().identity_files;
  for (const auto& [name, path] :
       Environment{{"LOCK_TLS", files.tls_directory}, {"LOCK_AUTH_FILE", files.token_file}}) {
    std::error_code ignored;
    if (!path.empty()) environment.emplace_back(name, std::filesystem::absolute(path, ignored));
  }
  return environment;
}

bool HasReleased(Cluster& cluster, paxos::SessionId session) {
  return cluster.is_connected() &&
         HoldsNothing(cluster.Peek(GetSession{session}, kReleasePatience));
}

std::string DurableRelease(const AcquireFlags& flags) {
  return "lockctl release --durable --owner " + ShellQuoted(flags.terms.durable_owner) + " -- " +
         ShellQuoted(flags.name);
}

void SayStaysHeld(const AcquireFlags& flags, Instant granted_at, const std::string& why) {
  const paxos::Duration left =
      std::max<paxos::Duration>(granted_at + flags.terms.max_hold - Now(), paxos::Duration{0});
  const std::string until = flags.terms.max_hold.count() == 0
                                ? ""
                                : " until its --max-hold is over in " + HumanDuration(left);
  Say(Printable(flags.name) + " stays held" + until + ", since " + why +
      ". Run this again to take it over, or say " + DurableRelease(flags));
}

// A release that a server refuses was made by somebody else who adopted the session, or never will
// be possible here: what is left of it goes with the session. Returns the exit code.
int GiveBack(Cluster& cluster, const RunFlags& run, Token token, int status) {
  const AcquireFlags& flags = run.acquire;
  Client& client = cluster.client();
  const paxos::SessionId session = *client.session();
  const auto released = cluster.Wait(
      IsPlain(flags)
          ? client.Release(Now(), {flags.name, kCommandLineOwner, token, kReleasePatience})
          : client.Call(Now(), Give{ClaimsOf(flags), kCommandLineOwner, token}, kReleasePatience));
  const CallError* error = released ? std::get_if<CallError>(&*released) : nullptr;
  if (const auto exit_code = ExplainLateLoss(cluster, run, status)) return *exit_code;
  const bool is_unanswered = !released || (error && error->why == CallFailure::kUnreachable);
  if (flags.is_durable && error != nullptr && (is_unanswered || !HasReleased(cluster, session)))
    Say(run.command.front() + " has succeeded, but " + Printable(flags.name) +
        " may still be held. To free it, say " + DurableRelease(flags));
  if (is_unanswered)
    Say("no server confirmed the release of " + Printable(flags.name) +
        (flags.is_durable ? "" : "; it ends with its TTL"));
  else
    CloseSession(cluster);
  return status;
}

// A durable lock guards work that must be finished, and a command that fails may be half done. A
// broken one does not stay, and only a call shows that.
int LeaveHeld(Cluster& cluster, const RunFlags& flags, Instant granted_at, int status) {
  const bool is_released = HasReleased(cluster, *cluster.client().session());
  cluster.Wait(cluster.client().Touch(Now(), kReleasePatience));
  if (const auto exit_code = ExplainLateLoss(cluster, flags, status)) return *exit_code;
  CloseSession(cluster);
  if (!is_released) SayStaysHeld(flags.acquire, granted_at, "it is durable and CMD has failed");
  return status;
}

// The log's time lags, so the servers may not have seen yet that the max-hold is over. The history
// shall say why the hold has ended.
Breakage BreakOverdue(Cluster& cluster, const std::string& name, Token token) {
  cluster.Wait(cluster.client().Call(Now(), Break{name, kMaxHoldReason, token}, kReleasePatience));
  return {name, kMaxHoldReason};
}

// Until all of CMD has ended.
Supervised Supervise(Cluster& cluster, const RunFlags& flags, SignalDesk& desk, Child& child,
                     Instant granted_at) {
  Watchdog watchdog(cluster, child, flags, granted_at);
  desk.ForwardTo(&child);
  cluster.runtime().RunUntil([&] { return child.HasEnded(); }, kForEver);
  desk.ForwardTo(nullptr);
  return watchdog.Finish();
}

// lockctl or its keeper has sent TERM, and CMD has ended with `status`.
int ReportLoss(Cluster& cluster, const RunFlags& flags, const Supervised& run, Instant granted_at,
               int status) {
  const paxos::SessionId session = *cluster.client().session();
  const int exit_code = ExplainLoss(cluster, flags, run);
  if (status != 128 + SIGTERM && status != 128 + SIGKILL)
    Say(flags.command.front() + " got TERM, but ended by itself with " + std::to_string(status));
  if (!flags.acquire.is_durable || run.breakage) return exit_code;
  if (!cluster.is_connected() || !AskForBreakage(cluster, session, {flags.acquire.name}).found)
    SayStaysHeld(flags.acquire, granted_at, "it is durable");
  return exit_code;
}

int RunHolding(Cluster& cluster, const RunFlags& flags, SignalDesk& desk, Child& child,
               const Taken& taken, Instant granted_at) {
  child.end_times().Set(KeeperTimes(*flags.kill_grace, cluster.client().valid_until()));
  const Status started = child.Start(ChildEnvironment(cluster, flags.acquire, taken));
  if (!started.ok()) {
    AbandonGrant(cluster, flags.acquire, taken);
    if (started.code() != paxos::ErrorCode::kTimeout)
      return Fail(ExitCode::kSystem, started.message());
    return Fail(ExitCode::kTryLater, "lost " + Printable(flags.acquire.name) + ": " +
                                         started.message() + "; " + flags.command.front() +
                                         " was not started");
  }
  Supervised run = Supervise(cluster, flags, desk, child, granted_at);
  if (run.is_overdue && !run.breakage)
    run.breakage = BreakOverdue(cluster, flags.acquire.name, taken.token);
  if (run.ending.HasBegun()) return ReportLoss(cluster, flags, run, granted_at, child.status());
  if (flags.acquire.is_durable && child.status() != 0)
    return LeaveHeld(cluster, flags, granted_at, child.status());
  return GiveBack(cluster, flags, taken.token, child.status());
}

// A grant that came late may have little validity left: CMD starts with enough to be ended in. The
// exit code, if it has not.
int EnsureTimeToEnd(Cluster& cluster, const RunFlags& flags) {
  const auto ensured = cluster.Wait(
      cluster.client().Ensure(Now(), *flags.kill_grace + 2 * kKillMargin, kReleasePatience));
  const auto* error = std::get_if<CallError>(&*ensured);
  return error == nullptr ? 0 : cluster.Explain(*error);
}

}  // namespace

// Even before it has the lock, for CMD's sake: see lockctl/keeper/child.h.
int RunUnderLock(const Settings& settings, const RunFlags& flags) {
  Child child(flags.command);
  Cluster cluster(settings);
  SignalDesk desk(cluster.runtime());
  const Acquisition acquisition = OpenAndTakeLock(cluster, flags.acquire, desk);
  if (!acquisition.granted) return acquisition.exit_code;
  const Instant granted_at = Now();
  const int exit_code = EnsureTimeToEnd(cluster, flags);
  if (exit_code == 0 && !desk.pending())
    return RunHolding(cluster, flags, desk, child, *acquisition.granted, granted_at);
  AbandonGrant(cluster, flags.acquire, *acquisition.granted);
  return desk.pending() ? 128 + *desk.pending() : exit_code;
}

}  // namespace lockservice
