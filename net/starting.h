// [N2] How a server shows that it is starting: it takes its peers' connections, and does not answer
// yet. A peer that did not stop cleanly then waits longer for it (paxos/liveness/absences.h) than
// for a server that refuses connections. It needs no frame, so every release can be the dialer.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>

#include "net/address.h"
#include "paxos/threads.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos::net::detail {

// A dialer takes the other side to be starting once its hello has been unanswered for so long.
inline constexpr Duration kStartingAfter = std::chrono::seconds{1};

// Listens, and accepts nothing. Destroy it just before the real listener opens: those who have
// connected then dial again, with a fresh hello. If the address cannot be had it does nothing, and
// leaves the error to the real listener.
class StartingPort {
 public:
  explicit StartingPort(const Address& address);
  ~StartingPort();
  StartingPort(const StartingPort&) = delete;
  StartingPort& operator=(const StartingPort&) = delete;

 private:
  int fd_;
};

// Keeps the connections that come to a host for groups which are starting. Any thread may call it.
class StartingGroups {
 public:
  explicit StartingGroups(std::size_t held_max) : held_max_(held_max) {}

  void Add(ClusterId cluster);
  // Closes what was held for it.
  void Remove(ClusterId cluster);
  // False: the group is not starting, or there is no room.
  bool Hold(ClusterId cluster, std::shared_ptr<void> connection);

 private:
  const std::size_t held_max_;
  paxos::detail::Mutex mutex_;
  std::size_t held_ PAXOS_GUARDED_BY(mutex_) = 0;
  std::map<ClusterId, std::deque<std::shared_ptr<void>>> groups_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::net::detail
