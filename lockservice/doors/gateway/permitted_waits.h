// The waits that were permitted and are not answered yet. New rules judge them again, so that
// nobody is granted a lock after losing the right to it.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "lockservice/access/access.h"

namespace lockservice::doors {

class PermittedWaits {
 public:
  explicit PermittedWaits(Access& access) : access_(access) {}

  void Add(std::uint64_t id, const Caller& caller, const Take& take) {
    if (access_.Restricts(caller)) waits_.emplace(id, Wait{caller, Take{take.claims}});
  }
  void Remove(std::uint64_t id) { waits_.erase(id); }

  // The waits that are no longer permitted, and why. It costs nothing unless the rules are new.
  std::vector<std::pair<std::uint64_t, paxos::Status>> FindForbidden() {
    std::vector<std::pair<std::uint64_t, paxos::Status>> forbidden;
    if (std::exchange(rules_version_, access_.rules_version()) == access_.rules_version())
      return forbidden;
    for (const auto& [id, wait] : waits_) {
      paxos::Status may = access_.Permit(wait.caller, wait.take);
      if (!may.ok()) forbidden.emplace_back(id, std::move(may));
    }
    return forbidden;
  }

 private:
  struct Wait {
    Caller caller;
    Operation take;
  };

  Access& access_;
  std::uint64_t rules_version_ = 0;
  std::map<std::uint64_t, Wait> waits_;
};

}  // namespace lockservice::doors
