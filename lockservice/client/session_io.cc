#include "lockservice/client/session_io.h"

#include <algorithm>
#include <utility>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/session_thread_io.h"
#include "lockservice/objects/leases/script_commit.h"
#include "net/runtime.h"
#include "paxos/base/threads.h"

namespace lockservice {

using detail::OnEnd;
using paxos::Instant;
using paxos::Status;

namespace {

constexpr std::string_view kNeedsAtOnce =
    "a holder has no TTL, and would go on trusting the lock; set at_once if that holder is dead";

auto Opening(const SessionOptions& options) {
  return [ttl = options.ttl, patience = options.patience](Client& client, Instant now) {
    return client.Open(now, ttl, patience);
  };
}

bool MayTakeALock(const Operation& operation) {
  if (const auto* lease = detail::Find<LeaseCall>(operation)) return TakeOf(*lease) != nullptr;
  if (const auto* transact = detail::Find<Transact>(operation)) return transact->take.has_value();
  return detail::Find<Take>(operation) != nullptr || detail::Find<Acquire>(operation) != nullptr;
}

}  // namespace

paxos::Result<std::unique_ptr<Session>> Session::Open(SessionOptions options) {
  const auto thread = MakeThread(std::move(options));
  if (!thread) return thread.error();
  return FinishOpen(*thread, (*thread)->Call(Opening((*thread)->options())));
}

void Session::StartOpen(SessionOptions options, const std::stop_token& cancel,
                        OnEnd<Opened> on_end) {
  const auto tried = MakeThread(std::move(options));
  if (!tried) return on_end([error = tried.error()]() -> Opened { return error; });
  const std::shared_ptr<SessionThread>& made = *tried;
  auto on_answer = [thread = made, on_end = std::move(on_end)](
                       const detail::Delivery<CallResult>& answer) mutable {
    const CallResult result = answer();
    auto finish = [thread = std::move(thread), on_end = std::move(on_end), result]() mutable {
      const auto opened =
          std::make_shared<Opened>(FinishOpen(std::exchange(thread, nullptr), result));
      on_end([opened] { return std::move(*opened); });
    };
    if (std::holds_alternative<paxos::SessionOpened>(result)) return finish();
    paxos::detail::StartThread("q-closer", std::move(finish))
        .detach();  // the session's thread cannot wait for its own end
  };
  made->Start(Opening(made->options()), cancel, {.is_abandoned_at_cancel = true},
              std::move(on_answer));
}

Session::Opened Session::FinishOpen(const std::shared_ptr<SessionThread>& thread,
                                    const CallResult& result) {
  if (const auto* session = std::get_if<paxos::SessionOpened>(&result))
    return std::unique_ptr<Session>(new Session(thread, session->session));
  thread->Stop();
  const std::string trouble = thread->last_trouble();
  // If a session was opened after all, it holds nothing, and ends with its TTL.
  return FailureOf(result).WithoutEffect().Annotate(
      "open a session" + (trouble.empty() ? "" : " (last: " + trouble + ")"));
}

Session::~Session() { thread_->Close(); }

paxos::Result<Lock> Session::Acquire(const std::string& name, const LockOptions& options) {
  return Take(name, options);
}

Deniable<Lock> Session::Take(const std::string& name, const LockOptions& options) {
  return thread_->Await<Deniable<Lock>>([&](auto on_end) { StartTake(name, options, on_end); });
}

void Session::StartTake(const std::string& name, const LockOptions& options,
                        OnEnd<Deniable<Lock>> on_end) {
  lockservice::Take take = Lock::TakeFor(name, options, NewOwner());
  const bool is_plain =
      options.also.empty() && take.claims.front() == Claim{name} && take.terms == Terms{};
  const auto thread = thread_;  // the handler may destroy the session meanwhile
  Lock::StartObtain(thread, std::move(take), {options.timeout, options.cancel},
                    is_plain ? Lock::Wording::kPlain : Lock::Wording::kTake, std::move(on_end));
}

paxos::Result<std::uint32_t> Session::Break(lockservice::Break breaking) {
  return thread_->Await<paxos::Result<std::uint32_t>>(
      [&](auto on_end) { StartBreak(std::move(breaking), {}, on_end); });
}

void Session::StartBreak(lockservice::Break breaking, const WaitOptions& wait,
                         OnEnd<paxos::Result<std::uint32_t>> on_end) {
  const auto read = [what = "break " +
                            breaking.name](CallResult result) -> paxos::Result<std::uint32_t> {
    const auto* denied = std::get_if<Denied>(&result);
    std::string why;
    if (denied != nullptr)
      why = denied->why == Denial::kBusy ? kNeedsAtOnce : detail::kCounterIsNotBroken;
    const Deniable<Released> released = ReplyAs<Released>(std::move(result));
    if (!why.empty()) return released.error().WithMessage(what + ": " + why);
    if (!released.has_value()) return released.error().Annotate(what);
    return released->count;
  };
  StartCall(std::move(breaking), wait, detail::Converting<CallResult>(std::move(on_end), read));
}

CallResult Session::Call(Operation operation, const WaitOptions& wait) {
  return thread_->Perform(std::move(operation), wait);
}

void Session::StartCall(Operation operation, const WaitOptions& wait, OnEnd<CallResult> on_end) {
  const CallTerms terms{.is_abandoned_at_cancel = !MayTakeALock(operation)};
  const auto thread = thread_;
  thread->StartOperation(std::move(operation), wait, terms, std::move(on_end));
}

OwnerId Session::NewOwner() { return thread_->NextOwner(); }

Status Session::Ensure(std::chrono::milliseconds min_remaining) {
  return thread_->Await<Status>([&](auto on_end) { StartEnsure(min_remaining, {}, on_end); });
}

void Session::StartEnsure(std::chrono::milliseconds min_remaining, const WaitOptions& wait,
                          OnEnd<Status> on_end) {
  const auto thread = thread_;
  const paxos::Duration timeout = TimeLimitOf(wait).value_or(thread->options().patience);
  const auto ensure = [min_remaining, timeout](Client& client, Instant now) {
    return client.Ensure(now, min_remaining, timeout);
  };
  const auto read = [](const CallResult& result) {
    return std::holds_alternative<Ensured>(result) ? Status::Ok()
                                                   : FailureOf(result).WithoutEffect();
  };
  thread->Start(ensure, wait.cancel, {.is_always_made = true, .is_abandoned_at_cancel = true},
                detail::Converting<CallResult>(std::move(on_end), read));
}

paxos::Duration Session::remaining() const {
  const paxos::KernelClocks clocks = paxos::net::ReadKernelClocks();
  const Instant now = TimeOf(clocks);
  return std::max(thread_->valid_until(clocks), now) - now;
}

Instant Session::valid_until() const { return thread_->valid_until(); }

}  // namespace lockservice
