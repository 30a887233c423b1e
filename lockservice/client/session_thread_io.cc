#include "lockservice/client/session_thread_io.h"

#include <pthread.h>

#include <algorithm>
#include <csignal>
#include <limits>
#include <memory>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "lockservice/reason.h"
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

// A Client would refuse releases too, so SessionThread::Call keeps the bound in its place.
ClientOptions WithoutCallsMax(ClientOptions options) {
  options.calls_max = std::numeric_limits<std::size_t>::max();
  return options;
}

bool IsUnanswered(const CallResult& result) {
  const auto* error = std::get_if<CallError>(&result);
  return error != nullptr && error->why == CallFailure::kUnreachable;
}

bool WaitsForUpgrade(const CallResult& result) {
  const auto* error = std::get_if<CallError>(&result);
  return error != nullptr &&
         detail::ReadRefusal(error->message).reason() == paxos::ErrorReason::kOldServers;
}

bool IsBusy(const CallResult& result) {
  const auto* denied = std::get_if<Denied>(&result);
  return denied != nullptr ? denied->why == Denial::kBusy : std::holds_alternative<Busy>(result);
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
      loop_(runtime_, WithoutCallsMax(options_.client), *this, options_.identity),
      thread_([this] { Run(); }) {}

std::shared_ptr<SessionThread> SessionThread::Make(SessionOptions options) {
  return {new SessionThread(std::move(options)), [](SessionThread* thread) {
            if (!thread->IsInherited()) delete thread;
          }};
}

SessionThread::~SessionThread() { PAXOS_CHECK("CLIENT", !thread_.joinable()); }

// The promise is kept before the turn ends, and completions come at its end.
CallResult SessionThread::Call(std::function<CallId(Client&, Instant)> begin,
                               const std::stop_token& cancel, const CallTerms& terms) {
  if (IsInherited())
    return CallError{CallFailure::kNoSession, "the session belongs to the parent process"};
  if (IsCurrent())
    return CallError{CallFailure::kRefused, "a callback of the session cannot wait for it"};
  const auto caller = std::make_shared<Caller>();
  caller->stops_locks_if_unanswered = terms.stops_locks_if_unanswered;
  const auto id = std::make_shared<CallId>();
  std::future<CallResult> result = caller->promise.get_future();
  const bool is_posted =
      Post([this, caller, id, is_bounded = !terms.is_always_made, begin = std::move(begin)] {
        if (is_bounded && loop_.client().pending() >= options_.client.calls_max)
          return caller->promise.set_value(
              CallError{CallFailure::kOverloaded, "this client has too many calls pending"});
        *id = begin(loop_.client(), Now());
        callers_.emplace(*id, caller);
      });
  if (!is_posted) return CallError{CallFailure::kNoSession, "the session is closed"};
  const std::stop_callback withdraw(cancel, [this, id] {
    Post([this, id] {
      loop_.client().Cancel(Now(), *id);
      loop_.client().StopReading(Now(), *id);
    });
  });
  if (terms.undo && result.wait_for(BoundedWait(options_.patience)) == std::future_status::timeout)
    Post([this, id, undo = *terms.undo] { GiveUp(*id, undo); });
  return result.get();
}

CallResult SessionThread::CallOnceUpgraded(const std::function<CallId(Client&, Instant)>& begin,
                                           const std::stop_token& cancel, const CallTerms& terms) {
  const WaitDeadline patience({options_.patience});
  for (auto pause = kUpgradePauseMin;; pause = std::min(2 * pause, kUpgradePauseMax)) {
    CallResult result = Call(begin, cancel, terms);
    if (!WaitsForUpgrade(result) || patience.HasPassed()) return result;
    if (!PauseFor(std::min(pause, patience.left()), cancel))
      return CallError{CallFailure::kCancelled, "withdrawn"};
  }
}

CallResult SessionThread::Perform(Operation operation, const WaitOptions& wait,
                                  const CallTerms& terms) {
  Queueing* queueing = QueueingOf(operation);
  const bool tries = wait.timeout && wait.timeout->count() <= 0;
  if (tries && queueing != nullptr) *queueing = Queueing::kTry;
  // What does not queue is answered at once, by whoever answers at all.
  std::optional<paxos::Duration> timeout;
  if (queueing == nullptr || *queueing == Queueing::kTry) timeout = options_.patience;
  if (wait.timeout && !tries) timeout = BoundedWait(*wait.timeout);
  if (terms.undo) timeout.reset();  // after a timeout, the client would not tell of the answer
  CallResult result = CallOnceUpgraded(
      [&](Client& client, Instant now) { return client.Call(now, operation, timeout); },
      wait.cancel, terms);
  if (tries && wait.timeout->count() < 0 && IsBusy(result))
    return CallError{CallFailure::kTimedOut, "it is not free, and the time limit has passed"};
  return result;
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

void SessionThread::Close() {
  if (IsInherited()) return;
  if (IsCurrent()) {
    is_closed_by_callback_ = true;
    OnTurnEnd();
    StopLocks();
    return std::thread([self = shared_from_this()] { self->Close(); }).detach();
  }
  Call([this](Client& client, Instant now) { return client.Close(now, options_.patience); }, {},
       {.is_always_made = true});
  Stop();
}

void SessionThread::Stop() {
  if (IsInherited() || (IsCurrent() && is_closed_by_callback_)) return;
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopped_, true)) return;
    // Behind everything that was posted, so that whoever waits has a promise to be kept.
    runtime_.Post([this] { runtime_.Stop(); });
  }
  thread_.join();
  valid_until_ = Instant::min().time_since_epoch().count();
  StopLocks();
  for (const auto& [id, caller] : std::exchange(callers_, {}))
    caller->promise.set_value(CallError{CallFailure::kNoSession, "the session is closed"});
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

