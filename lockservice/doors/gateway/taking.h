// A call that takes locks, from its sending to its answer. A client counts the TTL (time to live)
// from the answer, so the gateway renews the leases of a grant that comes late.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/objects/lease.h"

namespace lockservice::doors {

struct Taking {
  std::string name{};  // the first
  bool waits = false;
  std::optional<std::chrono::milliseconds> ttl{};  // the least of the leases that it opens
  std::size_t leases = 1;
  std::size_t steps = 0;            // of an ActTogether, or of the renewal of several leases
  std::optional<Leased> granted{};  // while the leases are renewed
  int renewals = 0;
  // The numbers of its companions' leases, which are renewed too if they still exist.
  std::vector<std::size_t> companions{};

  [[nodiscard]] bool IsCutShort(const Leased& leased) const {
    return steps > 0 && leased.count < steps;
  }
  // Of what was granted.
  LeaseAction Renewal();
};

// None: the call takes nothing.
std::optional<Taking> TakingOf(const LeaseCall& call);

}  // namespace lockservice::doors
