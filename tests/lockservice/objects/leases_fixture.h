// A log at the level that has leases. Session b makes the calls, unless a test names another.
#pragma once

#include "tests/lockservice/objects/objects_fixture.h"

namespace lockservice {

class LeasesFixture : public ObjectsFixture {
 protected:
  using Ttl = std::chrono::milliseconds;

  explicit LeasesFixture(const LockTableOptions& options = {}) : ObjectsFixture(options) {
    log.RaiseLevel(kLeasesLevel);
  }

  static Take Taking(std::vector<Claim> claims, Terms terms = {}) {
    return {std::move(claims), kOwner, Queueing::kWait, "note", std::move(terms)};
  }
  static Take Trying(std::vector<Claim> claims) {
    return {std::move(claims), kOwner, Queueing::kTry, "note"};
  }
  std::string Act(paxos::SessionId session, LeaseAction action) {
    return Do(session, LeaseCall{tenant, std::move(action)});
  }
  std::string Act(LeaseAction action) { return Act(b, std::move(action)); }
  // Its id, whether it is opened, waits or is refused.
  LeaseId Open(Ttl ttl, std::optional<Take> take = {}) {
    Act(OpenLease{ttl, "label", std::move(take)});
    return LeaseId{log.index().value()};
  }
  [[nodiscard]] const Leased& leased() const { return std::get<Leased>(reply); }
  [[nodiscard]] bool IsAlive(LeaseId lease) const { return log.locks().IsLease(lease); }
  // Until its deadline, in milliseconds; -1: it has none.
  [[nodiscard]] std::int64_t Left(LeaseId lease) const {
    const auto deadline = log.Ask<LeaseView>(DescribeLease{.lease = lease}).lease.value().deadline;
    return deadline ? (*deadline - log.log_time()) / Ttl{1} : -1;
  }

  Tenant tenant{Door::kRedis, "user"};
};

}  // namespace lockservice
