// The grant rule, for all modes, permits and several names (S06, S11, S22).
//
// A request goes through its names in the order of their bytes. At each one it passes and reserves
// it, or waits in its queue; behind the last one it is granted. It keeps only smaller names while
// it waits, so requests cannot block one another in a circle. Nobody passes a waiter, except an
// owner that has a hold on the lock already.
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