// The callbacks run without the mutex, since they may release locks.
void SessionThread::StopLocks() {
  std::unique_lock lock(mutex_);
  std::stop_source source = stop_source_;
  lock.unlock();
  source.request_stop();
}

void SessionThread::RenewStopSource() {
  const std::lock_guard lock(mutex_);
  if (stop_source_.stop_requested()) stop_source_ = {};
}

// Under the lock, so that nothing is posted to a loop that will not run again.
bool SessionThread::Post(std::function<void()> function) {
  if (IsInherited()) return false;  // a thread that the child lacks may hold the mutex
  const std::lock_guard lock(mutex_);
  if (!is_stopped_) runtime_.Post(std::move(function));
  return !is_stopped_;
}

// ---- on the thread --------------------------------------------------------------------------

void SessionThread::GiveUp(CallId call, Operation undo) {
  if (!callers_.contains(call)) return;
  OnCompletion({call, CallError{CallFailure::kUnreachable, "no answer in time"}});
  undos_.emplace(call, std::move(undo));
}

void SessionThread::OnCompletion(const Completion& completion) {
  if (auto undo = undos_.extract(completion.call))
    loop_.client().Call(Now(), std::move(undo.mapped()));
  const auto waiting = callers_.extract(completion.call);
  if (waiting.empty()) return;
  Caller& caller = *waiting.mapped();
  OnTurnEnd();  // [S16] the caller must see the validity that its answer has brought
  if (caller.stops_locks_if_unanswered && IsUnanswered(completion.result)) {
    StopLocks();
    if (is_told_safe_ && !is_closed_by_callback_) RenewStopSource();
  }
  caller.promise.set_value(completion.result);
}

// What was told to stop stays told; what is granted once the session is safe again is not (S15).
void SessionThread::OnStateChange(const StateChange& change) {
  if (is_closed_by_callback_) return;
  OnTurnEnd();
  is_told_safe_ = change.to == SessionState::kSafe;
  if (is_told_safe_) {
    RenewStopSource();
  } else {
    StopLocks();
  }
  // A callback of a stop token may just have closed the session.
  if (options_.when_state_changes && !is_closed_by_callback_) options_.when_state_changes(change);
}

void SessionThread::OnTurnEnd() {
  const SessionState state = loop_.client().state(Now());
  const bool is_over =
      is_closed_by_callback_ || state == SessionState::kLost || state == SessionState::kClosed;
  const Instant until = is_over ? Instant::min() : loop_.client().valid_until();
  valid_until_ = until.time_since_epoch().count();
  in_suspend_ = runtime_.time_in_suspend().count();
}

}  // namespace lockservice
