// Decides which calls carry out a LockRequest, going by views of its locks. It makes no call, and
// lives only for one decision.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/redis/locks/del_rule.h"
#include "lockservice/doors/redis/locks/lock_request.h"
#include "lockservice/doors/redis/locks/outcome.h"
#include "lockservice/doors/redis/locks/own_grants.h"

namespace lockservice::doors::redis {

class Planner {
 public:
  using Calls = std::vector<LeaseAction>;  // they are made from the back

  // `has_read`: the views of `seen` are linearizable, and not only this server's.
  Planner(const LockRequest& request, const LockOutcome& seen, const Caller& caller,
          const OwnGrants& grants, DelRule del_rule, bool has_read)
      : request_(request),
        seen_(seen),
        caller_(caller),
        grants_(grants),
        del_rule_(del_rule),
        has_read_(has_read) {}

  // Adds the calls that would succeed.
  void Plan(Calls& calls) const;
  // The same without views, for a single key that the connection took. False: that does not do.
  bool PlanFromOwnGrant(Calls& calls) const;

  // Of a request that names no value. It names no key, since each different line is logged.
  [[nodiscard]] std::optional<std::string> WhyRefused() const;
  // The locks whose disputes are the only reason for that.
  [[nodiscard]] std::vector<std::string> Disputed() const;
  // [U1] Whether the lock allows what is asked, which one from an old level may not.
  [[nodiscard]] paxos::Status CheckLevel() const;
  // Whether the connection shows that it may be the holder of the only lock, which is its tenant's.
  [[nodiscard]] bool MayWriteNewValue() const;

 private:
  void PlanTry(Calls& calls) const;
  void PlanForHeld(Calls& calls) const;
  void PlanOnLease(std::vector<std::string> names, LeaseId lease, Calls& calls) const;
  [[nodiscard]] bool IsHeld(std::size_t place) const;
  [[nodiscard]] bool GetsNewValue(const LeaseView& view) const;
  [[nodiscard]] bool IsOwnGrant(std::size_t place) const;
  [[nodiscard]] bool IsLate(std::size_t place) const;
  [[nodiscard]] bool IsDisputed(std::size_t place) const;
  [[nodiscard]] bool MayActWithoutValue(std::size_t place) const;

  const LockRequest& request_;
  const LockOutcome& seen_;
  const Caller& caller_;
  const OwnGrants& grants_;
  const DelRule del_rule_;
  const bool has_read_;
};

}  // namespace lockservice::doors::redis
