// The hosts and users whose certificates open nothing any more. Any thread may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <string>

#include "net/tls/certified.h"
#include "paxos/threads.h"

namespace paxos::net::detail {

class RetiredNames {
 public:
  void Set(const std::set<std::string>& hosts, const std::set<std::string>& users) {
    const paxos::detail::MutexLock lock(mutex_);
    if (hosts == hosts_ && users == users_) return;
    hosts_ = hosts;
    users_ = users;
    ++changes_;
  }
  [[nodiscard]] bool Has(const Certified& who) const {
    const paxos::detail::MutexLock lock(mutex_);
    return who.role == Certified::Role::kServer ? hosts_.contains(who.host)
                                                : users_.contains(who.user);
  }
  // It takes no lock, so a connection can ask at each read.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  mutable paxos::detail::Mutex mutex_;
  std::set<std::string> hosts_ PAXOS_GUARDED_BY(mutex_);
  std::set<std::string> users_ PAXOS_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> changes_ = 0;
};

}  // namespace paxos::net::detail
