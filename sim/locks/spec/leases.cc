// LockSpec: leases (S32). In the lists of holds and waits, a lease stands where a session would.
#include <algorithm>

#include "lockservice/objects/leases/upkeep.h"
#include "sim/locks/spec/edits.h"
#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::kEndless;
using lockservice::Leased;
using std::chrono::milliseconds;

namespace {

void MarkNames(const std::vector<const LockSpec::Hold*>& holds, const LockLimits& limits,
               std::vector<std::string>& marks) {
  for (const LockSpec::Hold* hold : holds) {
    std::erase(marks, hold->claim.name);
    marks.push_back(hold->claim.name);
    if (marks.size() > limits.expiry_marks_max) marks.erase(marks.begin());
  }
}

}  // namespace

std::optional<LockSpec::Reply> LockSpec::Do(const Call& call, const lockservice::LeaseCall& asked) {
  return std::visit([&](const auto& action) { return Act(call, asked.tenant, action); },
                    asked.action);
}

// ---- by the lease's id ----------------------------------------------------------------------

std::optional<LockSpec::Reply> LockSpec::Act(const Call& call, const Tenant& tenant,
                                             const lockservice::OpenLease& open) {
  for (const Claim& claim : open.take.value_or(lockservice::Take{}).claims) {
    const auto saved = keys_.NoteOf(claim.name);
    if (tenant.door == lockservice::Door::kRedis && saved && saved->token == Token{})
      return Deny(Denial::kBusy, claim.name);
  }
  return Open(IdOfLease(0), call, tenant, open);
}

bool LockSpec::HasRoomForLeases(const Tenant& tenant,
                                const std::vector<std::string>& labels) const {
  std::size_t bytes = 0;
  std::size_t own = labels.size();
  for (const std::string& label : labels) bytes += tenant.user.size() + label.size();
  for (const auto& [id, lease] : leases_) {
    bytes += lease.tenant.user.size() + lease.label.size();
    own += lease.tenant == tenant ? 1U : 0U;
  }
  const bool has_reserve = KnowsContenders() && 8 * own <= limits_.leases_max;
  const std::size_t most = limits_.leases_max + (has_reserve ? limits_.leases_max / 4 : 0);
  return leases_.size() + labels.size() <= most && bytes <= limits_.note_bytes_max;
}

std::optional<LockSpec::Reply> LockSpec::Open(LeaseId id, const Call& call, const Tenant& tenant,
                                              const lockservice::OpenLease& open) {
  if (!HasRoomForLeases(tenant, {open.label})) return LockError::kTooManyLocks;
  std::optional<Reply> reply = open.take ? TakeFor(id, call, *open.take) : Leased{id};
  if (reply && !std::holds_alternative<Leased>(*reply)) return reply;
  const Lease lease{id, tenant, open.ttl, open.label, {}, open.take.has_value()};
  if (reply) {
    BeginLease(lease);
    std::get<Leased>(*reply).ttl = open.ttl;
  } else {
    listener_.OnLease(leases_[id] = lease, LeaseChange::kOpened, {});
  }
  return reply;
}

void LockSpec::BeginLease(const Lease& facts) {
  Lease& lease = leases_[facts.id] = facts;
  listener_.OnLease(lease, LeaseChange::kOpened, {});
  Renew(lease, lease.ttl);
  if (lease.is_for_one_grant && lease.tenant.door == lockservice::Door::kRedis && KnowsRenewals()) {
    std::size_t marks = 0;
    for (const Hold* hold : HoldsOf(lease.id))
      marks += std::erase(expired_at_redis_, hold->claim.name);
    lease.is_undisputed = marks == 0 && !HoldsOf(lease.id).empty();
  }
  if (!origins_.contains(IdOfLease(0)) || lease.id == IdOfLease(0)) return;
  const lockservice::Origin origin = OriginOf(IdOfLease(0));
  std::size_t bytes = origin.text_bytes();
  for (const auto& [session, each] : origins_)
    bytes += NeedsOrigin(session) ? each.text_bytes() : 0;
  if (!origin.empty() && bytes <= limits_.origin_bytes_max) origins_.emplace(lease.id, origin);
}

