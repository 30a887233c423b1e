#include "lockservice/lockctl/taking/take_lock.h"

#include <algorithm>
#include <string>
#include <utility>

#include "lockservice/client/denial.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/recipes/time_limit.h"
#include "lockservice/lockctl/taking/left_grant.h"
#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/nesting.h"
#include "lockservice/lockctl/taking/obstacle.h"

namespace lockservice {

using paxos::Duration;
using paxos::Instant;
using paxos::net::Now;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A lock that is granted sooner is not worth a word.
constexpr Duration kTellAfter = milliseconds{500};
// So long a question about the queue may take: longer than a usual election.
constexpr Duration kQueuePatience = seconds{2};

// ---- how it ends ----------------------------------------------------------------------------

Acquisition Ungranted(int exit_code) { return {std::nullopt, exit_code}; }

Acquisition NotGranted(Cluster& cluster, const AcquireFlags& flags, const std::string& what) {
  const auto queue = AskForObstacle(cluster, ClaimsOf(flags), kQueuePatience);
  Say(what + (queue ? ": " + queue->text : ""));
  return Ungranted(flags.conflict_code);
}

std::string WithinWait(const AcquireFlags& flags, const Settings& settings) {
  return "not granted within " + HumanDuration(flags.wait.value_or(settings.patience));
}

Acquisition ExplainOtherGrant(Cluster& cluster, const AcquireFlags& flags,
                              const std::string& name) {
  const std::string how = HowToTakeOver(cluster, flags, name);
  return Ungranted(Fail(ExitCode::kUsage, "not granted: " + Printable(flags.terms.durable_owner) +
                                              " has left a grant behind that differs at " +
                                              Printable(name) +
                                              ", and a take-over needs the same names and modes" +
                                              (how.empty() ? "" : ": " + how)));
}

// Another limit or another durable grant is a mistake that -E 0 must not hide.
Acquisition ExplainDenied(Cluster& cluster, AcquireFlags flags, const Denied& denied) {
  if (denied.why == Denial::kBusy) return NotGranted(cluster, flags, "not granted");
  if (denied.why == Denial::kHeldOtherwise && flags.is_durable)
    return ExplainOtherGrant(cluster, flags, denied.name);
  std::string why = Name(denied.why);
  if (denied.why == Denial::kDeadlock) why += ": " + HumanCycle(denied.cycle);
  if (denied.why == Denial::kLimitDiffers) {
    why = "it has " + Counted(denied.limit, "permit") +
          "; say the same number, or wait until it is free";
    flags.conflict_code = static_cast<int>(ExitCode::kUsage);
  }
  return NotGranted(cluster, flags, "not granted (" + why + ")");
}

Acquisition ExplainAcquire(Cluster& cluster, const AcquireFlags& flags, const CallResult& result) {
  if (IsNotUpgraded(result)) return {.is_too_early = true};
  if (const auto* denied = std::get_if<Denied>(&result))
    return ExplainDenied(cluster, flags, *denied);
  if (std::holds_alternative<Busy>(result)) return NotGranted(cluster, flags, "not granted");
  if (std::holds_alternative<LockError>(result)) {
    const paxos::Status why = FailureOf(result);
    const bool is_bound = why.code() == paxos::ErrorCode::kOverloaded;
    return Ungranted(Fail(is_bound ? ExitCode::kTryLater : ExitCode::kUsage,
                          Printable(flags.name) + ": " + why.message()));
  }
  const auto& error = std::get<CallError>(result);
  if (error.why != CallFailure::kTimedOut) return Ungranted(cluster.Explain(error));
  return NotGranted(cluster, flags, WithinWait(flags, cluster.settings()));
}

// ---- the wait -------------------------------------------------------------------------------

class LockWait {
 public:
  LockWait(Cluster& cluster, const AcquireFlags& flags, Instant deadline)
      : cluster_(cluster), flags_(flags), deadline_(deadline) {}

