// What one call does to the leases (S32). objects/lease.h says what each action means.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "lockservice/objects/leases/lease_set.h"

namespace lockservice::detail {

class LeaseActions {
 public:
  LeaseActions(LeaseSet& set, const paxos::CallContext& call, const Tenant& tenant)
      : set_(set), call_(call.session, call.seq), tenant_(tenant) {}

  // None: it waits. The action must be valid, and is used up.
  std::optional<OperationReply> Apply(LeaseAction& action);

 private:
  friend class JointAction;

  struct Found {
    LeaseFacts* lease = nullptr;
    LockState::HoldAt hold = nullptr;
  };

  std::optional<OperationReply> Do(OpenLease& open);
  std::optional<OperationReply> Do(RenewLease& renew);
  std::optional<OperationReply> Do(CloseLease& close);
  std::optional<OperationReply> Do(TakeInLease& in);
  std::optional<OperationReply> Do(KeepHeld& keep);
  std::optional<OperationReply> Do(RetimeHeld& retime);
  std::optional<OperationReply> Do(FreeHeld& free);
  std::optional<OperationReply> Do(RewriteHeld& rewrite);
  std::optional<OperationReply> Do(ContestLease& contest);
  std::optional<OperationReply> Do(EditKeys& edit);
  std::optional<OperationReply> Do(ResumeLease& resume);
  std::optional<OperationReply> Do(EnterHold& enter);
  std::optional<OperationReply> Do(LeaveHold& leave);
  std::optional<OperationReply> Do(DrawPermits& draw);
  std::optional<OperationReply> Do(ActTogether& together);
  std::optional<OperationReply> Do(OpaqueAction& opaque);
  [[nodiscard]] const Claim* ClaimOnACompanion(const OpenLease& open) const;

  OperationReply Keep(const KeepHeld& keep, std::optional<paxos::CommandIndex> as_of);
  std::optional<OperationReply> TakeFor(LockRequest request);
  [[nodiscard]] std::optional<LockError> WhyNot(LeaseId lease) const;
  [[nodiscard]] bool MayGoOn(const LeaseFacts& lease) const;
  std::optional<Found> Find(const std::string& name, const Proof& proof);
  void Retime(LeaseFacts& lease, const KeepHeld& keep, std::size_t names,
              std::optional<paxos::CommandIndex> as_of);

  LeaseSet& set_;
  const LeaseSet::WaitKey call_;
  const Tenant& tenant_;
  std::size_t opened_ = 0;  // leases, by this command so far

  // ---- parts of the set
  const LockTableOptions& options_ = set_.options_;
  const paxos::ApplyContext& now_ = set_.now_;
  LockSet& locks_ = set_.locks_;
  ValueStore* const values_ = set_.values_;
  std::map<LeaseId, LeaseFacts>& leases_ = set_.leases_;
};

}  // namespace lockservice::detail