lockservice::LockStanding LockSpec::StandingOf(const std::string& name) const {
  const lockservice::Holder oldest = OldestOn(name).value_or(lockservice::Holder{});
  const bool is_lease = leases_.contains(oldest.session);
  return {.name = name,
          .token = oldest.token,
          .renewed = is_lease ? leases_.at(oldest.session).renewed : CommandIndex{},
          .is_broken = is_lease && IsRevoked(oldest.session),
          .is_free = HoldsOn(name).empty() && QueueOf(name).empty(),
          .is_awaited = CountWaiters(name) > 0};
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::RenewLease& renew) {
  if (const auto error = WhyNotFor(tenant, renew.lease)) return *error;
  if (IsRevoked(renew.lease)) return LockError::kNotHeld;
  Lease& lease = leases_.at(renew.lease);
  return Leased{lease.id, Renew(lease, lease.ttl)};
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::CloseLease& close) {
  if (const auto error = WhyNotFor(tenant, close.lease)) return *error;
  EndLeases({close.lease}, LeaseChange::kClosed);
  return Leased{close.lease};
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& call, const Tenant& tenant,
                                             const lockservice::TakeInLease& in) {
  if (const auto error = WhyNotFor(tenant, in.lease)) return *error;
  if (IsRevoked(in.lease)) return LockError::kNotHeld;
  if (leases_.at(in.lease).is_for_one_grant) return LockError::kNotOwner;
  for (const Claim& claim : AllClaimsOf(in.take.claims)) {
    const bool is_try = in.take.queueing == lockservice::Queueing::kTry;
    if (is_try && !OwnOn(claim.name, {in.lease, in.take.owner}).empty())
      return Deny(Denial::kBusy, claim.name);
  }
  return TakeFor(in.lease, call, in.take);
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::ContestLease& contest) {
  if (!KnowsRenewals()) return LockError::kBadOperation;
  if (const auto error = WhyNotFor(tenant, contest.lease)) return *error;
  contested_.insert(contest.lease);
  std::set<std::string> names;
  for (const Hold* hold : HoldsOf(contest.lease)) {
    if (KnowsTakeovers() && names.insert(hold->claim.name).second)
      refusals_.emplace_back(hold->claim.name, now_.log_time);
  }
  const bool has_keys =
      tenant.door == lockservice::Door::kEtcd || tenant.door == lockservice::Door::kConsul;
  if (has_keys && now_.levels.machine >= 8)  // U1
    MarkNames(HoldsOf(contest.lease), limits_, excused_keys_);
  return Leased{contest.lease};
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::ResumeLease& resume) {
  if (const auto error = WhyNotFor(tenant, resume.lease)) return *error;
  if (IsRevoked(resume.lease)) return LockError::kNotHeld;
  return Leased{resume.lease, {}, {}, ++resumes_[resume.lease]};
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& call, const Tenant& tenant,
                                             const lockservice::detail::OpaqueAction& opaque) {
  if (const auto commit = ScriptCommitIn(opaque); commit && now_.levels.machine >= 8)  // U1
    return holders_.Commit(call.session, tenant, *commit);
  const auto action = Decode<lockservice::detail::UpkeepAction>(opaque.bytes);
  if (!action) return LockError::kBadOperation;
  Leased done;
  if (const auto* master = std::get_if<lockservice::detail::RedisMaster>(&*action)) {
    done.count = master->epoch == master_epoch_ + 1 ? 1 : 0;
    master_epoch_ += done.count;
    return done;
  }
  if (const auto* expire = std::get_if<lockservice::detail::ExpireLease>(&*action)) {
    for (const auto& [place, key] : keys_.all()) {
      const bool is_companion =
          key.kind == lockservice::KeyKind::kSavedNote && key.token == Token{};
      if (KnowsTakeovers() && is_companion && key.lease == expire->lease &&
          WeightOf(key.lease) == 1)
        return done;
    }
    if (counters_.contains(expire->lease) && leases_.contains(expire->lease))
      return Leased{expire->lease};
    done.count = leases_.contains(expire->lease) ? 1 : 0;
    if (done.count == 1) EndLeases({expire->lease}, LeaseChange::kBroken);
    if (done.count == 1 || forcing_ == nullptr || HoldsOf(expire->lease).empty()) return done;
    revoked_.insert(expire->lease);
    EndKeysOf(expire->lease);
    for (const Hold* hold : HoldsOf(expire->lease)) {
      if (hold->IsGranted() && hold->state != HoldState::kConfirmed)
        Finish(hold, Change::kReleased);
    }
    done.count = 1;
    return done;
  }
  const SessionId id = std::get<lockservice::detail::RevokeIfIdle>(*action).session;
  const bool was_given_out =
      id != SessionId{} && lockservice::FirstOfItsCommand(id, opening_) < IdOfLease(0);
  if (WeightOf(id) > 0 || !was_given_out) return done;
  revoked_.insert(id);
  EndBrokenLeases();
  done.lease = id;
  done.count = 1;
  return done;
}

