// [N2] How a server shows that it is starting: it takes its peers' connections, and does not answer
// yet. A peer that did not stop cleanly then waits longer for it (paxos/recovery/absences.h) than
// for a server that refuses connections. It needs no frame, so every release can be the dialer.
//
// A Host shows it while it replays its journal, and for each group until that group has started. If
// the program starts the groups itself, a group counts from its Host::Start on. A Node with fixed
// members does not see a lower id starting, since it does not dial that peer.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "net/loop/address.h"
#include "paxos/base/threads.h"
#include "paxos/time.h"
#include "paxos/types.h"
#include "quorate/transport.h"

namespace paxos::net::detail {

// A dialer takes the other side to be starting once its hello has been unanswered for so long.
inline constexpr Duration kStartingAfter = std::chrono::seconds{1};

class StartingGroups;

// Listens, and answers nothing. Destroy it just before the real listener opens: those who have
// connected then dial again, with a fresh hello. If the address cannot be had it does nothing, and
// leaves the error to the real listener.
class StartingPort {
 public:
  // With a `transport`, it listens there and not by TCP.
  explicit StartingPort(const Address& address, std::shared_ptr<PeerTransport> transport = nullptr);
  ~StartingPort();
  StartingPort(const StartingPort&) = delete;
  StartingPort& operator=(const StartingPort&) = delete;

 private:
  const std::string address_;
  int fd_ = -1;
  std::shared_ptr<PeerTransport> transport_;  // while that listens
  std::shared_ptr<StartingGroups> held_;      // what the transport has handed over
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
