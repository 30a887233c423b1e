#include "lockservice/objects/operation.h"

#include <algorithm>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/one_of.h"

namespace lockservice {
namespace {

struct ValidateEachOperation {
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

struct AddsSomething {
  template <detail::OneOf<Acquire, Take, OpenLease, TakeInLease, EnterHold, DrawPermits> Adding>
  bool operator()(const Adding& /*operation*/) const {
    return true;
  }
  template <detail::OneOf<Release, Touch, Give, Confirm, Break, RenewLease, CloseLease, KeepHeld,
                          FreeHeld, RetimeHeld, ContestLease, ResumeLease, LeaveHold>
                NotAdding>
  bool operator()(const NotAdding& /*operation*/) const {
    return false;
  }
  bool operator()(const Transact& transact) const {
    return transact.take || !transact.writes.empty() || transact.gives.empty();
  }
  bool operator()(const RewriteHeld& rewrite) const {
    return rewrite.sequel != Sequel::kHoldIsReleased;
  }
  // A release deletes keys. Or it makes sure that a key has some lease, and then takes that away.
  bool operator()(const EditKeys& edit) const {
    const auto* put = edit.steps.empty() ? nullptr : std::get_if<PutKey>(&edit.steps.back());
    bool is_leased = false;
    for (std::size_t i = 0; put != nullptr && put->lease == LeaseId{} && i + 1 < edit.steps.size();
         ++i) {
      const auto* compare = std::get_if<CompareKeys>(&edit.steps[i]);
      if (compare == nullptr) return true;
      is_leased = is_leased || (compare->number != 0 && *compare == CompareKeys{{put->name},
                                                                                KeyField::kLease,
                                                                                Relation::kEqual,
                                                                                compare->number});
    }
    if (is_leased) return false;
    const auto has = [&edit]<class Step>(const Step& /*kind*/) {
      return std::ranges::any_of(
          edit.steps, [](const EditStep& step) { return std::holds_alternative<Step>(step); });
    };
    return has(PutKey{}) || !has(DeleteKeys{});
  }
  bool operator()(const ActTogether& together) const {
    return std::ranges::any_of(together.steps,
                               [this](const auto& step) { return std::visit(*this, step); });
  }
  // A release or a renewal may write a few small values too.
  bool operator()(const detail::OpaqueAction& opaque) const {
    constexpr std::size_t kSmallBytes = 1024;
    const std::optional<detail::ScriptCommit> commit = ScriptCommitIn(opaque);
    if (!commit) return false;
    std::size_t bytes = 0;
    for (const detail::NewNote& change : commit->notes) bytes += change.note.size();
    for (const detail::CompanionWrite& write : commit->companions)
      bytes += write.bytes ? write.bytes->size() : 0;
    return (*this)(commit->together) || bytes > kSmallBytes ||
           commit->size() == commit->companions.size();
  }
  bool operator()(const LeaseCall& call) const { return std::visit(*this, call.action); }
  bool operator()(const Traced& traced) const { return std::visit(*this, traced.operation); }
};

}  // namespace

detail::Burden detail::BurdenOf(const Operation& operation) {
  if (std::holds_alternative<Touch>(operation)) return Burden::kTouches;
  return std::visit(AddsSomething{}, operation) ? Burden::kAdds : Burden::kGivesBack;
}

std::uint32_t detail::LevelOf(const Operation& operation) {
  std::uint32_t level = NeedsObjectsLevel(operation) ? kObjectsLevel : 1;
  if (const auto* call = Find<LeaseCall>(operation)) {
    level = call->action.index() > LeaseAction(FreeHeld{}).index() ? kRenewalsLevel : kLeasesLevel;
    if (NeedsKeysLevel(*call)) level = kKeysLevel;
    if (NeedsHoldersLevel(*call)) level = kHoldersLevel;
    if (const auto* opaque = std::get_if<OpaqueAction>(&call->action))
      level = LevelOfOpaque(*opaque);
  }
  return std::holds_alternative<Traced>(operation) ? std::max(level, kOriginsLevel) : level;
}

paxos::Status ValidateOperation(const Operation& operation) {
  return std::visit(ValidateEachOperation{}, operation);
}

paxos::Status ValidateNewOperation(const Operation& operation) {
  if (paxos::Status valid = ValidateOperation(operation); !valid.ok()) return valid;
  return detail::ValidateTreeNamesOf(operation);
}

paxos::Status detail::ValidateTreeNamesOf(const Operation& operation) {
  const Take* take = detail::Find<Take>(operation);
  if (const auto* lease = detail::Find<LeaseCall>(operation)) take = TakeOf(*lease);
  const auto* transact = detail::Find<Transact>(operation);
  if (transact != nullptr && transact->take) take = &*transact->take;
  return take != nullptr ? ValidateTreeNames(take->claims) : paxos::Status::Ok();
}

}  // namespace lockservice
