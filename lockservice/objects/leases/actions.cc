// What clients can do with leases (S32). objects/lease.h says what each action means.
#include <algorithm>
#include <utility>

#include "lockservice/objects/leases/lease_set.h"

namespace lockservice {

std::optional<OperationReply> LeaseSet::Apply(const paxos::CallContext& call,
                                              LeaseCall lease_call) {
  const Asking asking{{call.session, call.seq}, lease_call.tenant};
  return std::visit([&](auto& action) { return Do(asking, action); }, lease_call.action);
}

// ---- by the lease's id ----------------------------------------------------------------------

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, OpenLease& open) {
  const std::size_t bytes = text_bytes_ + asking.tenant.user.size() + open.label.size();
  if (leases_.size() >= options_.leases_max || bytes > options_.note_bytes_max)
    return LockError::kTooManyLocks;
  const LeaseId id{now_.index.value()};
  std::optional<OperationReply> reply = Leased{{}, id};
  if (open.take)
    reply = TakeFor(asking.call, detail::RequestForLease(id, now_, *std::move(open.take)));
  auto* leased = reply ? std::get_if<Leased>(&*reply) : nullptr;
  if (reply && leased == nullptr) {
    locks_.EndSession(id, Change::kReleased);  // it may have had reservations
    return reply;
  }
  LeaseFacts& lease =
      Add({id, asking.tenant, open.ttl, std::move(open.label), {}, open.take.has_value()});
  if (leased == nullptr) return std::nullopt;
  Prolong(lease, lease.ttl);
  if (lease.is_for_one_grant && UsesMarks(lease)) TakeOverMarks(lease);
  leased->ttl = lease.ttl;
  return reply;
}

// [S32] The mark of a name passes to its next grant, and ends with that.
void LeaseSet::TakeOverMarks(LeaseFacts& lease) {
  lease.is_undisputed = true;
  if (marks_.empty()) return;
  for (const std::string& name : locks_.NamesHeldBy(lease.id)) {
    if (marks_.Remove(name)) lease.is_undisputed = false;
  }
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, RenewLease& renew) {
  if (const auto error = WhyNot(asking.tenant, renew.lease)) return *error;
  LeaseFacts& lease = leases_.at(renew.lease);
  if (!MayGoOn(lease)) return LockError::kNotHeld;
  Prolong(lease, lease.ttl);
  return Leased{{}, lease.id, lease.ttl};
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, CloseLease& close) {
  if (const auto error = WhyNot(asking.tenant, close.lease)) return *error;
  End({close.lease}, Change::kReleased);
  return Leased{{}, close.lease};
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, ContestLease& contest) {
  if (now_.levels.machine < kRenewalsLevel) return LockError::kBadOperation;  // [U1]
  if (const auto error = WhyNot(asking.tenant, contest.lease)) return *error;
  contested_.insert(contest.lease);
  return Leased{{}, contest.lease};
}

// Two threads may share a lease, and a try of one must not succeed on the other's hold.
std::optional<OperationReply> LeaseSet::Do(const Asking& asking, TakeInLease& in) {
  if (const auto error = WhyNot(asking.tenant, in.lease)) return *error;
  if (!MayGoOn(leases_.at(in.lease))) return LockError::kNotHeld;
  if (leases_.at(in.lease).is_for_one_grant) return LockError::kNotOwner;
  LockRequest request = detail::RequestForLease(in.lease, now_, std::move(in.take));
  const bool tries = request.take.queueing == Queueing::kTry;
  for (const Claim& claim : request.take.claims) {
    if (tries && locks_.Look(claim.name).AnyOwn(request.owner()))
      return locks_.Deny(Denial::kBusy, claim.name);
  }
  return TakeFor(asking.call, std::move(request));
}

std::optional<OperationReply> LeaseSet::TakeFor(const WaitKey& call, LockRequest request) {
  // Many clients share the calling session, and those whose locks are free must not be refused.
  const bool is_full = request.take.queueing == Queueing::kWait &&
                       WeightOf(call.first) >= options_.waits_per_session_max;
  if (is_full) request.take.queueing = Queueing::kTry;
  const WaitKey wait{request.session, request.seq};
  std::optional<detail::TakeOutcome> outcome = locks_.Admit(std::move(request));
  if (!outcome) {
    AddWait(wait, call);
    return std::nullopt;
  }
  const auto* denied = std::get_if<Denied>(&*outcome);
  if (is_full && denied != nullptr && denied->why == Denial::kBusy)
    return LockError::kTooManyWaiters;
  return detail::ReplyToLease(wait.first, *std::move(outcome));
}

std::optional<LockError> LeaseSet::WhyNot(const Tenant& tenant, LeaseId lease) const {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return LockError::kNotHeld;
  if (found->second.tenant != tenant) return LockError::kNotOwner;
  const bool is_opening = call_of_wait_.contains({lease, lease.value()});
  return is_opening ? std::optional(LockError::kNotHeld) : std::nullopt;
}

bool LeaseSet::MayGoOn(const LeaseFacts& lease) const { return !locks_.IsRevoked(lease.id); }

// ---- by what it holds -----------------------------------------------------------------------

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, KeepHeld& keep) {
  return Keep(asking, keep, std::nullopt);
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, RetimeHeld& retime) {
  if (now_.levels.machine < kRenewalsLevel) return LockError::kBadOperation;  // [U1]
  return Keep(asking, retime, retime.as_of);
}