// A session that has begun as many waits for leases as it may gets only what is free.
std::optional<LockSpec::Reply> LockSpec::TakeFor(LeaseId lease, const Call& call,
                                                 const lockservice::Take& take) {
  Wait wait = WaitFor({lease, now_.index.value()}, take);
  wait.asker = call;
  std::size_t begun = 0;
  for (const Wait& each : waits_) begun += each.asker.session == call.session ? 1U : 0U;
  if (begun >= limits_.waits_per_session_max) wait.take.queueing = lockservice::Queueing::kTry;
  std::optional<Reply> reply = Ask(wait);
  if (!reply) return reply;
  if (const auto* taken = std::get_if<lockservice::Taken>(&*reply))
    return Leased{lease, kEndless, *taken};
  const auto* denied = std::get_if<lockservice::Denied>(&*reply);
  if (denied != nullptr && denied->why == Denial::kBusy && wait.take.queueing != take.queueing)
    return LockError::kTooManyWaiters;
  return reply;
}

LockSpec::Reply LockSpec::AfterWaitOf(LeaseId id, const Reply& reply) {
  Lease& lease = leases_.at(id);
  const auto* taken = std::get_if<lockservice::Taken>(&reply);
  if (taken == nullptr) {
    if (lease.is_for_one_grant) EndLeases({id}, LeaseChange::kRefused);
    return reply;
  }
  if (!lease.is_for_one_grant) return Leased{id, kEndless, *taken};
  const milliseconds ttl = std::min(lease.ttl, lockservice::kTtlAfterWaitMax);
  NoteRenewal(lease);
  if (ttl != kEndless) SetDeadline(lease, now_.log_time + Longer(ttl), LeaseChange::kServed, ttl);
  return Leased{id, ttl, *taken};
}

std::optional<lockservice::LockError> LockSpec::WhyNotFor(const Tenant& tenant, LeaseId id) const {
  if (!leases_.contains(id)) return LockError::kNotHeld;
  if (leases_.at(id).tenant != tenant) return LockError::kNotOwner;
  for (const Wait& wait : waits_) {
    if (wait.call.session == id && wait.is_of_lease() && leases_.at(id).is_for_one_grant)
      return LockError::kNotHeld;
  }
  return std::nullopt;
}

// ---- by what it holds -----------------------------------------------------------------------

