// The grant rule, for all modes, permits and several names (S06, S11, S22).
//
// A request goes through its names in the order of their bytes. At each one it passes and reserves
// it, or waits in its queue; behind the last one it is granted. It keeps only smaller names while
// it waits, so requests cannot block one another in a circle. Nobody passes a waiter, except an
// owner that has a hold on the lock already.
//
// A request *fits* if its mode goes with the holds of all other owners, and enough permits are
// free. It gets the lowest free places. A hold *covers* a request if its mode allows all that the
// request's does.
//
//   at a name                            the request
//   nobody waits, and it fits            reserves the name
//   its owner has a hold that covers it  reserves the name, even if others wait
//   its owner has a weaker hold          reserves the name if it fits, or waits before all others
//   otherwise                            waits at the end of the queue
//
// A try passes waiters only in the second case. An owner cannot change its permits or its durable
// hold by asking again, so more permits need another owner id. A durable owner (S18) that comes
// back before its old session has ended waits, and others queue after it. Unless it asks for
// exactly the old names and modes, a request that would wait for the old grant is refused, since it
// would wait for ever.
//
// Waiters are served from the front for as long as they fit. One command serves only so many, and
// Ticks serve the rest, 10 ms apart. Never put off are an Acquire (S31), a take-over, and the other
// waits of an owner that was just served.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/locks/forms.h"
#include "lockservice/objects/locks/lock_store.h"

namespace lockservice::detail {

// LockSet describes the public functions.
class Grants {
 public:
  explicit Grants(LockStore& store) : store_(store) {}

  std::optional<Granted> GrantIfFree(paxos::SessionId session, Acquire& acquire);
  std::optional<TakeOutcome> Admit(LockRequest&& request);
  [[nodiscard]] std::optional<TakeOutcome> Refusal(const LockRequest& request) const;

  void Serve();
  std::vector<LateOutcome> TakeLate() { return std::exchange(late_, {}); }
  [[nodiscard]] bool has_late() const { return !late_.empty(); }
  [[nodiscard]] bool has_put_off() const { return !put_off_.empty(); }

 private:
  [[nodiscard]] std::optional<TakeOutcome> RefusalOfNew(const LockRequest& request) const;
  [[nodiscard]] std::optional<Token> ReentryOf(const LockRequest& request) const;
  [[nodiscard]] std::optional<TakeOutcome> RefusalOfReentry(const LockRequest& request,
                                                            Token token) const;
  TakeOutcome Reenter(const LockRequest& request, Token token);
  HoldRef AddWeaker(HoldRef cover, Mode mode);

  std::optional<TakeOutcome> Step(LockRequest&& request);
  std::optional<TakeOutcome> Pass(LockAt lock, LockRequest&& request);
  std::optional<TakeOutcome> Wait(LockAt lock, LockRequest request);
  Taken Grant(LockAt last, const LockRequest& request);
  void NoteGranted(HoldRef ref, Taken& taken);

  template <class GoOn>
  void Resume(paxos::SessionId session, std::uint64_t seq, GoOn go_on);
  void ServeFirst(LockAt lock);
  void ResumeOwnWaits(const std::string& name, const LockOwner& owner);

  Taken TakeOver(const LockRequest& request, Token left);
  void ServeHeirs();
  void ServeHeir(const LockRequest& waiter);

  LockStore& store_;
  // Until the next command. Every lock whose first waiter fits is here or in LockStore::dirty.
  std::set<std::string> put_off_;
  // ---- within one command
  std::vector<LateOutcome> late_;
  paxos::CommandIndex serving_{};
  std::size_t served_ = 0;
};

}  // namespace lockservice::detail
