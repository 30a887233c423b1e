#include "lockservice/client/observer_io.h"

#include <algorithm>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/session_thread_io.h"
#include "net/loop/address.h"
#include "service/common/shortage.h"

namespace lockservice {

using detail::OnEnd;
using paxos::Instant;
using paxos::Status;

namespace {

// The client repeats its question every wait_check_interval, and the server then waits anew. The
// patience begins only after the wait, so a short one shortens the wait too.
std::chrono::milliseconds LongestWaitForEvents(const SessionOptions& options) {
  const auto unrepeated =
      std::chrono::ceil<std::chrono::milliseconds>(options.client.wait_check_interval / 2);
  return std::min({kWatchWaitMax, options.patience / 2, unrepeated});
}

// A read changes nothing, whatever has become of it.
template <class Reply>
paxos::Result<Reply> ReadReply(CallResult result) {
  if (auto* reply = std::get_if<Reply>(&result)) return std::move(*reply);
  return FailureOf(result).WithoutEffect();
}

void ReadWithin(SessionThread& thread, Query query, paxos::Duration timeout,
                const std::stop_token& cancel, OnEnd<paxos::Result<ReadResult>> on_end) {
  auto begin = [query = std::move(query), timeout](Client& client, Instant now) {
    return client.Read(now, query, timeout);
  };
  thread.Start(std::move(begin), cancel, {.waits_for_upgrade = true},
               detail::Converting<CallResult>(std::move(on_end), ReadReply<ReadResult>));
}

}  // namespace

Status Observer::ValidateOptions(const SessionOptions& options) {
  if (Status valid = options.client.Validate(); !valid.ok()) return valid;
  if (options.identity.token.size() > kTokenBytesMax)
    return {paxos::ErrorCode::kInvalidArgument,
            "identity: a token has at most " + std::to_string(kTokenBytesMax) + " bytes"};
  for (const std::string& endpoint : options.client.endpoints) {
    const auto address = paxos::net::ParseAddress(endpoint);
    if (!address.has_value()) return address.error().Annotate("endpoints");
  }
  return Status::Ok();
}

paxos::Result<std::shared_ptr<SessionThread>> Observer::MakeThread(SessionOptions options) try {
  if (Status valid = ValidateOptions(options); !valid.ok()) return valid.WithoutEffect();
  return SessionThread::Make(std::move(options));
} catch (const std::system_error& error) {
  return paxos::service::detail::StatusOfShortage("start the client", error).WithoutEffect();
}

paxos::Result<std::unique_ptr<Observer>> Observer::Open(SessionOptions options) {
  const auto thread = MakeThread(std::move(options));
  if (!thread) return thread.error();
  return std::unique_ptr<Observer>(new Observer(*thread));
}

Observer::~Observer() { thread_->Stop(); }

paxos::Result<QueryReply> Observer::Read(Query query) {
  paxos::Result<ReadResult> read = ReadIndexed(std::move(query));
  if (!read.has_value()) return read.error();
  return std::move(read->reply);
}

paxos::Result<ReadResult> Observer::ReadIndexed(Query query, const std::stop_token& cancel) {
  return thread_->Await<paxos::Result<ReadResult>>(
      [&](auto on_end) { StartRead(std::move(query), {.cancel = cancel}, on_end); });
}

void Observer::StartRead(Query query, const WaitOptions& wait,
                         OnEnd<paxos::Result<ReadResult>> on_end) {
  const auto thread = thread_;  // the handler may destroy the observer meanwhile
  const SessionOptions& options = thread->options();
  const std::optional<std::chrono::milliseconds> limit = TimeLimitOf(wait);
  auto* events = std::get_if<ReadEvents>(&query);
  if (events == nullptr || events->wait.count() <= 0) {
    return ReadWithin(*thread, std::move(query), limit.value_or(options.patience), wait.cancel,
                      std::move(on_end));
  }
  const WaitDeadline deadline({limit});
  events->wait =
      BoundedWait(std::min({events->wait, LongestWaitForEvents(options), deadline.left() / 2}));
  const auto timeout =
      std::min<paxos::Duration>(events->wait + options.client.answer_timeout, deadline.left());
  auto on_page = [thread, again = *events, limit, deadline, cancel = wait.cancel,
                  on_end = std::move(on_end)](
                     const detail::Delivery<paxos::Result<ReadResult>>& answer) mutable {
    paxos::Result<ReadResult> page = answer();
    if (page.has_value() || page.error().reason() != paxos::ErrorReason::kNoAnswer)
      return on_end([result = std::move(page)]() mutable { return std::move(result); });
    // A late page does not show that no server answers: the next server waits anew, and a frozen
    // one is left only when it is asked again. A read that does not wait shows it.
    again.wait = {};
    ReadWithin(*thread, again, limit ? deadline.left() : thread->options().patience, cancel,
               on_end);
  };
  ReadWithin(*thread, std::move(query), timeout, wait.cancel, std::move(on_page));
}

paxos::Result<StaleResult> Observer::ReadLocal(Query query, LocalReadOptions options) {
  return thread_->Await<paxos::Result<StaleResult>>(
      [&](auto on_end) { StartReadLocal(std::move(query), options, {}, on_end); });
}

void Observer::StartReadLocal(Query query, LocalReadOptions options, const WaitOptions& wait,
                              OnEnd<paxos::Result<StaleResult>> on_end) {
  const auto thread = thread_;
  const paxos::Duration timeout = TimeLimitOf(wait).value_or(thread->options().patience);
  auto begin = [query = std::move(query), options, timeout](Client& client, Instant now) {
    return client.ReadLocal(now, query, options, timeout);
  };
  thread->Start(std::move(begin), wait.cancel, {.waits_for_upgrade = true},
                detail::Converting<CallResult>(std::move(on_end), ReadReply<StaleResult>));
}

paxos::Result<StaleResult> Observer::ReadStale(Query query) {
  return ReadReply<StaleResult>(thread_->CallOnceUpgraded([&](Client& client, Instant now) {
    return client.ReadStale(now, query, thread_->options().patience);
  }));
}

std::uint64_t Observer::cluster_changes() const { return thread_->cluster_changes(); }

bool Observer::IsInherited() const { return thread_->IsInherited(); }

}  // namespace lockservice
