// The Async... calls of Session, Lock and Observer. They take any completion token of Asio: a
// callback, use_future, use_awaitable, deferred. They are defined here so that a file with only
// blocking calls need not compile Asio.
//
//   paxos::Result<Lock> lock = co_await session.AsyncAcquire("jobs/nightly", use_awaitable);
//
// A handler gets what the blocking call of that name returns. A call that waits holds up no other
// call, and no thread. The object must outlive the start of the call. For AsyncUpgrade and
// AsyncDowngrade, the Lock must stay in its place until the handler runs, and changes only then.
// The end of a session completes its calls with kUnavailable.
//
// A handler runs on its executor (quorate/asio.h), which must outlive the call. It may release or
// destroy a Lock, and destroy the Session; ~Session waits for the servers there as anywhere. A
// handler without an executor is a callback of the session: it must not wait or throw, and its
// blocking calls are refused.
//
// The `timeout` of a call's options is its time limit. The handler's cancellation slot cancels it,
// and so does the options' `cancel`; the error then has ErrorReason::kCancelled.
//  - An acquire or an upgrade is withdrawn, and the log decides which came first (S14). You get the
//    lock after all, or an error without effect. If no server tells before the session's validity
//    ends, the error is kUnavailable, and the client gives back a later grant.
//  - A read, AsyncEnsure and AsyncOpen end at once, without effect. AsyncOpen's limit is
//    `patience`.
//  - A release, a break or a write ends at once and goes on, so MayHaveTakenEffect() is true.
//  - A downgrade, and a Transact that takes a lock, end only with their answer or their limit.
//    A downgrade that passes its limit stops the stop tokens of all locks (Lock::stop_token).
// Where nothing queues, a limit that has passed is kNotFound, as when the patience has. While the
// servers are too old for a call, it waits for the session's patience, whatever its limit.
//
// If a handler is destroyed without having run, its Lock is released; after a downgrade that also
// stops the stop tokens of all locks. A Lock that was received and dropped, as by the loser of
// Asio's `||`, is destroyed as usual, which leaves a durable lock behind. What AsyncCall takes has
// no handle, and is the caller's to give back.
//
// Treat a lock as shared from the call of AsyncDowngrade on, since the servers may admit readers
// before the handler runs. A handler without an executor runs on any of the library's threads, and
// may destroy a Lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "lockservice/client/delivery.h"
#include "lockservice/client/session_io.h"
#include "quorate/asio.h"

namespace lockservice {

namespace detail {

// Runs `start(wait, on_end)`, with a `wait.cancel` that the token's cancellation slot stops too.
template <class Outcome, class CompletionToken, class Start>
auto Initiate(CompletionToken&& token, WaitOptions wait, Start start) {
  return paxos::net::CompleteWithDelivery<Outcome>(
      std::forward<CompletionToken>(token),
      [wait = std::move(wait), start = std::move(start)](auto on_end) mutable {
        std::stop_source source;
        paxos::net::Cancel cancel = [source]() mutable { source.request_stop(); };
        const auto link =
            std::make_shared<std::stop_callback<paxos::net::Cancel>>(wait.cancel, cancel);
        start(WaitOptions{wait.timeout, source.get_token()},
              OnEnd<Outcome>(
                  [link, on_end](Delivery<Outcome> delivery) { on_end(std::move(delivery)); }));
        return cancel;
      });
}

}  // namespace detail

// ---- Session --------------------------------------------------------------------------------

template <class CompletionToken>
auto Session::AsyncOpen(SessionOptions options, CompletionToken&& token) {
  return detail::Initiate<Opened>(
      std::forward<CompletionToken>(token), {},
      [options = std::move(options)](const WaitOptions& own, auto on_end) mutable {
        StartOpen(std::move(options), own.cancel, std::move(on_end));
      });
}

template <class CompletionToken>
auto Session::AsyncAcquire(std::string name, LockOptions options, CompletionToken&& token) {
  WaitOptions wait{options.timeout, options.cancel};
  return detail::Initiate<paxos::Result<Lock>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, name = std::move(name), options = std::move(options)](const WaitOptions& own,
                                                                   auto on_end) mutable {
        options.cancel = own.cancel;
        StartTake(name, options,
                  detail::Converting<Deniable<Lock>>(std::move(on_end), [](Deniable<Lock> lock) {
                    return paxos::Result<Lock>(std::move(lock));
                  }));
      });
}

