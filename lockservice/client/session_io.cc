#include "lockservice/client/session_io.h"

#include <algorithm>
#include <utility>

#include "lockservice/client/session_thread_io.h"
#include "net/runtime.h"

namespace lockservice {

using paxos::Instant;
using paxos::Status;

paxos::Result<std::unique_ptr<Session>> Session::Open(SessionOptions options) {
  if (Status valid = ValidateOptions(options); !valid.ok()) return valid.WithoutEffect();
  const auto thread = SessionThread::Make(std::move(options));
  const CallResult opened = thread->Call([&](Client& client, Instant now) {
    return client.Open(now, thread->options().ttl, thread->options().patience);
  });
  if (const auto* session = std::get_if<paxos::SessionOpened>(&opened))
    return std::unique_ptr<Session>(new Session(thread, session->session));
  thread->Stop();
  const std::string trouble = thread->last_trouble();
  // If a session was opened after all, it holds nothing, and ends with its TTL.
  return FailureOf(opened).WithoutEffect().Annotate(
      "open a session" + (trouble.empty() ? "" : " (last: " + trouble + ")"));
}

Session::~Session() { thread_->Close(); }

paxos::Result<Lock> Session::Acquire(const std::string& name, const LockOptions& options) {
  return Take(name, options);
}

Deniable<Lock> Session::Take(const std::string& name, const LockOptions& options) {
  lockservice::Take take = Lock::TakeFor(name, options, NewOwner());
  const bool is_plain =
      options.also.empty() && take.claims.front() == Claim{name} && take.terms == Terms{};
  return Lock::Obtain(thread_, std::move(take), {options.timeout, options.cancel},
                      is_plain ? Lock::Wording::kPlain : Lock::Wording::kTake);
}

paxos::Result<std::uint32_t> Session::Break(lockservice::Break breaking) {
  const std::string what = "break " + breaking.name;
  const Deniable<Released> released = ReplyAs<Released>(Call(std::move(breaking)));
  if (!released.has_value()) return released.error().Annotate(what);
  return released->count;
}

CallResult Session::Call(Operation operation, const WaitOptions& wait) {
  return thread_->Perform(std::move(operation), wait);
}

OwnerId Session::NewOwner() { return thread_->NextOwner(); }

Status Session::Ensure(std::chrono::milliseconds min_remaining) {
  const auto ensure = [&](Client& client, Instant now) {
    return client.Ensure(now, min_remaining, thread_->options().patience);
  };
  const CallResult result = thread_->Call(ensure, {}, {.is_always_made = true});
  return std::holds_alternative<Ensured>(result) ? Status::Ok() : FailureOf(result).WithoutEffect();
}

paxos::Duration Session::remaining() const {
  const paxos::KernelClocks clocks = paxos::net::ReadKernelClocks();
  const Instant now = TimeOf(clocks);
  return std::max(thread_->valid_until(clocks), now) - now;
}

Instant Session::valid_until() const { return thread_->valid_until(); }

}  // namespace lockservice
