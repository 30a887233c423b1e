// What a Session and its Locks share: the thread that runs their client, and how other threads
// call it.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "lockservice/client/client_io.h"
#include "lockservice/client/delivery.h"
#include "lockservice/client/session_io.h"
#include "net/loop/loop.h"
#include "paxos/base/forks.h"

namespace lockservice {

// A token that has been asked to stop.
std::stop_token StoppedToken();

// What a call may ask beside the usual.
struct CallTerms {
  // It is made also while `calls_max` calls are pending. They may be waiting for this very call.
  bool is_always_made = false;
  // If no server answers within the patience, this is sent once the call has its answer. Sent
  // earlier, it could be applied first: the servers do not order the calls of a session.
  std::optional<Operation> undo{};
  // If no server answers in time, the stop tokens of the session's locks are stopped. That comes
  // before the client gives back what the call has taken.
  bool stops_locks_if_unanswered = false;
  // It is made again while the answer is kNotUpgraded, for as long as the session's patience.
  bool waits_for_upgrade = false;
  // A cancellation ends the wait at once, and the call goes on. Not for a call that takes a lock,
  // since nobody would hear of the grant.
  bool is_abandoned_at_cancel = false;
};

class SessionThread final : public std::enable_shared_from_this<SessionThread>,
                            private ClientEvents {
 public:
  explicit SessionThread(SessionOptions options);
  // One that a forked child never destroys, since that would take the parent's connection down.
  static std::shared_ptr<SessionThread> Make(SessionOptions options);
  // Stop must have been called.
  ~SessionThread() override;

  // Begins a call of the client, and returns. `cancel` withdraws it.
  void Start(std::function<CallId(Client&, paxos::Instant)> begin, std::stop_token cancel,
             CallTerms terms, detail::OnEnd<CallResult> on_end);
  // The same for an operation; see Session::Call.
  void StartOperation(Operation operation, const WaitOptions& wait, CallTerms terms,
                      detail::OnEnd<CallResult> on_end);
  // Runs `start(on_end)`, and waits for the outcome. The session's own thread would wait for
  // itself, so there the call that `start` begins is refused.
  template <class Outcome, class Function>
  Outcome Await(const Function& start) {
    const auto promise = std::make_shared<std::promise<detail::Delivery<Outcome>>>();
    std::future<detail::Delivery<Outcome>> ended = promise->get_future();
    const bool is_callback = IsCurrent();
    if (is_callback) is_awaited_by_callback_ = true;
    start(
        [promise](detail::Delivery<Outcome> delivery) { promise->set_value(std::move(delivery)); });
    if (is_callback) is_awaited_by_callback_ = false;
    return ended.get()();
  }

  // As Start, and waits for the completion.
  CallResult Call(std::function<CallId(Client&, paxos::Instant)> begin,
                  const std::stop_token& cancel = {}, const CallTerms& terms = {});
  // The same without waiting, however many calls are pending; nobody hears of the completion.
  void Begin(std::function<CallId(Client&, paxos::Instant)> begin);
  // As Call, with CallTerms::waits_for_upgrade.
  CallResult CallOnceUpgraded(const std::function<CallId(Client&, paxos::Instant)>& begin,
                              const std::stop_token& cancel = {}, const CallTerms& terms = {});
  // As StartOperation, and waits for the completion.
  CallResult Perform(Operation operation, const WaitOptions& wait = {},
                     const CallTerms& terms = {});
  // Closes the session, and then does as Stop. For a callback, which cannot wait, a thread of its
  // own does both; the locks are invalid at once, and no callback follows.
  void Close();
  // The last call: waits for the thread's end. What is pending completes as kNoSession. For a
  // callback, it does as Close.
  void Stop();

  // Whether the caller is a callback of the session.
  [[nodiscard]] bool IsCurrent() const;
  // Whether the caller is a forked child of the process that has the thread. To a child, the
  // session is as if it were closed.
  [[nodiscard]] bool IsInherited() const;
  [[nodiscard]] const SessionOptions& options() const { return options_; }
  [[nodiscard]] OwnerId NextOwner() { return OwnerId(++last_owner_); }
  // On the clock of paxos::net::Now(), of which `clocks` is a reading. If the machine was suspended
  // and the thread has not noticed yet, this has (paxos::ClientValidity::OnResume).
  [[nodiscard]] paxos::Instant valid_until(const paxos::KernelClocks& clocks) const;
  [[nodiscard]] paxos::Instant valid_until() const;  // by a reading of its own
  // As Client::cluster_changes, up to date before a call completes.
  [[nodiscard]] std::uint64_t cluster_changes() const { return cluster_changes_; }
  // Why no server was reached the last time, or "". After Stop.
  [[nodiscard]] const std::string& last_trouble() const { return last_trouble_; }
  // Of locks that are granted now.
  [[nodiscard]] std::stop_token stop_token();
  // Stops the tokens that have been given out. From any thread.
  void StopPresentLocksSoon();

 private:
  struct Caller;

  void SetUpThread();
  void TearDown();
  void StopLocks();
  void StopPresentLocks();
  void RenewStopSource();
  void Attempt(const std::shared_ptr<Caller>& caller);
  void Withdraw(Caller& caller);
  void GiveUp(Caller& caller);
  void PauseForUpgrade(Caller& caller);
  void Finish(Caller& caller, CallResult result);
  void OnCompletion(const Completion& completion) override;
  void OnStateChange(const StateChange& change) override;
  void OnTurnEnd() override;
  bool Post(std::function<void()> function);

  const SessionOptions options_;
  const paxos::detail::OwningProcess owner_;
  std::atomic<std::uint64_t> last_owner_ = kCommandLineOwner.value();
  std::atomic<std::int64_t> valid_until_;
  std::atomic<std::int64_t> in_suspend_ = 0;  // what it counts with; written after it
  std::atomic<std::uint64_t> cluster_changes_ = 0;

  std::mutex mutex_;  // guards what is below
  std::stop_source stop_source_;
  bool is_stopped_ = false;

  // ---- the thread's own
  std::map<CallId, std::shared_ptr<Caller>> callers_;
  std::map<CallId, Operation> undos_;  // of calls whose callers have given up
  bool is_told_safe_ = true;           // by the last change of state
  bool is_closed_by_callback_ = false;
  bool is_awaited_by_callback_ = false;
  std::string last_trouble_;
  paxos::net::detail::Loop loop_{nullptr};
  std::optional<ClientLoop> link_;  // until the loop ends
};

}  // namespace lockservice
