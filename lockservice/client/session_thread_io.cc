#include "lockservice/client/session_thread_io.h"

#include <pthread.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "paxos/check.h"

namespace lockservice {

using paxos::Instant;
using paxos::net::Now;

namespace {

// Whose loop the calling thread runs.
thread_local const SessionThread* running = nullptr;

// One more in a child than in its parent. getpid(2) would cost Lock::valid a system call.
std::atomic<std::uint64_t> forks = 0;

std::uint64_t CountForks() {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, [] {
    const int error = pthread_atfork(nullptr, nullptr, [] { ++forks; });
    PAXOS_CHECK("CLIENT", error == 0, error);
  });
  return forks;
}

SessionOptions Seeded(SessionOptions options) {
  if (options.client.seed == 0) options.client.seed = paxos::net::DrawFromSystem();
  return options;
}

constexpr std::chrono::milliseconds kUpgradePauseMin{10};
constexpr std::chrono::milliseconds kUpgradePauseMax{500};

// False: it was cancelled.
bool PauseFor(paxos::Duration time, const std::stop_token& cancel) {
  std::promise<void> cancelled;
  const std::future<void> heard = cancelled.get_future();
  const std::stop_callback tell(cancel, [&] { cancelled.set_value(); });
  return heard.wait_for(time) == std::future_status::timeout;
}

Queueing* QueueingOf(Operation& operation) {
  if (auto* acquire = std::get_if<Acquire>(&operation)) return &acquire->mode;
  auto* take = std::get_if<Take>(&operation);
  return take == nullptr ? nullptr : &take->queueing;
}

}  // namespace

std::stop_token StoppedToken() {
  std::stop_source stopped;
  stopped.request_stop();
  return stopped.get_token();
}

SessionThread::SessionThread(SessionOptions options)
    : options_(Seeded(std::move(options))),
      forks_(CountForks()),
      valid_until_(Instant::min().time_since_epoch().count()),
      loop_(runtime_, options_.client, *this),
      thread_([this] { Run(); }) {}

std::shared_ptr<SessionThread> SessionThread::Make(SessionOptions options) {
  return {new SessionThread(std::move(options)), [](SessionThread* thread) {
            if (!thread->IsInherited()) delete thread;
          }};
}

SessionThread::~SessionThread() { PAXOS_CHECK("CLIENT", !thread_.joinable()); }

// The promise is kept before the turn ends, and completions come at its end.
CallResult SessionThread::Call(std::function<CallId(Client&, Instant)> begin,
                               const std::stop_token& cancel) {
  if (IsInherited())
    return CallError{CallFailure::kNoSession, "the session belongs to the parent process"};
  if (IsCurrent())
    return CallError{CallFailure::kRefused, "a callback of the session cannot wait for it"};
  const auto promise = std::make_shared<Promise>();
  const auto id = std::make_shared<CallId>();
  std::future<CallResult> result = promise->get_future();
  const bool is_posted = Post([this, promise, id, begin = std::move(begin)] {
    *id = begin(loop_.client(), Now());
    promises_.emplace(*id, promise);
  });
  if (!is_posted) return CallError{CallFailure::kNoSession, "the session is closed"};
  const std::stop_callback withdraw(cancel, [this, id] {
    Post([this, id] {
      loop_.client().Cancel(Now(), *id);
      loop_.client().StopReading(Now(), *id);
    });
  });
  return result.get();
}

CallResult SessionThread::CallOnceUpgraded(const std::function<CallId(Client&, Instant)>& begin,
                                           const std::stop_token& cancel) {
  const WaitDeadline patience({options_.patience});
  for (auto pause = kUpgradePauseMin;; pause = std::min(2 * pause, kUpgradePauseMax)) {
    CallResult result = Call(begin, cancel);
    const auto* error = std::get_if<CallError>(&result);
    if (error == nullptr || error->message != kNotUpgraded || patience.HasPassed()) return result;
    if (!PauseFor(std::min(pause, patience.left()), cancel))
      return CallError{CallFailure::kCancelled, "withdrawn"};
  }
}

