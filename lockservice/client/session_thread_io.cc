#include "lockservice/client/session_thread_io.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "paxos/base/threads.h"
#include "paxos/check.h"

namespace lockservice {

using paxos::Instant;
using paxos::net::Now;

namespace {

// Whose loop the calling thread runs.
thread_local const SessionThread* running = nullptr;

SessionOptions Seeded(SessionOptions options) {
  if (options.client.seed == 0) options.client.seed = paxos::net::DrawFromSystem();
  return options;
}

// A Client would refuse releases too, so SessionThread::Attempt keeps the bound in its place.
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
  return error != nullptr && ReasonOf(*error) == paxos::ErrorReason::kOldServers;
}

bool IsBusy(const CallResult& result) {
  const auto* denied = std::get_if<Denied>(&result);
  return denied != nullptr ? denied->why == Denial::kBusy : std::holds_alternative<Busy>(result);
}

constexpr std::chrono::milliseconds kUpgradePauseMin{10};
constexpr std::chrono::milliseconds kUpgradePauseMax{500};

detail::Delivery<CallResult> Delivering(CallResult result) {
  return [result = std::move(result)]() mutable { return std::move(result); };
}

Queueing* QueueingOf(Operation& operation) {
  if (auto* acquire = std::get_if<Acquire>(&operation)) return &acquire->mode;
  auto* take = std::get_if<Take>(&operation);
  return take == nullptr ? nullptr : &take->queueing;
}

}  // namespace

// Only the session's thread touches it, and Stop once that has ended.
struct SessionThread::Caller {
  std::function<CallId(Client&, Instant)> begin;
  std::stop_token cancel;
  CallTerms terms;
  detail::OnEnd<CallResult> on_end;  // null: it has ended
  WaitDeadline patience;             // for an upgrade
  std::chrono::milliseconds pause = kUpgradePauseMin;
  CallId call{};            // the latest attempt, and the key in `callers_`
  bool is_pausing = false;  // that attempt is over
  std::optional<paxos::net::Timer> timer{};
  std::optional<std::stop_callback<std::function<void()>>> on_cancel{};
};

std::stop_token StoppedToken() {
  std::stop_source stopped;
  stopped.request_stop();
  return stopped.get_token();
}

SessionThread::SessionThread(SessionOptions options)
    : options_(Seeded(std::move(options))),
      valid_until_(Instant::min().time_since_epoch().count()),
      link_(std::in_place, loop_.runtime(), WithoutCallsMax(options_.client),
            static_cast<ClientEvents&>(*this), options_.identity) {
  loop_.Post([this] { SetUpThread(); });
  loop_.Start([this](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);  // from a callback; it ends the process
    TearDown();
  });
}

std::shared_ptr<SessionThread> SessionThread::Make(SessionOptions options) {
  return {new SessionThread(std::move(options)), [](SessionThread* thread) {
            if (!thread->IsInherited()) delete thread;
          }};
}

SessionThread::~SessionThread() { PAXOS_CHECK("CLIENT", !link_.has_value()); }

void SessionThread::Start(std::function<CallId(Client&, Instant)> begin, std::stop_token cancel,
                          CallTerms terms, detail::OnEnd<CallResult> on_end) {
  const auto refuse = [&](CallFailure why, const char* message) {
    on_end(Delivering(CallError{why, message}));
  };
  if (IsInherited())
    return refuse(CallFailure::kNoSession, "the session belongs to the parent process");
  if (IsCurrent() && is_awaited_by_callback_)
    return refuse(CallFailure::kRefused, "a callback of the session cannot wait for it");
  const std::shared_ptr<Caller> caller(new Caller{std::move(begin), std::move(cancel),
                                                  std::move(terms), std::move(on_end),
                                                  WaitDeadline({options_.patience})});
  const bool is_posted = Post([this, caller] {
    caller->timer.emplace(loop_.runtime());
    caller->on_cancel.emplace(caller->cancel, [this, weak = std::weak_ptr(caller)] {
      Post([this, weak] {
        if (const auto cancelled = weak.lock()) Withdraw(*cancelled);
      });
    });
    Attempt(caller);
  });
  if (!is_posted)
    caller->on_end(Delivering(CallError{CallFailure::kNoSession, "the session is closed"}));
}

