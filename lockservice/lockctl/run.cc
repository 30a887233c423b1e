// run: a command under a lock. It is ended before the lock can be granted to somebody else.
//
//   open, acquire --granted--> start CMD --all of it ends--> release, CMD's exit status
//        |                        |
//        | signal: leave the      | no server confirmed the session in time:
//        v queue, 128 + signal    v TERM, then KILL before valid_until; 75
#include <algorithm>
#include <csignal>
#include <optional>

#include "lockservice/lockctl/cluster.h"
#include "lockservice/lockctl/ending.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/keeper/child.h"
#include "lockservice/lockctl/signals.h"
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

// Ends CMD in time when the session is not confirmed, or has ended. Validity only grows, so it
// looks at the end of each turn whether the time to begin has come.
class Watchdog final : public paxos::net::TurnHandler {
 public:
  Watchdog(Cluster& cluster, Child& child, paxos::Duration grace)
      : cluster_(cluster), child_(child), ending_(grace) {
    cluster_.runtime().AddTurnHandler(*this);
  }
  ~Watchdog() override { cluster_.runtime().RemoveTurnHandler(*this); }

  [[nodiscard]] const Ending& ending() const { return ending_; }

  void OnResume(Instant /*now*/) override { ending_.OnResume(); }

  Instant OnTurn(Instant now) override {
    if (!ending_.HasBegun()) {
      const Instant begin = BeginAt();
      if (now < begin) return begin;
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
  [[nodiscard]] Instant BeginAt() {
    const Client& client = cluster_.client();
    const bool is_lost = client.state(Now()) == SessionState::kLost;
    return is_lost ? Instant::min() : ending_.TermAt(client.valid_until());
  }

  void Terminate(Instant now) {
    ending_.Begin(now, cluster_.client().valid_until());
    if (!child_.Signal(SIGTERM))
      Say("the lock is being lost, and CMD runs as another user: lockctl may not end it");
    child_.Signal(SIGCONT);
  }

  Cluster& cluster_;
  Child& child_;
  Ending ending_;
  Instant kill_again_at_ = Instant::min();
  paxos::Duration kill_again_after_ = kKillAgainFirst;
};

Environment ChildEnvironment(Cluster& cluster, const AcquireFlags& flags, const Taken& taken) {
  const auto valid_until = std::chrono::duration_cast<std::chrono::milliseconds>(
      OnBootTime(paxos::net::ReadKernelClocks(), cluster.client().valid_until()));
  return {{"LOCK_NAME", flags.name},
          {"LOCK_TOKEN", ShortText(taken.token)},
          {"LOCK_SESSION", ShortText(*cluster.client().session())},
          {"LOCK_MODE", ModeWord(flags.kind.mode)},
          {"LOCK_PLACES", PlacesText(PlacesOf(taken))},
          {"LOCK_TAKEN_OVER", taken.taken_over ? "1" : ""},
          {"LOCK_RUNS", RunsWith(*cluster.client().session())},
          {"LOCK_VALID_UNTIL_MS", std::to_string(valid_until.count())},
          {"LOCK_ENDPOINTS", Joined(cluster.settings().endpoints, ",")}};
}

std::string HowToEndDurable(const AcquireFlags& flags) {
  std::string words = "--durable --owner " + ShellQuoted(flags.terms.durable_owner);
  for (const std::string& name : flags.also) words += " --also " + ShellQuoted(name);
  return "Run this again to take it over, or say lockctl release " + words + " -- " +
         ShellQuoted(flags.name);
}

// A release that a server refuses was made by somebody else who adopted the session, or never will
// be possible here: what is left of it goes with the session.
void GiveBack(Cluster& cluster, const AcquireFlags& flags, Token token) {
  Client& client = cluster.client();
  const auto released = cluster.Wait(
      IsPlain(flags)
          ? client.Release(Now(), {flags.name, kCommandLineOwner, token, kReleasePatience})
          : client.Call(Now(), Give{ClaimsOf(flags), kCommandLineOwner, token}, kReleasePatience));
  const CallError* error = released ? std::get_if<CallError>(&*released) : nullptr;
  const bool is_unanswered = !released || (error && error->why == CallFailure::kUnreachable);
  if (flags.is_durable && error != nullptr)
    Say(Printable(flags.name) + " may still be held. " + HowToEndDurable(flags));
  if (!is_unanswered) return CloseSession(cluster);
  Say("no server confirmed the release of " + Printable(flags.name) +
      (flags.is_durable ? "" : "; it ends with its TTL"));
}

// A durable lock guards work that must be finished, and a command that fails may be half done.
int FinishRun(Cluster& cluster, const AcquireFlags& flags, Token token, int status) {
  if (flags.is_durable && status != 0) {
    CloseSession(cluster);
    Say(Printable(flags.name) + " stays held, since it is durable and CMD has failed. " +
        HowToEndDurable(flags));
  } else {
    GiveBack(cluster, flags, token);
  }
  return status;
}

int RunHolding(Cluster& cluster, const RunFlags& flags, SignalDesk& desk, Child& child,
               const Taken& taken) {
  const Status started = child.Start(ChildEnvironment(cluster, flags.acquire, taken));
  if (!started.ok()) {
    AbandonGrant(cluster, flags.acquire, taken);
    return Fail(ExitCode::kSystem, started.message());
  }
  const Watchdog watchdog(cluster, child, *flags.kill_grace);
  desk.ForwardTo(&child);
  cluster.runtime().RunUntil([&] { return child.HasEnded(); }, kForEver);
  desk.ForwardTo(nullptr);
  if (watchdog.ending().HasBegun()) return ExplainLoss(cluster, flags, watchdog.ending());
  return FinishRun(cluster, flags.acquire, taken.token, child.status());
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
  const int exit_code = EnsureTimeToEnd(cluster, flags);
  if (exit_code == 0 && !desk.pending())
    return RunHolding(cluster, flags, desk, child, *acquisition.granted);
  AbandonGrant(cluster, flags.acquire, *acquisition.granted);
  return desk.pending() ? 128 + *desk.pending() : exit_code;
}

}  // namespace lockservice
