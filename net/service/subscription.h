// The events that a service's state machine emits, each once and in order, also across failovers
// [E1]. Reading them writes nothing to the log, and needs no session.
//
//   Subscription changes(client, "jobs/", *client.AskForEventPosition().get());
//   Result<EmittedEvent> event = co_await changes.AsyncNext(asio::use_awaitable);
//
// To follow a state, ask for the position first, then for the state, and read on from the position:
// nothing is missed, though the state may include the first events. To go on in another process,
// keep the `position` of the last event that you have handled.
//
// An error with ErrorReason::kFellBehind is final: the servers have forgotten events that were not
// read (SessionTableOptions::event_bytes_max), or the cluster was made anew. So begin anew with the
// state. After a time limit or a cancellation the subscription goes on where it was.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "net/service/client.h"
#include "paxos/session/events.h"

namespace paxos::service {

namespace detail {
class EventReader;
}

class Subscription {
 public:
  // The events that follow `after`, if their names begin with `prefix`. `client` must outlive its
  // calls. A copy is the same subscription.
  Subscription(Client& client, std::string prefix, EventPosition after);

  // The next event, however long that takes. Only one may be asked for at a time. A limit of 0
  // polls: an event that the servers have comes with a later call.
  Future<EmittedEvent> Next(Duration limit = kNoTimeLimit);
  net::Cancel Next(Duration limit, Callback<EmittedEvent> on_end);

  template <class Token>
  auto AsyncNext(Duration limit, Token&& token) {
    return net::CompleteWith<EmittedEvent>(
        std::forward<Token>(token),
        [self = *this, limit](auto on_end) mutable { return self.Next(limit, std::move(on_end)); });
  }
  template <class Token>
  auto AsyncNext(Token&& token) {
    return AsyncNext(kNoTimeLimit, std::forward<Token>(token));
  }

 private:
  Client* client_;
  std::shared_ptr<detail::EventReader> reader_;
};

}  // namespace paxos::service