const LockSpec::Hold* LockSpec::Proved(const Tenant& tenant, const std::string& name,
                                       const lockservice::Proof& proof) const {
  const Hold* meant = nullptr;
  for (const Hold* hold : HoldsOn(name)) {
    const bool is_it =
        proof.token == Token{} ? hold->mode == Mode::kExclusive : hold->holder.token == proof.token;
    if (is_it && hold->IsGranted() &&
        (meant == nullptr || hold->holder.token < meant->holder.token))
      meant = hold;
  }
  if (meant == nullptr) return nullptr;
  const LeaseId id = meant->holder.session;
  const bool fits = leases_.contains(id) && leases_.at(id).tenant == tenant &&
                    proof.note.value_or(meant->holder.note) == meant->holder.note &&
                    (proof.lease == LeaseId{} || proof.lease == id);
  return fits ? meant : nullptr;
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& call, const Tenant& tenant,
                                             const lockservice::RetimeHeld& retime) {
  if (!KnowsRenewals()) return LockError::kBadOperation;
  return Act(call, tenant, retime.keep, retime.as_of);
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::KeepHeld& keep,
                                             std::optional<CommandIndex> as_of) {
  std::map<LeaseId, std::set<std::string>> kept;
  for (const std::string& name : keep.names) {
    const Hold* hold = Proved(tenant, name, keep.proof);
    if (hold == nullptr || IsRevoked(hold->holder.session)) return LockError::kNotHeld;
    if (keep.adds && leases_.at(hold->holder.session).ttl == kEndless) return LockError::kNotHeld;
    if (keep.ttl == kEndless && as_of < leases_.at(hold->holder.session).renewed)
      return LockError::kNotHeld;
    kept[hold->holder.session].insert(name);
  }
  Leased leased{Proved(tenant, keep.names.front(), keep.proof)->holder.session};
  leased.count = static_cast<std::uint32_t>(keep.names.size());
  for (const auto& [id, holds] : kept) {
    const milliseconds begun = Keep(leases_.at(id), keep, holds.size(), as_of);
    if (id == leased.lease) leased.ttl = begun;
  }
  return leased;
}

milliseconds LockSpec::Keep(Lease& lease, const lockservice::KeepHeld& keep, std::size_t holds,
                            std::optional<CommandIndex> as_of) {
  const milliseconds ttl = keep.ttl.value_or(lease.ttl);
  const bool is_blind = keep.proof.token == Token{} && !keep.proof.note;
  if (is_blind && keep.seen.value_or(LogTime{}) < LogTime{} && KnowsTakeovers() &&
      lease.tenant.door == lockservice::Door::kRedis)
    contested_.erase(lease.id);
  if (keep.ttl == kEndless) {
    lease.ttl = kEndless;
    lease.deadline.reset();
    return Renew(lease, kEndless);
  }
  if (keep.adds) {
    const Duration left = std::max(*lease.deadline - now_.log_time, Duration{});
    const Duration sum = std::min(left + Longer(ttl), Longer(lockservice::kLeaseTtlMax));
    SetDeadline(lease, now_.log_time + sum, LeaseChange::kRenewed, ttl);
    return ttl;
  }
  if (as_of && *as_of < lease.renewed) return Renew(lease, ttl);
  if (keep.seen && keep.seen != lease.deadline.value_or(LogTime{})) return Renew(lease, ttl);
  bool has_more = HoldsOf(lease.id).size() > holds;
  for (const Wait& wait : waits_) has_more |= wait.call.session == lease.id;
  if (!keep.ttl || (keep.proof.token == Token{} && has_more)) return Renew(lease, ttl);
  const LogTime deadline = now_.log_time + Longer(ttl);
  const bool shortens = !lease.deadline || deadline < *lease.deadline;
  if (shortens && lease.deadline && KnowsTakeovers()) {
    const Duration left = *lease.deadline - now_.log_time;
    const Duration cut = *lease.deadline - deadline;
    if (cut >= left / 2 || cut >= std::chrono::seconds{1} + left / 50)
      asked_to_end_[lease.id] = deadline;
  }
  if (shortens) cut_short_[lease.id] = now_.index;
  lease.ttl = ttl;
  SetDeadline(lease, deadline, shortens ? LeaseChange::kShortened : LeaseChange::kRenewed, ttl);
  return ttl;
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::FreeHeld& free) {
  Leased leased;
  for (const std::string& name : free.names) {
    const Hold* proved = Proved(tenant, name, free.proof);
    if (proved == nullptr) continue;
    ++leased.count;
    const LeaseId id = proved->holder.session;
    std::vector<const Hold*> holds = HoldsOf(id);
    std::erase_if(holds, [&](const Hold* hold) {
      return hold != proved && !(hold->IsGranted() && hold->holder.token == free.proof.token);
    });
    for (const Hold* hold : holds) freed_.emplace(hold->claim.name, hold->holder.token);
    for (const Hold* hold : holds) Finish(hold, Change::kReleased);
    claims_.EndKeysWithoutHolds(id);
    if (leases_.at(id).is_for_one_grant && HoldsOf(id).empty())
      EndLeases({id}, LeaseChange::kClosed);
  }
  return leased;
}