CallResult SessionThread::Perform(Operation operation, const WaitOptions& wait) {
  Queueing* queueing = QueueingOf(operation);
  const bool tries = wait.timeout && wait.timeout->count() == 0;
  if (tries && queueing != nullptr) *queueing = Queueing::kTry;
  // What does not queue is answered at once, by whoever answers at all.
  std::optional<paxos::Duration> timeout;
  if (queueing == nullptr || *queueing == Queueing::kTry) timeout = options_.patience;
  if (wait.timeout && !tries) timeout = BoundedWait(*wait.timeout);
  return CallOnceUpgraded(
      [&](Client& client, Instant now) { return client.Call(now, operation, timeout); },
      wait.cancel);
}

// Signals are for the program's own threads, whichever of them waits for one; faults are whose they
// are.
void SessionThread::Run() {
  sigset_t signals;
  sigfillset(&signals);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL}) sigdelset(&signals, fault);
  pthread_sigmask(SIG_SETMASK, &signals, nullptr);
  running = this;
  runtime_.Run();
}

bool SessionThread::IsCurrent() const { return running == this; }

bool SessionThread::IsInherited() const { return forks != forks_; }

void SessionThread::Begin(std::function<CallId(Client&, Instant)> begin) {
  Post([this, begin = std::move(begin)] { begin(loop_.client(), Now()); });
}

void SessionThread::Stop() {
  if (IsInherited()) return;
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopped_, true)) return;
    // Behind everything that was posted, so that whoever waits has a promise to be kept.
    runtime_.Post([this] { runtime_.Stop(); });
  }
  thread_.join();
  valid_until_ = Instant::min().time_since_epoch().count();
  std::stop_source(stop_source_).request_stop();
  for (const auto& [id, promise] : promises_)
    promise->set_value(CallError{CallFailure::kNoSession, "the session is closed"});
  promises_.clear();
}

// In the order that never joins an old validity to a new time in suspend.
Instant SessionThread::valid_until(const paxos::KernelClocks& clocks) const {
  if (IsInherited()) return Instant::min();
  const paxos::Duration in_suspend{in_suspend_.load()};
  const Instant until{paxos::Duration{valid_until_.load()}};
  const bool is_doubtful = until != Instant::min() && HasBeenSuspended(clocks, in_suspend);
  return is_doubtful ? until - paxos::kResumeErrorMax : until;
}

Instant SessionThread::valid_until() const { return valid_until(paxos::net::ReadKernelClocks()); }

std::stop_token SessionThread::stop_token() {
  const std::lock_guard lock(mutex_);
  return stop_source_.get_token();
}

// Under the lock, so that nothing is posted to a loop that will not run again.
bool SessionThread::Post(std::function<void()> function) {
  if (IsInherited()) return false;  // a thread that the child lacks may hold the mutex
  const std::lock_guard lock(mutex_);
  if (!is_stopped_) runtime_.Post(std::move(function));
  return !is_stopped_;
}

// ---- on the thread --------------------------------------------------------------------------

void SessionThread::OnCompletion(const Completion& completion) {
  auto promise = promises_.extract(completion.call);
  if (!promise.empty()) promise.mapped()->set_value(completion.result);
}

// What was told to stop stays told; what is granted once the session is safe again is not (S15).
void SessionThread::OnStateChange(const StateChange& change) {
  OnTurnEnd();
  std::stop_source source;
  {
    const std::lock_guard lock(mutex_);
    if (change.to == SessionState::kSafe) stop_source_ = source;
    source = stop_source_;
  }
  if (change.to != SessionState::kSafe) source.request_stop();
  if (options_.when_state_changes) options_.when_state_changes(change);
}

void SessionThread::OnTurnEnd() {
  const SessionState state = loop_.client().state(Now());
  const bool is_over = state == SessionState::kLost || state == SessionState::kClosed;
  const Instant until = is_over ? Instant::min() : loop_.client().valid_until();
  valid_until_ = until.time_since_epoch().count();
  in_suspend_ = runtime_.time_in_suspend().count();
}

}  // namespace lockservice
