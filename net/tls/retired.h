// The hosts and users whose certificates open nothing any more, and those that this process has
// seen, by which a misspelled name is told from a real one. Any thread may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "net/tls/certified.h"
#include "paxos/base/threads.h"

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
  // For each valid certificate in a handshake, so only the authority can make the set grow.
  void NoteSeen(const Certified& who) const {
    const paxos::detail::MutexLock lock(mutex_);
    seen_.emplace(who.role, who.role == Certified::Role::kServer ? who.host : who.user);
  }
  [[nodiscard]] bool HasSeen(Certified::Role role, const std::string& name) const {
    const paxos::detail::MutexLock lock(mutex_);
    return seen_.contains({role, name});
  }
  // It takes no lock, so a connection can ask at each read.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  mutable paxos::detail::Mutex mutex_;
  std::set<std::string> hosts_ PAXOS_GUARDED_BY(mutex_);
  std::set<std::string> users_ PAXOS_GUARDED_BY(mutex_);
  mutable std::set<std::pair<Certified::Role, std::string>> seen_ PAXOS_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> changes_ = 0;
};

}  // namespace paxos::net::detail
