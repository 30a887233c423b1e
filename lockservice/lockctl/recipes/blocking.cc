#include "lockservice/lockctl/recipes/blocking.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <thread>

#include "lockservice/client/deadline_io.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/signals.h"
#include "paxos/base/threads.h"
#include "service/program/program.h"

namespace lockservice {
namespace {

struct Interruption {
  std::atomic<int> signal = 0;
  std::stop_source stop{};
};

// A call that no server answers cannot be cancelled, and with -w it outlasts --patience.
void ExitAfterPatience(std::chrono::milliseconds patience, int signal) {
  paxos::detail::StartThread("q-deadline", [patience, signal] {
    std::this_thread::sleep_for(BoundedWait(patience));
    Say("interrupted, and no leader has answered within --patience: a write may still take "
        "effect, and the session ends with its --ttl");
    ErrorLines().Flush(kLastWord);
    _exit(128 + signal);
  }).detach();
}

// Its thread ends with the process.
std::shared_ptr<Interruption> ListenForInterruption(std::chrono::milliseconds patience) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP})
    if (!IsIgnored(signal)) sigaddset(&signals, signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  auto interruption = std::make_shared<Interruption>();
  paxos::detail::StartThread("q-signals", [signals, interruption, patience] {
    for (int signal = 0; sigwait(&signals, &signal) == 0;) {
      if (interruption->signal.exchange(signal) != 0) _exit(128 + signal);
      ExitAfterPatience(patience, signal);
      interruption->stop.request_stop();
    }
  }).detach();
  return interruption;
}

int WorkIn(const Settings& settings, Session& session,
           std::optional<std::chrono::milliseconds> wait, const SessionWork& work) {
  const auto interruption = ListenForInterruption(settings.patience);
  const int exit_code = work(session, {wait, interruption->stop.get_token()});
  return exit_code != 0 && interruption->signal != 0 ? 128 + interruption->signal : exit_code;
}

// It asks for events, since servers that are too old refuse that.
int ReachServers(Settings settings, std::chrono::milliseconds wait) {
  settings.patience = std::min(settings.patience, std::max(wait, kReachMin));
  Cluster cluster(settings);
  return Ask<EventPage>(cluster, ReadEvents{.is_prefix = true,
                                            .after = EndOf(paxos::CommandIndex(UINT64_MAX))})
      .exit_code;
}

void CloseSoon(std::unique_ptr<Session> session, int exit_code) {
  constexpr int kUnwritten = static_cast<int>(ExitCode::kDisk);
  const bool is_written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  const TimeLimit limit(kLastWord, exit_code == 0 && !is_written ? kUnwritten : exit_code);
  session.reset();
}

// As in `run`, --patience is only for reaching a server at first. Then -w alone ends the wait.
int InTimedSession(const Settings& settings, const WaitFlags& flags, const SessionWork& work) {
  const WaitDeadline deadline({flags.wait});
  const auto left = [&] { return std::max(deadline.left(), std::chrono::milliseconds{1}); };
  if (const int exit_code = ReachServers(settings, *flags.wait); exit_code != 0) return exit_code;
  SessionOptions options = SessionOptionsFor(settings);
  options.ttl = flags.ttl;
  options.patience += BoundedWait(*flags.wait) + kReachMin + kLastWord;
  auto session = [&] {
    const TimeLimit limit(settings, left(), "no session was opened");
    return Session::Open(std::move(options));
  }();
  if (!session.has_value()) return FailWith(settings, session.error());
  const int exit_code = WorkIn(settings, **session, left(), work);
  CloseSoon(std::move(*session), exit_code);
  return exit_code;
}

}  // namespace

void AddWaitWords(Options& options, WaitFlags& flags) {
  options.Add("-w,--wait,--timeout",
              "Wait so long at most, also while no server answers (seconds; default: for ever)",
              DurationInto(flags.wait));
  options.Add("--ttl", "If lockctl dies, its session ends after so long (seconds; default 20s)",
              DurationInto(flags.ttl));
}

SessionOptions SessionOptionsFor(const Settings& settings) {
  return {.client = ClientOptionsOf(settings),
          .patience = settings.patience,
          .identity = settings.identity};
}

int InSession(const Settings& settings, const WaitFlags& flags, const SessionWork& work) {
  if (flags.wait && flags.wait->count() > 0) return InTimedSession(settings, flags, work);
  SessionOptions options = SessionOptionsFor(settings);
  options.ttl = flags.ttl;
  const auto session = Session::Open(std::move(options));
  if (!session.has_value()) return FailWith(settings, session.error());
  return WorkIn(settings, **session, flags.wait, work);
}

int Follow(const Settings& settings, std::uint64_t count,
           const std::function<paxos::Result<std::uint64_t>(std::uint64_t)>& step) {
  std::optional<bool> is_answered;
  while (count > 0) {
    const auto printed = step(count);
    if (std::fflush(stdout) != 0) return Fail(ExitCode::kDisk, "the output could not be written");
    if (!printed.has_value()) {
      if (!is_answered || printed.error().code() != paxos::ErrorCode::kNotFound)
        return FailWith(settings, printed.error());
      if (*is_answered)
        Say("still watching: no leader answers at " + Joined(settings.endpoints, ", "));
    }
    is_answered = printed.has_value();
    count -= printed.value_or(0U);
  }
  return 0;
}

// session_io.h says what the codes mean.
int FailWith(const Settings& settings, const paxos::Status& why) {
  if (why.code() == paxos::ErrorCode::kNotFound)
    return Fail(
        ExitCode::kUnreachable,
        "cluster unreachable at " + Joined(settings.endpoints, ", ") + ": " + why.message());
  if (why.code() == paxos::ErrorCode::kTimeout) return Fail(ExitCode::kConflict, why.message());
  if (why.code() == paxos::ErrorCode::kNotPermitted) return Fail(ExitCodeOf(why), why.ToString());
  if (why.reason() == paxos::ErrorReason::kSessionForbidden)
    return Fail(ExitCode::kNotPermitted, why.message());
  if (why.reason() == paxos::ErrorReason::kOldServers)
    return Fail(ExitCodeOf(why), Cluster(settings).WhyNotYet(why.message()));
  const bool is_mistake = why.code() == paxos::ErrorCode::kInvalidArgument;
  return Fail(is_mistake ? ExitCode::kUsage : ExitCodeOf(why), why.message());
}

int FailToCommit(const Settings& settings, const paxos::Status& why,
                 const std::optional<Denied>& denied) {
  if (why.MayHaveTakenEffect())
    return FailWith(settings, why.Annotate("it may or may not have been written"));
  if (denied && denied->version == Version{} &&
      (denied->why == Denial::kWriteLocked || denied->why == Denial::kNotHolder)) {
    Cluster cluster(settings);
    const auto lock = PeekAtLock(cluster, denied->name, settings.patience);
    const std::string what = denied->why == Denial::kNotHolder
                                 ? "that token does not hold the lock"
                                 : "that takes the token of its holder";
    if (lock.view)
      return Fail(ExitCode::kConflict, "nothing was written: " + what + "; " +
                                           Printable(denied->name) + " is " +
                                           HumanHolds(*lock.view, lock.log_time));
  }
  return FailWith(settings, why.Annotate("nothing was written"));
}

}  // namespace lockservice