void SessionThread::StartOperation(Operation operation, const WaitOptions& wait, CallTerms terms,
                                   detail::OnEnd<CallResult> on_end) {
  Queueing* queueing = QueueingOf(operation);
  const bool tries = wait.timeout && wait.timeout->count() <= 0;
  if (tries && queueing != nullptr) *queueing = Queueing::kTry;
  // What does not queue is answered at once, by whoever answers at all.
  std::optional<paxos::Duration> timeout;
  if (queueing == nullptr || *queueing == Queueing::kTry) timeout = options_.patience;
  if (wait.timeout && !tries) timeout = BoundedWait(*wait.timeout);
  if (terms.undo) timeout.reset();  // after a timeout, the client would not tell of the answer
  if (tries && wait.timeout->count() < 0) {
    on_end = detail::Converting<CallResult>(std::move(on_end), [](CallResult result) -> CallResult {
      if (!IsBusy(result)) return result;
      return CallError{CallFailure::kTimedOut, "it is not free, and the time limit has passed"};
    });
  }
  terms.waits_for_upgrade = true;
  auto begin = [operation = std::move(operation), timeout](Client& client, Instant now) {
    return client.Call(now, operation, timeout);
  };
  Start(std::move(begin), wait.cancel, std::move(terms), std::move(on_end));
}

CallResult SessionThread::Call(std::function<CallId(Client&, Instant)> begin,
                               const std::stop_token& cancel, const CallTerms& terms) {
  return Await<CallResult>([&](auto on_end) { Start(std::move(begin), cancel, terms, on_end); });
}

CallResult SessionThread::CallOnceUpgraded(const std::function<CallId(Client&, Instant)>& begin,
                                           const std::stop_token& cancel, const CallTerms& terms) {
  CallTerms waiting = terms;
  waiting.waits_for_upgrade = true;
  return Call(begin, cancel, waiting);
}

CallResult SessionThread::Perform(Operation operation, const WaitOptions& wait,
                                  const CallTerms& terms) {
  return Await<CallResult>(
      [&](auto on_end) { StartOperation(std::move(operation), wait, terms, on_end); });
}

void SessionThread::SetUpThread() {
  running = this;
  paxos::net::detail::LoopThreadMark() = false;  // a callback may call a Service, and wait
}

// The runtime ends next, with its thread.
void SessionThread::TearDown() {
  for (const auto& [id, caller] : callers_) caller->timer.reset();
  last_trouble_ = link_->last_trouble();
  link_.reset();
}

bool SessionThread::IsCurrent() const { return running == this; }

bool SessionThread::IsInherited() const { return owner_.IsInherited(); }

void SessionThread::Begin(std::function<CallId(Client&, Instant)> begin) {
  Post([this, begin = std::move(begin)] { begin(link_->client(), Now()); });
}

void SessionThread::Close() {
  if (IsInherited()) return;
  if (IsCurrent()) {
    is_closed_by_callback_ = true;
    OnTurnEnd();
    StopLocks();
    return paxos::detail::StartThread("q-closer", [self = shared_from_this()] { self->Close(); })
        .detach();
  }
  Call([this](Client& client, Instant now) { return client.Close(now, options_.patience); }, {},
       {.is_always_made = true});
  Stop();
}

void SessionThread::Stop() {
  if (IsInherited() || (IsCurrent() && is_closed_by_callback_)) return;
  if (IsCurrent()) return Close();
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_stopped_, true)) return;
    // Behind everything that was posted, so that whoever waits is among the callers.
    loop_.Post([this] { loop_.runtime().Stop(); });
  }
  loop_.Join();
  valid_until_ = Instant::min().time_since_epoch().count();
  StopLocks();
  for (const auto& [id, caller] : std::exchange(callers_, {}))
    Finish(*caller, CallError{CallFailure::kNoSession, "the session is closed"});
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
  if (!is_stopped_) loop_.Post(std::move(function));
  return !is_stopped_;
}