std::optional<LockSpec::Reply> LockSpec::Act(const Call& call, const Tenant& tenant,
                                             const lockservice::RewriteHeld& rewrite) {
  if (!KnowsRenewals()) return LockError::kBadOperation;
  const std::string& name = rewrite.name;
  const Hold* hold = Proved(tenant, name, {rewrite.token});
  if (hold == nullptr || IsRevoked(hold->holder.session)) return LockError::kNotHeld;
  const LeaseId id = hold->holder.session;
  bool is_alone = hold->mode == Mode::kExclusive && HoldsOn(name).size() == 1;
  for (const Hold* own : HoldsOf(id)) is_alone &= own == hold || own->holder.token != rewrite.token;
  for (const Wait& wait : waits_) is_alone &= wait.call.session != id;
  if (!is_alone) return Deny(Denial::kHeldOtherwise, name);
  if (const auto failure =
          keys_.NoteOf(name) ? std::nullopt : Failure(lockservice::VersionIs{name}))
    return failure;
  const LeaseId ends_with =
      rewrite.sequel == lockservice::Sequel::kValueEndsWithLease ? id : LeaseId{};
  const Key note{.kind = lockservice::KeyKind::kSavedNote,
                 .name = name,
                 .bytes = rewrite.note,
                 .flags = rewrite.owner.value(),
                 .lease = ends_with,
                 .token = rewrite.token};
  KeySpec::Keys after = keys_.all();
  after[{KeySpace::kFlat, name}] = note;
  if (!keys_.IsWithinBounds(keys_.all(), after, id) ||
      NoteBytes() + rewrite.note.size() >
          NoteBytesMaxFor(rewrite.note.size()) + hold->holder.note.size())
    return Deny(Denial::kFull, name);

  NoteNewNote(*hold, rewrite.note);
  Edit(hold).holder.owner = rewrite.owner;
  Edit(hold).holder.note = rewrite.note;
  rewritten_.insert(rewrite.token);
  keys_.Write(note, id);
  if (rewrite.sequel == lockservice::Sequel::kHoldIsReleased)
    Act(call, tenant, lockservice::FreeHeld{{name}, {rewrite.token}});
  return Leased{id};
}

// ---- by its keys ----------------------------------------------------------------------------

std::optional<LockSpec::Reply> LockSpec::Act(const Call& /*call*/, const Tenant& tenant,
                                             const lockservice::EditKeys& edit) {
  return CarryOut(edit, tenant, {limits_, listener_, *this, keys_, claims_});
}

void LockSpec::Move(const Hold* hold, LeaseId to) {
  Record(*hold, Change::kTakenOver);
  freed_.emplace(hold->claim.name, hold->holder.token);
  Edit(hold).holder.session = to;
  Record(*hold, Change::kGranted, hold->holder.note);
}

void LockSpec::Free(const Hold* hold) {
  freed_.emplace(hold->claim.name, hold->holder.token);
  Finish(hold, Change::kReleased);
}

void LockSpec::SetNote(const Hold* hold, const std::string& note) {
  if (NoteBytes() + note.size() <= NoteBytesMaxFor(note.size()) + hold->holder.note.size())
    Edit(hold).holder.note = note;
}

// ---- deadlines and ends ---------------------------------------------------------------------

// TTL (1 + rho), rounded up. In nanoseconds, a year times `parts` may not fit.
Duration LockSpec::Longer(milliseconds ttl) const {
  const auto [parts, per] = limits_.drift;
  const std::int64_t whole = Duration{ttl}.count();
  return Duration{whole + whole / per * parts + (whole % per * parts + per - 1) / per};
}

