// The handle of a lock that a Session has acquired (session_io.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "lockservice/client/delivery.h"
#include "lockservice/client/denial.h"
#include "lockservice/client/options_io.h"

namespace lockservice {

class SessionThread;

// A lock that is held, until it is released or destroyed. Move-only; one thread at a time.
//
// Only Release frees a durable lock (S18). Its destructor leaves it behind, as a crash would, for
// its durable owner to take over.
class Lock {
 public:
  Lock(Lock&&) noexcept = default;
  Lock& operator=(Lock&& other) noexcept;
  ~Lock();

  [[nodiscard]] const std::string& name() const { return name_; }
  // For whatever the lock protects: it refuses lower tokens than it has seen (guard.h).
  [[nodiscard]] Token token() const { return taken_.token; }
  // Surely held now. A few nanoseconds; ask before each step that must be exclusive.
  [[nodiscard]] bool valid() const;
  // Asked to stop when validity ends, for good: even if the session is confirmed again, the
  // critical section that was told to stop has stopped. The same happens to all locks of the
  // session when one of them may be gone because its Downgrade or its Transaction got no answer.
  // It does not wait for a server to report the loss, since that can come seconds after another
  // client has got the lock. A release requests no stop.
  [[nodiscard]] std::stop_token stop_token() const;

  // Of name(), as Upgrade and Downgrade have left it.
  [[nodiscard]] Mode mode() const { return mode_; }
  // Which of the places 0..limit-1 its permits are; none in other modes.
  [[nodiscard]] std::vector<std::uint32_t> places() const { return places(name_); }
  [[nodiscard]] std::vector<std::uint32_t> places(const std::string& name) const;
  // Its durable owner had left it behind, so the work that it protects may be half done.
  [[nodiscard]] bool taken_over() const { return taken_.taken_over; }

  // S11: makes its shared names exclusive without letting go of them, and returns the new token.
  // If that fails, the lock stays as it was. After Denial::kUpgradeConflict, release it: the other
  // upgrader waits for that. A durable lock cannot change its mode.
  Deniable<Token> Upgrade(const WaitOptions& wait = {});
  // Makes its exclusive names shared in one command, so no writer comes between. The token stays.
  // If no server answers (kNotFound), stop_token() is stopped and the lock is given back.
  paxos::Status Downgrade();

  // Gives it back and waits for the answer. Not released for certain: it is tried on, and ends with
  // the session at the latest. A callback of stop_token() may give it back as well, but does not
  // learn the answer: kUnavailable.
  paxos::Status Release();

  // ---- with completion tokens. Include async_io.h, which defines and describes them.
  template <class CompletionToken>
  auto AsyncUpgrade(WaitOptions wait, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncDowngrade(WaitOptions wait, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncRelease(WaitOptions wait, CompletionToken&& token);
  template <class CompletionToken>
  auto AsyncRelease(CompletionToken&& token);

 private:
  friend class Session;
  friend class Transaction;

  // kPlain: Acquire and Release, which every server knows, but which meet no deadlock search (S31).
  enum class Wording : std::uint8_t { kPlain, kTake };

  static Take TakeFor(const std::string& name, const LockOptions& options, OwnerId owner);
  static Deniable<Lock> Obtain(const std::shared_ptr<SessionThread>& thread, Take take,
                               const WaitOptions& wait, Wording wording);
  // Makes the handle of a grant, and confirms a durable one.
  static Deniable<Lock> Accept(const std::shared_ptr<SessionThread>& thread, Take take, Taken taken,
                               Wording wording);
  Lock(std::shared_ptr<SessionThread> thread, Take take, Taken taken, Wording wording);

  // These begin a call, and return.
  static void StartObtain(const std::shared_ptr<SessionThread>& thread, Take take,
                          const WaitOptions& wait, Wording wording,
                          detail::OnEnd<Deniable<Lock>> on_end);
  static void StartAccept(Lock granted, detail::OnEnd<Deniable<Lock>> on_end);
  void StartUpgrade(const WaitOptions& wait, detail::OnEnd<Deniable<Token>> on_end);
  void StartDowngrade(const WaitOptions& wait, detail::OnEnd<paxos::Status> on_end);
  void StartRelease(const WaitOptions& wait, detail::OnEnd<paxos::Status> on_end);

  // Takes over another grant of its names, gives back its own, and keeps its stop token.
  void Become(Lock other);
  [[nodiscard]] paxos::Result<Take> Converted(Mode to) const;
  [[nodiscard]] Give AsGive() const { return {take_.claims, take_.owner, taken_.token}; }
  [[nodiscard]] Operation Worded(Give give) const;
  void GiveUnheard(Give give);
  void Abandon();
  // A transaction has given it back.
  void Forget();

  std::shared_ptr<SessionThread> thread_;  // null: released, or moved from
  std::string name_;
  Mode mode_;
  Take take_;
  Taken taken_;
  Wording wording_;
  std::stop_token stop_token_;
  // If set: a downgrade has ended this grant, and its handler has never run.
  std::shared_ptr<std::atomic<bool>> is_stale_;
};

}  // namespace lockservice