template <class CompletionToken>
auto Session::AsyncAcquire(std::string name, CompletionToken&& token) {
  return AsyncAcquire(std::move(name), LockOptions{}, std::forward<CompletionToken>(token));
}

template <class CompletionToken>
auto Session::AsyncTake(std::string name, LockOptions options, CompletionToken&& token) {
  WaitOptions wait{options.timeout, options.cancel};
  return detail::Initiate<Deniable<Lock>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, name = std::move(name), options = std::move(options)](const WaitOptions& own,
                                                                   auto on_end) mutable {
        options.cancel = own.cancel;
        StartTake(name, options, std::move(on_end));
      });
}

template <class CompletionToken>
auto Session::AsyncBreak(lockservice::Break breaking, WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<paxos::Result<std::uint32_t>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, breaking = std::move(breaking)](const WaitOptions& own, auto on_end) mutable {
        StartBreak(std::move(breaking), own, std::move(on_end));
      });
}

template <class CompletionToken>
auto Session::AsyncCall(Operation operation, WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<CallResult>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, operation = std::move(operation)](const WaitOptions& own, auto on_end) mutable {
        StartCall(std::move(operation), own, std::move(on_end));
      });
}

template <class CompletionToken>
auto Session::AsyncCall(Operation operation, CompletionToken&& token) {
  return AsyncCall(std::move(operation), WaitOptions{}, std::forward<CompletionToken>(token));
}

template <class CompletionToken>
auto Session::AsyncEnsure(std::chrono::milliseconds min_remaining, WaitOptions wait,
                          CompletionToken&& token) {
  return detail::Initiate<paxos::Status>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, min_remaining](const WaitOptions& own, auto on_end) mutable {
        StartEnsure(min_remaining, own, std::move(on_end));
      });
}

// ---- Lock -----------------------------------------------------------------------------------

template <class CompletionToken>
auto Lock::AsyncUpgrade(WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<Deniable<Token>>(std::forward<CompletionToken>(token), std::move(wait),
                                           [this](const WaitOptions& own, auto on_end) mutable {
                                             StartUpgrade(own, std::move(on_end));
                                           });
}

template <class CompletionToken>
auto Lock::AsyncDowngrade(WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<paxos::Status>(std::forward<CompletionToken>(token), std::move(wait),
                                         [this](const WaitOptions& own, auto on_end) mutable {
                                           StartDowngrade(own, std::move(on_end));
                                         });
}

template <class CompletionToken>
auto Lock::AsyncRelease(WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<paxos::Status>(std::forward<CompletionToken>(token), std::move(wait),
                                         [this](const WaitOptions& own, auto on_end) mutable {
                                           StartRelease(own, std::move(on_end));
                                         });
}

template <class CompletionToken>
auto Lock::AsyncRelease(CompletionToken&& token) {
  return AsyncRelease(WaitOptions{}, std::forward<CompletionToken>(token));
}

// ---- Observer -------------------------------------------------------------------------------

template <class CompletionToken>
auto Observer::AsyncReadIndexed(Query query, WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<paxos::Result<ReadResult>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, query = std::move(query)](const WaitOptions& own, auto on_end) mutable {
        StartRead(std::move(query), own, std::move(on_end));
      });
}

template <class Reply, class CompletionToken>
auto Observer::AsyncReadAs(Query query, WaitOptions wait, CompletionToken&& token) {
  return detail::Initiate<paxos::Result<Indexed<Reply>>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, query = std::move(query)](const WaitOptions& own, auto on_end) mutable {
        StartRead(std::move(query), own,
                  detail::Converting<paxos::Result<ReadResult>>(std::move(on_end), &As<Reply>));
      });
}

template <class Reply, class CompletionToken>
auto Observer::AsyncReadAs(Query query, CompletionToken&& token) {
  return AsyncReadAs<Reply>(std::move(query), WaitOptions{}, std::forward<CompletionToken>(token));
}

template <class CompletionToken>
auto Observer::AsyncReadLocal(Query query, LocalReadOptions options, WaitOptions wait,
                              CompletionToken&& token) {
  return detail::Initiate<paxos::Result<StaleResult>>(
      std::forward<CompletionToken>(token), std::move(wait),
      [this, query = std::move(query), options](const WaitOptions& own, auto on_end) mutable {
        StartReadLocal(std::move(query), options, own, std::move(on_end));
      });
}

}  // namespace lockservice