// Returns the TTL that has begun.
milliseconds LockSpec::Renew(Lease& lease, milliseconds ttl) {
  NoteRenewal(lease);
  if (lease.ttl == kEndless) return kEndless;
  const LogTime deadline = now_.log_time + Longer(ttl);
  SetDeadline(lease, std::max(deadline, lease.deadline.value_or(deadline)), LeaseChange::kRenewed,
              ttl);
  return ttl;
}

void LockSpec::SetDeadline(Lease& lease, LogTime deadline, LeaseChange why, milliseconds ttl) {
  lease.deadline = deadline;
  NoteRenewal(lease);
  listener_.OnLease(lease, why, ttl);
}

void LockSpec::ExpireLeases() {
  std::set<std::pair<LogTime, LeaseId>> due;
  for (const auto& [id, lease] : leases_) {
    if (lease.deadline && *lease.deadline <= now_.log_time) due.emplace(*lease.deadline, id);
  }
  std::vector<LeaseId> ended;
  std::size_t weight = 0;
  for (const auto& [deadline, id] : due) {
    if (weight >= limits_.serves_per_command_max) break;
    ended.push_back(id);
    weight += 1 + WeightOf(id);
  }
  EndLeases(ended, LeaseChange::kExpired);
}

void LockSpec::EndBrokenLeases() {
  std::vector<LeaseId> ended;
  for (const auto& [id, lease] : leases_) {
    if (lease.ttl == kEndless && IsRevoked(id)) ended.push_back(id);
  }
  EndLeases(ended, LeaseChange::kBroken);
}

void LockSpec::MarkNamesOf(LeaseId id) {
  using lockservice::Door;
  const Door door = leases_.at(id).tenant.door;
  const bool has_keys = (door == Door::kEtcd || door == Door::kConsul) && KnowsContenders();
  if (!has_keys && (door != Door::kRedis || !KnowsRenewals())) return;
  std::vector<std::string>& marks = has_keys ? expired_keys_ : expired_at_redis_;
  if (!ExcuseOf(id).empty()) return;
  MarkNames(HoldsOf(id), limits_, marks);
}

void LockSpec::MarkIfBrokenAtOnce(const lockservice::Break& breaking) {
  for (const auto& [id, lease] : leases_) {
    bool is_hit = false;
    for (const Hold* hold : HitBy(breaking))
      is_hit |= hold->IsGranted() && hold->holder.session == id;
    if (is_hit && breaking.at_once) MarkNamesOf(id);
  }
}

// The call that waits for a lease is cancelled, or its session ends.
void LockSpec::WithdrawForLease(Call wait) {
  Withdraw(wait);
  if (leases_.at(wait.session).is_for_one_grant) EndLeases({wait.session}, LeaseChange::kAbandoned);
}

void LockSpec::EndLeases(const std::vector<LeaseId>& ended, LeaseChange why) {
  for (const LeaseId id : ended) {
    holders_.OnLeaseEnd(id);
    std::map<Call, Call> askers;
    for (const Wait& wait : waits_) {
      if (wait.call.session == id && !wait.is_claim) askers[wait.call] = wait.asker;
    }
    for (const auto& [wait, asker] : askers) {
      Withdraw(wait);
      late_.push_back({asker, LockError::kNotHeld});
    }
  }
  for (const LeaseId id : ended) {
    if (why != LeaseChange::kExpired) cut_short_[id] = now_.index;
    if (why == LeaseChange::kExpired || why == LeaseChange::kBroken) MarkNamesOf(id);
    const bool says_why =
        KnowsTakeovers() && leases_.at(id).tenant.door == lockservice::Door::kRedis;
    const std::string excuse = says_why && why != LeaseChange::kClosed ? ExcuseOf(id) : "";
    listener_.OnLease(leases_.extract(id).mapped(), why, {});
    EndKeysOf(id);
    for (const Hold* hold : HoldsOf(id))
      Finish(hold, why == LeaseChange::kClosed ? Change::kReleased : Change::kExpired, excuse);
  }
}

}  // namespace paxos::sim
