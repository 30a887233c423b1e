// Named holders (S36) and several actions in one command (S37), as a part of the LockSpec.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/operation.h"

namespace paxos::sim {

class LockSpec;

class HolderSpec {
 public:
  using Reply = lockservice::OperationReply;
  using Tenant = lockservice::Tenant;

  struct Named {
    Tenant tenant{};
    std::string lock{};
    std::string note{};
    lockservice::OwnerId owner{};
    lockservice::LeaseId lease{};
    bool is_queued = false;
  };

  explicit HolderSpec(LockSpec& spec) : spec_(spec) {}

  Reply Act(SessionId caller, const Tenant& tenant, const lockservice::EnterHold& enter);
  Reply Act(SessionId caller, const Tenant& tenant, const lockservice::LeaveHold& leave);
  Reply Act(SessionId caller, const Tenant& tenant, const lockservice::DrawPermits& draw);
  Reply Act(SessionId caller, const Tenant& tenant, const lockservice::ActTogether& together);
  Reply Commit(SessionId caller, const Tenant& tenant,
               const lockservice::detail::ScriptCommit& commit);
  void OnLeaseEnd(lockservice::LeaseId lease);

  [[nodiscard]] bool IsQueued(lockservice::LeaseId lease) const;
  [[nodiscard]] const std::list<Named>& all() const { return named_; }

 private:
  [[nodiscard]] bool HasRoomFor(const lockservice::Tenant& tenant,
                                const lockservice::detail::ScriptCommit& commit) const;
  [[nodiscard]] std::optional<Reply> WhyNot(const Tenant& tenant,
                                            const lockservice::detail::ScriptCommit& commit) const;
  bool DrawToken(const Tenant& tenant, const std::string& name);
  bool Renote(const Tenant& tenant, const lockservice::detail::NewNote& change);
  // `opened`: the lease for its new TTL, or 0.
  void Store(const lockservice::detail::CompanionWrite& write, lockservice::LeaseId opened);
  Named* Find(const Tenant& tenant, const std::string& lock, const std::string& note,
              lockservice::OwnerId owner);
  Reply EnterAgain(Named& named, const lockservice::EnterHold& enter);
  Reply EnterAnew(Named named, const lockservice::EnterHold& enter,
                  const lockservice::Claim& claim);
  // None: the permits do not fit.
  std::optional<std::uint32_t> LimitFor(const Tenant& tenant, const lockservice::EnterHold& enter);

  LockSpec& spec_;
  std::list<Named> named_;
  std::vector<std::pair<std::uint64_t, std::uint32_t>> leaves_;  // with their counts
};

}  // namespace paxos::sim