  // Interrupted: no grant, exit code 0.
  Acquisition For(CallId call) {
    std::optional<CallResult> result = cluster_.Wait(call, std::min(kTellAfter, TimeLeft()));
    while (!result && !cluster_.is_interrupted() && TimeLeft() > Duration{0}) {
      const auto queue =
          AskForObstacle(cluster_, ClaimsOf(flags_), std::min(kQueuePatience, TimeLeft()),
                         flags_.terms.durable_owner);
      if (queue && queue->is_held_for_this_process) return WouldWaitForItself(queue->text);
      Tell(queue);
      result = queue ? cluster_.WaitWhileConnected(call, TimeToNextLook())
                     : cluster_.Wait(call, std::min(kTellAfter, TimeLeft()));
    }
    if (!result) result = cluster_.WaitWhileConnected(call, kLastWord);
    if (!result && cluster_.is_interrupted()) return {};
    if (!result) return Unanswered();
    if (const auto* granted = std::get_if<Granted>(&*result)) return {Taken{*granted}};
    if (const auto* taken = std::get_if<Taken>(&*result)) return {*taken};
    return ExplainAcquire(cluster_, flags_, *result);
  }

 private:
  [[nodiscard]] Duration TimeLeft() const {
    return std::clamp<Duration>(deadline_ - Now(), Duration{0}, kForEver);
  }

  // A request for several names may begin to wait for itself at a later one.
  [[nodiscard]] Duration TimeToNextLook() const {
    return IsUnderRun() && ClaimsOf(flags_).size() > 1 ? std::min(kQueuePatience, TimeLeft())
                                                       : TimeLeft();
  }

  // Once for each time that servers begin or cease to answer.
  void Tell(const std::optional<Obstacle>& queue) {
    const bool is_answered = queue.has_value();
    if (std::exchange(is_answered_, is_answered) == is_answered) return;
    if (!is_answered) Say("waiting for " + Printable(flags_.name) + ": " + cluster_.Unreachable());
    if (is_answered && queue->has_own_place) Say("waiting: " + queue->text);
  }

  [[nodiscard]] Acquisition WouldWaitForItself(const std::string& who) const {
    Say("not granted: " + who +
        "; that is the `lockctl run` which this command runs under: it would "
        "wait for itself");
    return Ungranted(flags_.conflict_code);
  }

  [[nodiscard]] Acquisition Unanswered() const {
    const int exit_code = Fail(ExitCode::kUnreachable, WithinWait(flags_, cluster_.settings()) +
                                                           ": " + cluster_.Unreachable());
    return {.exit_code = exit_code, .is_unanswered = true};
  }

