// Wakes those who wait for a change of flat keys at this server. It reads each event once, so the
// cost of a write does not grow with the number of watchers of other keys. Whoever waits for a
// single key is also woken by the events of the lock with that name (hold_ends.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "lockservice/doors/gateway.h"

namespace lockservice::doors::leasing {

class KeyFollower {
 public:
  // It gets a revision up to which nothing in the span has changed since it began to wait, or
  // kUnavailable if the server is cut off.
  using OnChange = std::function<void(const paxos::Result<Revision>&)>;

  struct Withdrawal {
    std::uint64_t id;
    void operator()(KeyFollower* follower) const { follower->Withdraw(id); }
  };
  // Destruction ends the wait. The follower must outlive it.
  using Ticket = std::unique_ptr<KeyFollower, Withdrawal>;

  // `on_change` is called once, later, and perhaps in vain. The gateway is always the same.
  [[nodiscard]] Ticket When(Gateway& gateway, KeySpan span, OnChange on_change);
  // Calls at once those that are due.
  void Look();

 private:
  struct Waiter {
    KeySpan span;
    OnChange on_change;
  };
  using Due = std::map<std::uint64_t, paxos::Result<Revision>>;

  void Await();
  void Withdraw(std::uint64_t id);
  void Unlist(std::uint64_t id, const KeySpan& span);
  void FindDue(const lockservice::detail::KeyEvent& event, Due& due);
  void FindDueForLocks(const KeyFeed& feed, EventPosition after, Due& due);
  void WakeAll(const paxos::Result<Revision>& outcome);
  void Wake(const Due& due);

  Gateway* gateway_ = nullptr;
  std::map<std::uint64_t, Waiter> waiters_;
  std::set<std::pair<std::string, std::uint64_t>> by_prefix_;  // of their spans
  std::map<std::size_t, std::size_t> lengths_;                 // of the prefixes, and how many
  std::uint64_t last_id_ = 0;
  Revision seen_{};
  EventPosition heard_{};
  std::size_t misses_ = 0;          // in this Look
  std::optional<Pending> pending_;  // while somebody waits
};

}  // namespace lockservice::doors::leasing