OperationReply LeaseSet::Keep(const Asking& asking, const KeepHeld& keep,
                              std::optional<paxos::CommandIndex> as_of) {
  std::map<LeaseId, std::set<std::string_view>> kept;
  LeaseId first;
  for (const std::string& name : keep.names) {
    const std::optional<Found> found = Find(asking.tenant, name, keep.proof);
    if (!found || !MayGoOn(*found->lease)) return LockError::kNotHeld;
    if (keep.adds && !found->lease->deadline) return LockError::kNotHeld;
    if (keep.ttl == kEndless && found->lease->renewed > as_of) return LockError::kNotHeld;
    if (kept.empty()) first = found->lease->id;
    kept[found->lease->id].insert(name);
  }
  for (const auto& [lease, names] : kept) Retime(leases_.at(lease), keep, names.size(), as_of);
  const std::chrono::milliseconds own = leases_.at(first).ttl;
  return Leased{{},
                first,
                own == kEndless ? kEndless : keep.ttl.value_or(own),
                {},
                static_cast<std::uint32_t>(keep.names.size())};
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, FreeHeld& free) {
  Leased freed;
  for (const std::string& name : free.names) {
    const std::optional<Found> found = Find(asking.tenant, name, free.proof);
    if (!found) continue;
    const LeaseId id = found->lease->id;
    if (free.proof.token == Token{}) {
      locks_.Free(name, found->hold);
    } else {
      locks_.FreeGrant(id, free.proof.token);
    }
    ++freed.count;
    if (found->lease->is_for_one_grant && locks_.WeightOf(id) == 0) Remove(id, Change::kReleased);
  }
  return freed;
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, RewriteHeld& rewrite) {
  if (now_.levels.machine < kRenewalsLevel) return LockError::kBadOperation;  // [U1]
  if (values_ == nullptr) return LockError::kBadOperation;
  const std::string& name = rewrite.name;
  const std::optional<Found> found = Find(asking.tenant, name, {rewrite.token});
  if (!found || !MayGoOn(*found->lease)) return LockError::kNotHeld;
  const LeaseId id = found->lease->id;
  if (!locks_.StandsAlone(name, found->hold)) return locks_.Deny(Denial::kHeldOtherwise, name);
  if (values_->VersionOf(name) != Version{} && !values_->NoteOf(name)) {
    Denied denied = locks_.Deny(Denial::kVersionDiffers, name);
    denied.version = values_->VersionOf(name);
    return denied;
  }
  const PutValue put{name, rewrite.note, rewrite.sequel == Sequel::kValueEndsWithLease};
  if (!values_->HasRoomForNote(id, put) || !locks_.HasBytesFor(found->hold, rewrite.note))
    return locks_.Deny(Denial::kFull, name);

  locks_.Rewrite(name, found->hold, rewrite.owner, std::move(rewrite.note));
  values_->WriteNote(found->hold->holder, put);
  if (rewrite.sequel == Sequel::kHoldIsReleased) {
    FreeHeld free{{name}, {rewrite.token}};
    Do(asking, free);
  }
  return Leased{{}, id};
}

std::optional<LeaseSet::Found> LeaseSet::Find(const Tenant& tenant, const std::string& name,
                                              const Proof& proof) {
  const LockState& lock = locks_.Look(name);
  const std::optional<LockState::HoldAt> hold =
      proof.token == Token{} ? lock.FindExclusive() : lock.FindGranted(proof.token);
  if (!hold || !(*hold)->HasSession()) return std::nullopt;
  const Holder& holder = (*hold)->holder;
  if (proof.note && *proof.note != holder.note) return std::nullopt;
  if (proof.lease != LeaseId{} && proof.lease != holder.session) return std::nullopt;
  const auto lease = leases_.find(holder.session);
  if (lease == leases_.end() || lease->second.tenant != tenant) return std::nullopt;
  return Found{&lease->second, *hold};
}

// ---- deadlines ------------------------------------------------------------------------------

// It never brings the deadline forward.
void LeaseSet::Prolong(LeaseFacts& lease, std::chrono::milliseconds ttl) {
  if (lease.ttl == kEndless) return NoteRenewal(lease);
  SetDeadline(lease, std::max(DeadlineAfter(ttl), lease.deadline.value_or(paxos::LogTime{})));
}

// Somebody may believe in the holds that `keep` does not name, so theirs is never shortened.
void LeaseSet::Retime(LeaseFacts& lease, const KeepHeld& keep, std::size_t names,
                      std::optional<paxos::CommandIndex> as_of) {
  if (keep.ttl == kEndless) return MakeEndless(lease);
  const std::chrono::milliseconds ttl = keep.ttl.value_or(lease.ttl);
  const bool holds_more = keep.proof.token == Token{} && locks_.WeightOf(lease.id) > names;
  const bool is_outdated = (as_of && lease.renewed > *as_of) ||
                           (keep.seen && *keep.seen != lease.deadline.value_or(paxos::LogTime{}));
  if (keep.adds && lease.deadline) {
    const paxos::LogTime sum =
        std::max(*lease.deadline, now_.log_time) + options_.drift.Lengthen(ttl);
    SetDeadline(lease, std::min(sum, DeadlineAfter(kLeaseTtlMax)));
  } else if (!keep.ttl || holds_more || is_outdated) {
    Prolong(lease, ttl);
  } else {
    lease.ttl = ttl;
    SetDeadline(lease, DeadlineAfter(ttl));
  }
}

}  // namespace lockservice