  Cluster& cluster_;
  const AcquireFlags& flags_;
  Instant deadline_;
  std::optional<bool> is_answered_;
};

CallId RequestLock(Client& client, const AcquireFlags& flags, Instant deadline) {
  const Instant now = Now();
  const Queueing queueing = flags.no_wait ? Queueing::kTry : Queueing::kWait;
  std::optional<Duration> timeout;
  if (deadline != paxos::kNever) timeout = deadline - now;
  if (IsPlain(flags))
    return client.Acquire(now, {flags.name, kCommandLineOwner, queueing, flags.note, timeout});
  return client.Call(
      now, Take{ClaimsOf(flags), kCommandLineOwner, queueing, flags.note, flags.terms}, timeout);
}

Acquisition TakeLock(Cluster& cluster, const AcquireFlags& flags, Instant deadline) {
  const Instant give_up = std::min<Instant>(deadline, Now() + cluster.settings().patience);
  do {
    Acquisition acquisition =
        LockWait(cluster, flags, deadline).For(RequestLock(cluster.client(), flags, deadline));
    if (!acquisition.is_too_early) return acquisition;
  } while (cluster.Pause(give_up));
  return Ungranted(Fail(ExitCode::kTryLater, cluster.WhyNotYet(std::string(kNotUpgraded))));
}

// S18: until this, the grant would end with its session.
Acquisition MakeDurable(Cluster& cluster, const AcquireFlags& flags, const Taken& taken) {
  if (taken.taken_over) {
    Say("took over " + Printable(flags.name) + ", which " + Printable(flags.terms.durable_owner) +
        " had left behind");
    return {taken};
  }
  const CallResult result = cluster.Call(Confirm{ClaimsOf(flags), kCommandLineOwner, taken.token});
  if (std::holds_alternative<Touched>(result)) return {taken};
  Say(Printable(flags.name) + " may have become durable: take or release it with the same --owner");
  return ExplainAcquire(cluster, flags, result);
}

void TellOtherTtl(milliseconds asked, milliseconds given) {
  if (asked != given)
    Say("the servers made --ttl " + HumanDuration(given) + " instead of " + HumanDuration(asked));
}

Acquisition OpenAndWait(Cluster& cluster, AcquireFlags flags) {
  const Instant begin = Now();
  const milliseconds patience = cluster.settings().patience;
  const milliseconds to_open =
      flags.wait ? std::min(patience, std::max(*flags.wait, kReachMin)) : patience;
  Acquisition acquisition;
  if (!cluster.Open(flags.ttl, to_open, &acquisition.exit_code)) return acquisition;
  TellOtherTtl(flags.ttl, cluster.client().ttl());
  const Instant deadline = flags.wait ? begin + *flags.wait : paxos::kNever;
  flags.no_wait |= Now() >= deadline;
  acquisition = TakeLock(cluster, flags, flags.no_wait ? Now() + patience : deadline);
  if (flags.is_verbose && acquisition.granted)
    Say("got " + Printable(flags.name) + " after " + HumanDuration(Now() - begin));
  return acquisition;
}

// S19: a broken session is lost to its client, but keeps its locks until it is closed or expires.
bool CloseWithin(Cluster& cluster, Duration patience) {
  Client& client = cluster.client();
  if (client.state(Now()) == SessionState::kLost)
    client.Adopt(Now(), *client.session(), client.ttl(), std::nullopt);
  const auto closed = cluster.Wait(client.Close(Now(), patience), kForEver);
  return closed && std::holds_alternative<paxos::SessionClosed>(*closed);
}

}  // namespace

bool CloseSession(Cluster& cluster) {
  return CloseWithin(cluster, seconds{cluster.is_connected() ? 3 : 1});
}

void AbandonGrant(Cluster& cluster, const AcquireFlags& flags, const Taken& taken) {
  if (flags.is_durable && !taken.taken_over)
    cluster.Call(Give{ClaimsOf(flags), kCommandLineOwner, taken.token});
  CloseSession(cluster);
}

std::vector<std::uint32_t> PlacesOf(const Taken& taken) {
  return taken.places.empty() ? std::vector<std::uint32_t>{} : taken.places.begin()->second;
}

Acquisition OpenAndTakeLock(Cluster& cluster, AcquireFlags flags, const SignalDesk& desk) {
  if (const auto valid = ValidateFlagsToTake(flags); !valid.ok())
    return Ungranted(Fail(ExitCode::kUsage, valid.message()));
  flags.no_wait |= flags.wait && flags.wait->count() == 0;  // as flock(1) has it
  if (flags.no_wait) flags.wait.reset();
  cluster.InterruptWhen([&desk] { return desk.pending().has_value(); });
  Acquisition acquisition = OpenAndWait(cluster, flags);
  cluster.InterruptWhen([] { return false; });
  if (desk.pending()) acquisition = {std::nullopt, 128 + *desk.pending()};
  if (acquisition.granted && flags.is_durable)
    acquisition = MakeDurable(cluster, flags, *acquisition.granted);
  if (acquisition.is_unanswered)
    CloseWithin(cluster, kGoodbye);
  else if (!acquisition.granted)
    CloseSession(cluster);
  return acquisition;
}

}  // namespace lockservice