// ---- on the thread --------------------------------------------------------------------------

// The caller is entered before the turn ends, and completions come at its end.
void SessionThread::Attempt(const std::shared_ptr<Caller>& caller) {
  if (!caller->terms.is_always_made && link_->client().pending() >= options_.client.calls_max)
    return Finish(*caller,
                  CallError{CallFailure::kOverloaded, "this client has too many calls pending"});
  caller->is_pausing = false;
  caller->call = caller->begin(link_->client(), Now());
  callers_.emplace(caller->call, caller);
  if (caller->terms.undo)
    caller->timer->SetAfter(BoundedWait(options_.patience), [this, caller] { GiveUp(*caller); });
}

void SessionThread::Withdraw(Caller& caller) {
  if (!caller.on_end) return;
  if (caller.is_pausing) return Finish(caller, CallError{CallFailure::kCancelled, "withdrawn"});
  if (caller.terms.is_abandoned_at_cancel)
    return Finish(caller, CallError{CallFailure::kUnreachable, std::string(detail::kAbandoned),
                                    paxos::ErrorReason::kCancelled});
  link_->client().Cancel(Now(), caller.call);
  link_->client().StopReading(Now(), caller.call);
}

void SessionThread::GiveUp(Caller& caller) {
  undos_.emplace(caller.call, *caller.terms.undo);
  OnTurnEnd();
  Finish(caller, CallError{CallFailure::kUnreachable, "no answer in time"});
}

void SessionThread::OnCompletion(const Completion& completion) {
  if (auto undo = undos_.extract(completion.call))
    link_->client().Call(Now(), std::move(undo.mapped()));
  const auto waiting = callers_.find(completion.call);
  if (waiting == callers_.end()) return;
  const std::shared_ptr<Caller> caller = waiting->second;
  OnTurnEnd();  // [S16] the caller must see the validity that its answer has brought
  if (caller->terms.waits_for_upgrade && WaitsForUpgrade(completion.result) &&
      !caller->patience.HasPassed())
    return PauseForUpgrade(*caller);
  Finish(*caller, completion.result);
}

// The caller stays in `callers_` meanwhile, where Stop finds it.
void SessionThread::PauseForUpgrade(Caller& caller) {
  caller.is_pausing = true;
  if (caller.cancel.stop_requested()) return Withdraw(caller);
  caller.timer->SetAfter(std::min(caller.pause, caller.patience.left()),
                         [this, call = caller.call] { Attempt(callers_.extract(call).mapped()); });
  caller.pause = std::min(2 * caller.pause, kUpgradePauseMax);
}

void SessionThread::Finish(Caller& caller, CallResult result) {
  const auto kept = callers_.extract(caller.call);
  caller.timer.reset();
  caller.on_cancel.reset();
  if (caller.terms.stops_locks_if_unanswered && IsUnanswered(result)) StopPresentLocks();
  std::exchange(caller.on_end, nullptr)(Delivering(std::move(result)));
}

void SessionThread::StopPresentLocks() {
  StopLocks();
  if (is_told_safe_ && !is_closed_by_callback_) RenewStopSource();
}

void SessionThread::StopPresentLocksSoon() {
  Post([this] { StopPresentLocks(); });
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
  const SessionState state = link_->client().state(Now());
  const bool is_over =
      is_closed_by_callback_ || state == SessionState::kLost || state == SessionState::kClosed;
  const Instant until = is_over ? Instant::min() : link_->client().valid_until();
  valid_until_ = until.time_since_epoch().count();
  in_suspend_ = loop_.runtime().time_in_suspend().count();
  cluster_changes_.store(link_->client().cluster_changes(), std::memory_order_release);
}

}  // namespace lockservice
