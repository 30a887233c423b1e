#include "lockservice/objects/leases/lease_actions.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "lockservice/objects/keys/editor.h"
#include "lockservice/objects/leases/joint_action.h"
#include "lockservice/objects/rules.h"

namespace lockservice::detail {

std::optional<OperationReply> LeaseActions::Apply(LeaseAction& action) {
  if (const auto* open = std::get_if<OpenLease>(&action)) {
    if (const Claim* claim = ClaimOnACompanion(*open))
      return locks_.Deny(Denial::kBusy, claim->name);
  }
  return std::visit([this](auto& each) { return Do(each); }, action);
}

// To Redis' clients a companion is a key that exists.
const Claim* LeaseActions::ClaimOnACompanion(const OpenLease& open) const {
  if (tenant_.door != Door::kRedis || !open.take || values_ == nullptr || !values_->has_authors() ||
      !RulesAt(now_.levels).companions_exclude_locks)  // [U1]
    return nullptr;
  for (const Claim& claim : open.take->claims) {
    const KeyRecord* key = values_->keys().Find(KeySpace::kFlat, claim.name);
    if (key != nullptr && IsCompanion(*key)) return &claim;
  }
  return nullptr;
}

// ---- by the lease's id ----------------------------------------------------------------------

std::optional<OperationReply> LeaseActions::Do(OpenLease& open) {
  if (!set_.HasRoomFor(tenant_, open.label)) return LockError::kTooManyLocks;
  const LeaseId id = set_.NewId(opened_);
  std::optional<OperationReply> reply = Leased{id};
  if (open.take) reply = TakeFor(RequestForLease(id, now_, *std::move(open.take)));
  auto* leased = reply ? std::get_if<Leased>(&*reply) : nullptr;
  if (reply && leased == nullptr) {
    locks_.EndSession(id, Change::kReleased);  // it may have had reservations
    return reply;
  }
  LeaseFacts lease{id, tenant_, open.ttl, std::move(open.label), {}, open.take.has_value()};
  if (leased == nullptr) {
    set_.Add(std::move(lease));
    return std::nullopt;
  }
  set_.Begin(std::move(lease));
  leased->ttl = open.ttl;
  return reply;
}

std::optional<OperationReply> LeaseActions::Do(RenewLease& renew) {
  if (const auto error = WhyNot(renew.lease)) return *error;
  LeaseFacts& lease = leases_.at(renew.lease);
  if (!MayGoOn(lease)) return LockError::kNotHeld;
  set_.Prolong(lease, lease.ttl);
  return Leased{lease.id, lease.ttl};
}

std::optional<OperationReply> LeaseActions::Do(ResumeLease& resume) {
  if (const auto error = WhyNot(resume.lease)) return *error;
  if (!MayGoOn(leases_.at(resume.lease))) return LockError::kNotHeld;
  return Leased{resume.lease, {}, {}, ++set_.resumes_[resume.lease]};
}

std::optional<OperationReply> LeaseActions::Do(EditKeys& edit) {
  if (values_ == nullptr) return LockError::kBadOperation;
  const auto resumes = set_.resumes_.find(edit.writer);
  return ApplyEdit(values_->keys(), locks_, leases_, set_.key_marks_, tenant_, edit,
                   resumes == set_.resumes_.end() ? 0 : resumes->second);
}

std::optional<OperationReply> LeaseActions::Do(CloseLease& close) {
  if (const auto error = WhyNot(close.lease)) return *error;
  set_.End({close.lease}, Change::kReleased);
  return Leased{close.lease};
}

std::optional<OperationReply> LeaseActions::Do(ContestLease& contest) {
  if (!RulesAt(now_.levels).marks_expired_redis_locks) return LockError::kBadOperation;  // [U1]
  if (const auto error = WhyNot(contest.lease)) return *error;
  set_.contested_.insert(contest.lease);
  const bool has_keys = tenant_.door == Door::kEtcd || tenant_.door == Door::kConsul;
  if (has_keys && RulesAt(now_.levels).excuses_keys) {  // [U1]
    for (std::string& name : locks_.NamesHeldBy(contest.lease))
      set_.excused_keys().Add(std::move(name));
  }
  if (RulesAt(now_.levels).counts_refusals) {  // [U1]
    const std::vector<std::string> holds = locks_.NamesHeldBy(contest.lease);
    for (const std::string& name : std::set(holds.begin(), holds.end()))
      set_.refusals_.Add(name, now_.log_time);
  }
  return Leased{contest.lease};
}

// Two threads may share a lease, and a try of one must not succeed on the other's hold.
std::optional<OperationReply> LeaseActions::Do(TakeInLease& in) {
  if (const auto error = WhyNot(in.lease)) return *error;
  if (!MayGoOn(leases_.at(in.lease))) return LockError::kNotHeld;
  if (leases_.at(in.lease).is_for_one_grant) return LockError::kNotOwner;
  LockRequest request = RequestForLease(in.lease, now_, std::move(in.take));
  const bool tries = request.take.queueing == Queueing::kTry;
  for (const Claim& claim : request.take.claims) {
    if (tries && locks_.Look(claim.name).AnyOwn(request.owner()))
      return locks_.Deny(Denial::kBusy, claim.name);
  }
  return TakeFor(std::move(request));
}

std::optional<OperationReply> LeaseActions::TakeFor(LockRequest request) {
  // Many clients share the calling session, and those whose locks are free must not be refused.
  const bool is_full = request.take.queueing == Queueing::kWait &&
                       set_.WeightOf(call_.first) >= options_.waits_per_session_max;
  if (is_full) request.take.queueing = Queueing::kTry;
  const LeaseSet::WaitKey wait{request.session, request.seq};
  std::optional<TakeOutcome> outcome = locks_.Admit(std::move(request));
  if (!outcome) {
    set_.AddWait(wait, call_);
    return std::nullopt;
  }
  const auto* denied = std::get_if<Denied>(&*outcome);
  if (is_full && denied != nullptr && denied->why == Denial::kBusy)
    return LockError::kTooManyWaiters;
  return ReplyToLease(wait.first, *std::move(outcome));
}

std::optional<LockError> LeaseActions::WhyNot(LeaseId lease) const {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return LockError::kNotHeld;
  if (found->second.tenant != tenant_) return LockError::kNotOwner;
  const bool is_opening = set_.call_of_wait_.contains({lease, lease.value()});
  return is_opening ? std::optional(LockError::kNotHeld) : std::nullopt;
}

bool LeaseActions::MayGoOn(const LeaseFacts& lease) const { return !locks_.IsRevoked(lease.id); }

// ---- by what it holds -----------------------------------------------------------------------

std::optional<OperationReply> LeaseActions::Do(KeepHeld& keep) { return Keep(keep, std::nullopt); }

std::optional<OperationReply> LeaseActions::Do(RetimeHeld& retime) {
  if (!RulesAt(now_.levels).records_renewals) return LockError::kBadOperation;  // [U1]
  return Keep(retime.keep, retime.as_of);
}

OperationReply LeaseActions::Keep(const KeepHeld& keep, std::optional<paxos::CommandIndex> as_of) {
  std::map<LeaseId, std::set<std::string_view>> kept;
  LeaseId first;
  for (const std::string& name : keep.names) {
    const std::optional<Found> found = Find(name, keep.proof);
    if (!found || !MayGoOn(*found->lease)) return LockError::kNotHeld;
    if (keep.adds && !found->lease->deadline) return LockError::kNotHeld;
    if (keep.ttl == kEndless && found->lease->renewed > as_of) return LockError::kNotHeld;
    if (kept.empty()) first = found->lease->id;
    kept[found->lease->id].insert(name);
  }
  for (const auto& [lease, names] : kept) Retime(leases_.at(lease), keep, names.size(), as_of);
  const std::chrono::milliseconds own = leases_.at(first).ttl;
  return Leased{first,
                own == kEndless ? kEndless : keep.ttl.value_or(own),
                {},
                static_cast<std::uint32_t>(keep.names.size())};
}

std::optional<OperationReply> LeaseActions::Do(FreeHeld& free) {
  Leased freed;
  for (const std::string& name : free.names) {
    const std::optional<Found> found = Find(name, free.proof);
    if (!found) continue;
    const LeaseId id = found->lease->id;
    if (free.proof.token == Token{}) {
      locks_.Free(name, found->hold);
    } else {
      locks_.FreeGrant(id, free.proof.token);
    }
    ++freed.count;
    if (values_ != nullptr) set_.claims().EndKeysWithoutHolds(id);
    if (found->lease->is_for_one_grant && locks_.WeightOf(id) == 0)
      set_.Remove(id, Change::kReleased);
  }
  return freed;
}

std::optional<OperationReply> LeaseActions::Do(RewriteHeld& rewrite) {
  if (!RulesAt(now_.levels).rewrites_holds) return LockError::kBadOperation;  // [U1]
  if (values_ == nullptr) return LockError::kBadOperation;
  const std::string& name = rewrite.name;
  const std::optional<Found> found = Find(name, {rewrite.token});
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

  if (rewrite.note != found->hold->holder.note) set_.NoteRewrite(*found->lease, name);
  locks_.Rewrite(name, found->hold, rewrite.owner, std::move(rewrite.note));
  values_->WriteNote(found->hold->holder, put);
  if (rewrite.sequel == Sequel::kHoldIsReleased) {
    FreeHeld free{{name}, {rewrite.token}};
    Do(free);
  }
  return Leased{id};
}

std::optional<LeaseActions::Found> LeaseActions::Find(const std::string& name, const Proof& proof) {
  const LockState& lock = locks_.Look(name);
  const std::optional<LockState::HoldAt> hold =
      proof.token == Token{} ? lock.FindExclusive() : lock.FindGranted(proof.token);
  if (!hold || !(*hold)->HasSession()) return std::nullopt;
  const Holder& holder = (*hold)->holder;
  if (proof.note && *proof.note != holder.note) return std::nullopt;
  if (proof.lease != LeaseId{} && proof.lease != holder.session) return std::nullopt;
  const auto lease = leases_.find(holder.session);
  if (lease == leases_.end() || lease->second.tenant != tenant_) return std::nullopt;
  return Found{&lease->second, *hold};
}

// ---- named holders, and several actions at once ---------------------------------------------

std::optional<OperationReply> LeaseActions::Do(EnterHold& enter) {
  if (values_ == nullptr) return LockError::kBadOperation;
  return set_.holders_.Enter(tenant_, enter);
}

std::optional<OperationReply> LeaseActions::Do(LeaveHold& leave) {
  return set_.holders_.Leave(tenant_, leave);
}

std::optional<OperationReply> LeaseActions::Do(DrawPermits& draw) {
  if (values_ == nullptr) return LockError::kBadOperation;
  const AddToValue subtraction{CounterOf(draw.name), -std::int64_t{draw.permits}};
  const std::string& counter = subtraction.name;
  if (values_->IsTiedToALock(counter) || locks_.Look(counter).FindExclusive())
    return locks_.Deny(Denial::kWriteLocked, counter);
  const std::optional<std::int64_t> left = values_->SumOf(subtraction);
  if (!left) return locks_.Deny(Denial::kNotANumber, counter);
  if (*left < 0) return locks_.Deny(Denial::kBusy, draw.name);
  if (draw.permits > 0) values_->Write(call_.first, subtraction);
  return Leased{};
}

std::optional<OperationReply> LeaseActions::Do(OpaqueAction& opaque) {
  if (std::optional<ScriptCommit> commit = ScriptCommitIn(opaque); commit && values_ != nullptr)
    return JointAction(*this, *std::move(commit)).Apply();
  const paxos::Result<UpkeepAction> action = paxos::Decode<UpkeepAction>(opaque.bytes);
  if (!action || values_ == nullptr) return LockError::kBadOperation;
  if (const auto* master = std::get_if<RedisMaster>(&*action)) {
    if (master->epoch != set_.redis_master_.epoch + 1) return Leased{};
    set_.redis_master_ = *master;
  } else if (const auto* expire = std::get_if<ExpireLease>(&*action)) {
    if (set_.IsAlive(expire->lease)) {
      if (RulesAt(now_.levels).spares_leases_of_companions &&
          set_.OnlyTimesACompanion(expire->lease))  // [U1]
        return Leased{};
      if (set_.IsCounter(expire->lease)) return Leased{expire->lease};
      set_.End({expire->lease}, Change::kExpired);
    } else {
      if (!locks_.force() || locks_.NamesHeldBy(expire->lease).empty()) return Leased{};
      locks_.Revoke(expire->lease);
      values_->EndSession(expire->lease);
      locks_.FreeAllOf(expire->lease);
    }
  } else {
    const paxos::SessionId id = std::get<RevokeIfIdle>(*action).session;
    const bool is_nobody =
        id == paxos::SessionId{} ||
        FirstOfItsCommand(id, locks_.opening_token()).value() >= now_.index.value();
    if (is_nobody || locks_.WeightOf(id) + set_.WeightOf(id) + values_->CountOf(id) > 0)
      return Leased{};
    locks_.Revoke(id);
    return Leased{id, {}, {}, 1};
  }
  return Leased{{}, {}, {}, 1};
}

std::optional<OperationReply> LeaseActions::Do(ActTogether& together) {
  return JointAction(*this, {std::move(together)}).Apply();
}

// ---- deadlines ------------------------------------------------------------------------------

// Somebody may believe in the holds that `keep` does not name, so theirs is never shortened.
void LeaseActions::Retime(LeaseFacts& lease, const KeepHeld& keep, std::size_t names,
                          std::optional<paxos::CommandIndex> as_of) {
  // A door says so of a renewal that may be a late client's, and so must not ease a dispute.
  if (keep.seen && *keep.seen < paxos::LogTime{} && keep.proof.token == Token{} &&
      !keep.proof.note && set_.KeepsPastOf(lease))
    set_.contested_.erase(lease.id);
  if (keep.ttl == kEndless) return set_.MakeEndless(lease);
  const std::chrono::milliseconds ttl = keep.ttl.value_or(lease.ttl);
  const bool holds_more = keep.proof.token == Token{} && locks_.WeightOf(lease.id) > names;
  const bool is_outdated = (as_of && lease.renewed > *as_of) ||
                           (keep.seen && *keep.seen != lease.deadline.value_or(paxos::LogTime{}));
  if (keep.adds && lease.deadline) {
    const paxos::LogTime sum =
        std::max(*lease.deadline, now_.log_time) + options_.drift.Lengthen(ttl);
    set_.SetDeadline(lease, std::min(sum, set_.DeadlineAfter(kLeaseTtlMax)));
  } else if (!keep.ttl || holds_more || is_outdated) {
    set_.Prolong(lease, ttl);
  } else {
    const bool shortens =
        lease.deadline &&
        IsMarkedlyShorter(set_.DeadlineAfter(ttl) - now_.log_time, *lease.deadline - now_.log_time);
    lease.ttl = ttl;
    set_.SetDeadline(lease, set_.DeadlineAfter(ttl));
    if (shortens && set_.KeepsPastOf(lease)) set_.pasts_[lease.id].is_shortened = true;
  }
}

}  // namespace lockservice::detail
