#include "lockservice/client/observer_io.h"

#include <algorithm>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/session_thread_io.h"
#include "net/address.h"

namespace lockservice {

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

paxos::Result<std::unique_ptr<Observer>> Observer::Open(SessionOptions options) {
  if (Status valid = ValidateOptions(options); !valid.ok()) return valid.WithoutEffect();
  return std::unique_ptr<Observer>(new Observer(SessionThread::Make(std::move(options))));
}

Observer::~Observer() { thread_->Stop(); }

paxos::Result<QueryReply> Observer::Read(Query query) {
  paxos::Result<ReadResult> read = ReadIndexed(std::move(query));
  if (!read.has_value()) return read.error();
  return std::move(read->reply);
}

paxos::Result<ReadResult> Observer::ReadIndexed(Query query, const std::stop_token& cancel) {
  const SessionOptions& options = thread_->options();
  const auto read_within = [&](paxos::Duration timeout) {
    return ReadReply<ReadResult>(thread_->CallOnceUpgraded(
        [&](Client& client, Instant now) { return client.Read(now, query, timeout); }, cancel));
  };
  auto* events = std::get_if<ReadEvents>(&query);
  if (events != nullptr && events->wait.count() > 0) {
    events->wait = BoundedWait(std::min(events->wait, LongestWaitForEvents(options)));
    paxos::Result<ReadResult> page = read_within(events->wait + options.client.answer_timeout);
    if (page.has_value() || page.error().reason() != paxos::ErrorReason::kNoAnswer) return page;
    // A late page does not show that no server answers: the next server waits anew, and a frozen
    // one is left only when it is asked again. A read that does not wait shows it.
    events->wait = {};
  }
  return read_within(options.patience);
}

paxos::Result<StaleResult> Observer::ReadLocal(Query query, LocalReadOptions options) {
  return ReadReply<StaleResult>(thread_->CallOnceUpgraded([&](Client& client, Instant now) {
    return client.ReadLocal(now, query, options, thread_->options().patience);
  }));
}

paxos::Result<StaleResult> Observer::ReadStale(Query query) {
  return ReadReply<StaleResult>(thread_->CallOnceUpgraded([&](Client& client, Instant now) {
    return client.ReadStale(now, query, thread_->options().patience);
  }));
}

bool Observer::IsInherited() const { return thread_->IsInherited(); }

}  // namespace lockservice
