// Locks for programs. Calls block, and may come from any thread. The Async... calls take Asio's
// completion tokens instead. async_io.h defines them, so that only their users compile Asio.
//
//   auto session = Session::Open({.client = {.endpoints = {"10.0.0.1:7201", "10.0.0.2:7201"}}});
//   if (!session.has_value()) return session.error();
//   auto lock = (*session)->Acquire("jobs/nightly", {.note = "backup of db1"});
//   if (!lock.has_value()) return lock.error();
//   while (!lock->stop_token().stop_requested() && more()) write(step, lock->token());
//
// A Session has a thread and a connection of its own, and all its locks share them. So a process
// needs only one. The Session keeps itself alive, and its locks with it.
//
// After fork(2), a session and its locks stay with the parent. In the child, its calls fail with
// kUnavailable, its locks are not valid, and destroying them releases nothing. The child may open a
// session of its own. A stop token that was copied before the fork never fires in the child. A
// program that calls daemon(3) opens its session afterwards.
//
// Status::IsSafeToRetry says whether to make a call again. The code of an error says more:
//   kConflict, kTimeout   somebody else holds the lock; the message says who
//   kUnavailable          the session has ended, and its locks are gone: open another session
//   kOverloaded           nothing was done: try again later
//   kNotFound             no server answers; a write may still take effect, once
//   kNotPermitted         the servers' rules forbid it, or TLS fails; nothing was done
//   kInvalidArgument      do not try again
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "lockservice/client/client.h"
#include "lockservice/client/lock_io.h"
#include "lockservice/client/observer_io.h"
#include "quorate/result.h"

namespace lockservice {

// It reads as an Observer does.
class Session : public Observer {
 public:
  // Blocks until the session is open.
  static paxos::Result<std::unique_ptr<Session>> Open(SessionOptions options);
  // Closes it: its locks are free at once if a server can be reached, else with its TTL. A callback
  // of the session may destroy it too, unless a recipe is using it; the closing then goes on in the
  // background.
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Waits in line. Each call is a holder of its own (S10): two locks of one name exclude each
  // other.
  paxos::Result<Lock> Acquire(const std::string& name, const LockOptions& options = {});
  // The same, for a program that tells denials apart.
  Deniable<Lock> Take(const std::string& name, const LockOptions& options = {});
  // S19. Returns how many holds are still to end with their sessions. kInvalidArgument: not held.
  paxos::Result<std::uint32_t> Break(lockservice::Break breaking);
  // Any operation, as Client::Call; ReplyAs (denial.h) reads the result. Without a timeout, an
  // operation that queues waits for ever, and the others for the session's patience. With a timeout
  // of 0 it does not queue. The caller gives back what it takes.
  CallResult Call(Operation operation, const WaitOptions& wait = {});
  // For Call: an owner that nothing else in this session has.
  [[nodiscard]] OwnerId NewOwner();
  // Returns once that much validity is left (S16).
  paxos::Status Ensure(std::chrono::milliseconds min_remaining);

  // ---- with completion tokens. Include async_io.h, which defines and describes them.
  template <class CompletionToken>
  static auto AsyncOpen(SessionOptions options, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncAcquire(std::string name, LockOptions options, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncAcquire(std::string name, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncTake(std::string name, LockOptions options, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncBreak(lockservice::Break breaking, WaitOptions wait, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncCall(Operation operation, WaitOptions wait, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncCall(Operation operation, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncEnsure(std::chrono::milliseconds min_remaining, WaitOptions wait,
                   CompletionToken&& token);

  [[nodiscard]] paxos::SessionId id() const { return id_; }
  // For so long its locks are surely valid from now on; 0 if they are not.
  [[nodiscard]] paxos::Duration remaining() const;
  // Locks of it are valid until then. Compare it with paxos::net::Now(). CLOCK_BOOTTIME shows the
  // same to a millisecond, unless a time daemon has moved it by more than a quartz's error lately
  // (net/loop/clock.h). Other programs are told remaining().
  [[nodiscard]] paxos::Instant valid_until() const;

 private:
  friend class DoubleBarrier;
  friend class Transaction;
  Session(std::shared_ptr<SessionThread> thread, paxos::SessionId id)
      : Observer(std::move(thread)), id_(id) {}

  using Opened = paxos::Result<std::unique_ptr<Session>>;
  // If no session was opened, this waits for the end of `thread`.
  static Opened FinishOpen(const std::shared_ptr<SessionThread>& thread, const CallResult& result);

  // These begin a call, and return.
  static void StartOpen(SessionOptions options, const std::stop_token& cancel,
                        detail::OnEnd<Opened> on_end);
  void StartTake(const std::string& name, const LockOptions& options,
                 detail::OnEnd<Deniable<Lock>> on_end);
  void StartBreak(lockservice::Break breaking, const WaitOptions& wait,
                  detail::OnEnd<paxos::Result<std::uint32_t>> on_end);
  void StartCall(Operation operation, const WaitOptions& wait, detail::OnEnd<CallResult> on_end);
  void StartEnsure(std::chrono::milliseconds min_remaining, const WaitOptions& wait,
                   detail::OnEnd<paxos::Status> on_end);

  paxos::SessionId id_;
};

}  // namespace lockservice
