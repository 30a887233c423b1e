#include "lockservice/objects/operation.h"

#include <algorithm>

namespace lockservice {
namespace {

struct ValidateEachOperation {
  template <class Other>
  paxos::Status operator()(const Other&) const = delete;

  template <detail::OneOf<Acquire, Release, Touch> Plain>
  paxos::Status operator()(const Plain& /*operation*/) const {
    return paxos::Status::Ok();
  }
  template <detail::OneOf<Take, Give, Confirm, Break, Transact, LeaseCall> Checked>
  paxos::Status operator()(const Checked& operation) const {
    return Validate(operation);
  }
  paxos::Status operator()(const Traced& traced) const {
    if (paxos::Status valid = Validate(traced.origin); !valid.ok()) return valid;
    return std::visit(*this, traced.operation);
  }
};

}  // namespace

std::uint32_t detail::LevelOf(const Operation& operation) {
  std::uint32_t level = NeedsObjectsLevel(operation) ? kObjectsLevel : 1;
  if (const auto* call = Find<LeaseCall>(operation)) {
    level = call->action.index() > LeaseAction(FreeHeld{}).index() ? kRenewalsLevel : kLeasesLevel;
    if (NeedsKeysLevel(*call)) level = kKeysLevel;
    if (NeedsHoldersLevel(*call)) level = kHoldersLevel;
    if (std::holds_alternative<OpaqueAction>(call->action)) level = kContendersLevel;
  }
  return std::holds_alternative<Traced>(operation) ? std::max(level, kOriginsLevel) : level;
}

paxos::Status ValidateOperation(const Operation& operation) {
  return std::visit(ValidateEachOperation{}, operation);
}

paxos::Status ValidateNewOperation(const Operation& operation) {
  if (paxos::Status valid = ValidateOperation(operation); !valid.ok()) return valid;
  const Take* take = detail::Find<Take>(operation);
  if (const auto* lease = detail::Find<LeaseCall>(operation)) take = TakeOf(*lease);
  const auto* transact = detail::Find<Transact>(operation);
  if (transact != nullptr && transact->take) take = &*transact->take;
  return take != nullptr ? ValidateTreeNames(take->claims) : paxos::Status::Ok();
}

}  // namespace lockservice
