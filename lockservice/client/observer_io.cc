#include "lockservice/client/observer_io.h"

#include <algorithm>

#include "lockservice/client/deadline_io.h"
#include "lockservice/client/session_thread_io.h"
#include "net/address.h"

namespace lockservice {

using paxos::Instant;
using paxos::Status;

Status Observer::ValidateOptions(const SessionOptions& options) {
  if (Status valid = options.client.Validate(); !valid.ok()) return valid;
  for (const std::string& endpoint : options.client.endpoints) {
    const auto address = paxos::net::ParseAddress(endpoint);
    if (!address.has_value()) return address.error().Annotate("endpoints");
  }
  return Status::Ok();
}

paxos::Result<std::unique_ptr<Observer>> Observer::Open(SessionOptions options) {
  if (Status valid = ValidateOptions(options); !valid.ok()) return valid;
  return std::unique_ptr<Observer>(new Observer(SessionThread::Make(std::move(options))));
}

Observer::~Observer() { thread_->Stop(); }

paxos::Result<QueryReply> Observer::Read(Query query) {
  paxos::Result<ReadResult> read = ReadIndexed(std::move(query));
  if (!read.has_value()) return read.error();
  return std::move(read->reply);
}

paxos::Result<ReadResult> Observer::ReadIndexed(Query query, const std::stop_token& cancel) {
  std::chrono::milliseconds timeout = thread_->options().patience;
  if (auto* events = std::get_if<ReadEvents>(&query)) {
    // After a failover the next server waits anew, and that must fit into the patience.
    events->wait = BoundedWait(std::min({events->wait, kWatchWaitMax, timeout / 2}));
    timeout += events->wait;
  }
  return ReplyAs<ReadResult>(thread_->CallOnceUpgraded(
      [&](Client& client, Instant now) { return client.Read(now, query, timeout); }, cancel));
}

paxos::Result<StaleResult> Observer::ReadStale(Query query) {
  return ReplyAs<StaleResult>(thread_->CallOnceUpgraded([&](Client& client, Instant now) {
    return client.ReadStale(now, query, thread_->options().patience);
  }));
}

bool Observer::IsInherited() const { return thread_->IsInherited(); }

}  // namespace lockservice
