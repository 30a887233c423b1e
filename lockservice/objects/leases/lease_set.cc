#include "lockservice/objects/leases/lease_set.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/keys/editor.h"

namespace lockservice {
namespace {

std::size_t TextBytesOf(const LeaseFacts& lease) {
  return lease.tenant.user.size() + lease.label.size();
}

// The bits that a snapshot has for each lease from kRenewalsLevel on.
constexpr unsigned kSavedUndisputed = 1;
constexpr unsigned kSavedContested = 2;

}  // namespace

LeaseFacts& LeaseSet::Add(LeaseFacts lease) {
  text_bytes_ += TextBytesOf(lease);
  if (lease.deadline) by_deadline_.emplace(*lease.deadline, lease.id);
  const LeaseId id = lease.id;
  return leases_.emplace_hint(leases_.end(), id, std::move(lease))->second;
}

// Only Redis has commands that free a lock by its name alone.
bool LeaseSet::UsesMarks(const LeaseFacts& lease) const {
  return lease.tenant.door == Door::kRedis && now_.levels.machine >= kRenewalsLevel;  // [U1]
}

void LeaseSet::LeaveMarks(const LeaseFacts& lease) {
  if (!UsesMarks(lease) || contested_.contains(lease.id)) return;
  for (std::string& name : locks_.NamesHeldBy(lease.id)) marks_.Add(std::move(name));
}

void LeaseSet::NoteRenewal(LeaseFacts& lease) {
  contested_.erase(lease.id);
  if (now_.levels.machine >= kRenewalsLevel) lease.renewed = now_.index;  // [U1]
}

void LeaseSet::SetDeadline(LeaseFacts& lease, paxos::LogTime deadline) {
  NoteRenewal(lease);
  if (lease.deadline) by_deadline_.erase({*lease.deadline, lease.id});
  lease.deadline = deadline;
  by_deadline_.emplace_hint(by_deadline_.end(), deadline, lease.id);
}

void LeaseSet::MakeEndless(LeaseFacts& lease) {
  NoteRenewal(lease);
  if (lease.deadline) by_deadline_.erase({*lease.deadline, lease.id});
  lease.deadline.reset();
  lease.ttl = kEndless;
}

// [S32] As a session's (S02).
paxos::LogTime LeaseSet::DeadlineAfter(std::chrono::milliseconds ttl) const {
  return now_.log_time + options_.drift.Lengthen(ttl);
}

// ---- waits ----------------------------------------------------------------------------------

void LeaseSet::AddWait(const WaitKey& wait, const WaitKey& call) {
  call_of_wait_.emplace(wait, call);
  waits_of_session_[call.first].emplace(call.second, wait);
}

// Returns its call.
LeaseSet::WaitKey LeaseSet::RemoveWait(WaitKey wait) {
  const WaitKey call = call_of_wait_.extract(wait).mapped();
  const auto waits = waits_of_session_.find(call.first);
  waits->second.erase(call.second);
  if (waits->second.empty()) waits_of_session_.erase(waits);
  return call;
}

bool LeaseSet::Withdraw(paxos::SessionId session, std::uint64_t seq) {
  const auto waits = waits_of_session_.find(session);
  if (waits == waits_of_session_.end() || !waits->second.contains(seq)) return false;
  const auto [lease, index] = waits->second.at(seq);
  RemoveWait({lease, index});
  locks_.Withdraw(lease, index);
  if (leases_.at(lease).is_for_one_grant) Remove(lease, Change::kReleased);
  return true;
}

void LeaseSet::WithdrawAll(paxos::SessionId session) {
  while (waits_of_session_.contains(session))
    Withdraw(session, waits_of_session_.at(session).begin()->first);
}

std::vector<paxos::LateReply> LeaseSet::TakeLate() {
  Readdress();
  if (values_ != nullptr) claims().Settle();
  return std::exchange(late_, {});
}

void LeaseSet::Readdress() {
  for (detail::LateOutcome& late : locks_.TakeOutcomes()) {
    if (call_of_wait_.contains({late.session, late.seq})) {
      const auto [session, seq] = RemoveWait({late.session, late.seq});
      const OperationReply reply = AfterWait(late.session, std::move(late.outcome));
      late_.push_back({session, seq, paxos::Encode(reply)});
    } else if (!holders_.IsQueued(late.session) &&
               (values_ == nullptr || !claims().OnOutcome(late))) {
      late_.push_back(detail::LateReplyOf(std::move(late)));
    }
  }
}

OperationReply LeaseSet::AfterWait(LeaseId id, detail::TakeOutcome outcome) {
  OperationReply reply = detail::ReplyToLease(id, std::move(outcome));
  LeaseFacts& lease = leases_.at(id);
  if (!lease.is_for_one_grant) return reply;
  if (auto* leased = std::get_if<Leased>(&reply)) {
    leased->ttl = std::min(lease.ttl, kTtlAfterWaitMax);
    Prolong(lease, leased->ttl);
  } else {
    Remove(id, Change::kReleased);
  }
  return reply;
}

// ---- ends -----------------------------------------------------------------------------------

// [S19] Its holds are gone before its lease ends, and its client still believes in them.
void LeaseSet::BeforeBreak(const Break& breaking) {
  if (!breaking.at_once) return;
  for (const LockHold* hold : locks_.Look(breaking.name).holds()) {
    const bool is_meant = breaking.token == Token{} || breaking.token == hold->holder.token;
    if (is_meant && hold->IsGranted() && IsAlive(hold->holder.session))
      broken_at_once_.insert(hold->holder.session);
  }
  for (const LeaseId id : broken_at_once_) LeaveMarks(leases_.at(id));
}

void LeaseSet::AfterBreak() {
  for (const LeaseId id : std::exchange(broken_at_once_, {})) {
    if (values_ != nullptr) claims().EndKeysWithoutHolds(id);
  }
}

// [S19] It would never end by itself.
void LeaseSet::EndBroken() {
  std::vector<LeaseId> ended;
  for (const paxos::SessionId revoked : locks_.TakeRevoked()) {
    const auto lease = leases_.find(revoked);
    if (lease != leases_.end() && lease->second.ttl == kEndless) ended.push_back(revoked);
  }
  std::sort(ended.begin(), ended.end());
  if (!ended.empty()) End(ended, Change::kExpired);
}

void LeaseSet::Expire() {
  std::vector<LeaseId> due;
  std::size_t weight = 0;
  for (const auto& [deadline, id] : by_deadline_) {
    if (deadline > now_.log_time || weight >= options_.serves_per_command_max) break;
    due.push_back(id);
    weight += 1 + locks_.WeightOf(id) + (values_ != nullptr ? values_->CountOf(id) : 0);
  }
  End(due, Change::kExpired);
}

// [S07] First all their waits go, and then their holds. The caller serves the queues.
void LeaseSet::End(const std::vector<LeaseId>& ended, Change how) {
  Readdress();
  for (const LeaseId id : ended) {
    holders_.OnLeaseEnd(id);
    for (;;) {
      const auto wait = call_of_wait_.lower_bound({id, 0});
      if (wait == call_of_wait_.end() || wait->first.first != id) break;
      locks_.Withdraw(id, wait->first.second);
      const auto [session, seq] = RemoveWait(wait->first);
      late_.push_back({session, seq, paxos::Encode(OperationReply(LockError::kNotHeld))});
    }
  }
  for (const LeaseId id : ended) Remove(id, how);
}

// Only its claims may still wait.
void LeaseSet::Remove(LeaseId id, Change how) {
  const auto lease = leases_.find(id);
  if (how == Change::kExpired) LeaveMarks(lease->second);
  contested_.erase(id);
  resumes_.erase(id);
  holders_.OnLeaseEnd(id);
  if (values_ != nullptr) claims().EndKeysOf(id);
  locks_.EndSession(id, how);
  if (lease->second.deadline) by_deadline_.erase({*lease->second.deadline, id});
  text_bytes_ -= TextBytesOf(lease->second);
  leases_.erase(lease);
}

// ---- reads ----------------------------------------------------------------------------------

LeaseView LeaseSet::Answer(const DescribeLease& describe) const {
  const LockState& lock = locks_.Look(describe.name);
  LeaseView view{.holder = lock.OldestHolder(),
                 .is_free = lock.hold_count() == 0 && lock.queue().empty(),
                 .last_token = locks_.last_token(),
                 .saved = values_ != nullptr ? values_->NoteOf(describe.name) : std::nullopt};
  LeaseId id = describe.name.empty() ? describe.lease : LeaseId{};
  if (view.holder) id = view.holder->session;
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return view;
  view.lease = lease->second;
  view.is_broken = locks_.IsRevoked(id);
  return view;
}

std::size_t LeaseSet::WeightOf(paxos::SessionId session) const {
  const auto waits = waits_of_session_.find(session);
  return waits == waits_of_session_.end() ? 0 : waits->second.size();
}

std::optional<paxos::LogTime> LeaseSet::next_due() const {
  if (by_deadline_.empty()) return std::nullopt;
  return by_deadline_.begin()->first;
}

// KeepHeld can put a deadline further away than the TTL.
std::chrono::milliseconds LeaseSet::longest_ttl(paxos::LogTime log_time) const {
  std::chrono::milliseconds longest{};
  for (const auto& [id, lease] : leases_) {
    const paxos::Duration left =
        options_.drift.Shorten(lease.deadline.value_or(log_time) - log_time);
    longest = std::max({longest, lease.ttl, std::chrono::floor<std::chrono::milliseconds>(left)});
  }
  return longest;
}

// ---- snapshots ------------------------------------------------------------------------------

void LeaseSet::Save(paxos::BinaryWriter& writer) const {
  writer.Write(leases_.size());
  for (const auto& [id, lease] : leases_) writer.Write(lease);
  writer.Write(call_of_wait_.size());
  for (const auto& [wait, call] : call_of_wait_) {
    for (const WaitKey& key : {wait, call}) {
      writer.Write(key.first);
      writer.Write(key.second);
    }
  }
}

const char* LeaseSet::Load(paxos::BinaryReader& reader) {
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    LeaseFacts lease;
    reader.Read(lease);
    if (!leases_.empty() && leases_.rbegin()->first >= lease.id) return "leases out of order";
    if (!Validate(LeaseCall{lease.tenant, OpenLease{lease.ttl, lease.label}}).ok() ||
        lease.deadline >= paxos::LogTime::max() - 2 * kLeaseTtlMax)
      return "a lease that no request leads to";
    Add(std::move(lease));
  }
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    WaitKey wait;
    WaitKey call;
    for (WaitKey* key : {&wait, &call}) {
      reader.Read(key->first);
      reader.Read(key->second);
    }
    const auto others = waits_of_session_.find(call.first);
    const bool repeats = call_of_wait_.contains(wait) || (others != waits_of_session_.end() &&
                                                          others->second.contains(call.second));
    if (repeats || !IsAlive(wait.first) || !locks_.IsWaiting(wait.first, wait.second))
      return "a wait of a lease that no lock knows";
    AddWait(wait, call);
  }
  for (const auto& [id, lease] : leases_) {
    const bool is_timed = lease.ttl != kEndless && !call_of_wait_.contains({id, id.value()});
    if (lease.deadline.has_value() != is_timed)
      return "a lease whose deadline does not fit its TTL";
  }
  return nullptr;
}

bool LeaseSet::HasRenewals() const {
  return !marks_.empty() || !contested_.empty() ||
         std::any_of(leases_.begin(), leases_.end(),
                     [](const auto& each) { return each.second.renewed != paxos::CommandIndex{}; });
}

void LeaseSet::SaveRenewals(paxos::BinaryWriter& writer) const {
  for (const auto& [id, lease] : leases_) {
    writer.Write(lease.renewed);
    writer.Write((lease.is_undisputed ? kSavedUndisputed : 0U) |
                 (contested_.contains(id) ? kSavedContested : 0U));
  }
  marks_.Save(writer);
}

const char* LeaseSet::LoadRenewals(paxos::BinaryReader& reader) {
  for (auto& [id, lease] : leases_) {
    reader.Read(lease.renewed);
    unsigned bits = 0;
    reader.Read(bits);
    if (bits > (kSavedUndisputed | kSavedContested)) return "a lease in an unknown state";
    lease.is_undisputed = (bits & kSavedUndisputed) != 0;
    if ((bits & kSavedContested) != 0) contested_.insert(id);
    if (lease.renewed > now_.index) return "a lease that was renewed after the last command";
  }
  return marks_.Load(reader);
}

bool LeaseSet::NeedsKeysLevel() const {
  return has_resumes() || std::ranges::any_of(leases_, [](const auto& each) {
           return each.second.tenant.door == Door::kZooKeeper;
         });
}

bool LeaseSet::NeedsHoldersLevel() const {
  return !holders_.empty() || (!leases_.empty() && leases_.rbegin()->first >= NthLease({}, 1));
}

const char* LeaseSet::LoadResumes(paxos::BinaryReader& reader) {
  reader.Read(resumes_);
  const auto is_of_a_lease = [this](const auto& each) { return IsAlive(each.first); };
  return std::ranges::all_of(resumes_, is_of_a_lease) ? nullptr : "resumes without their lease";
}

// Their clients have no reason ever to stop believing in them. [U1] The new log may begin at
// kLeasesLevel, so what came with kRenewalsLevel is left out.
void LeaseSet::CopyEndless(const LeaseSet& from) {
  for (const auto& [id, lease] : from.leases_) {
    if (lease.ttl != kEndless || from.call_of_wait_.contains({id, id.value()})) continue;
    Add({id, lease.tenant, lease.ttl, lease.label, lease.deadline, lease.is_for_one_grant});
    const std::map<Token, Token> tokens = locks_.CopyHolds(from.locks_, id);
    if (values_ != nullptr && from.values_ != nullptr)
      claims().CopyKeys(from.values_->keys(), id, tokens);
  }
  holders_.Copy(from.holders_);
}

// ---- actions --------------------------------------------------------------------------------
// What clients can do with leases (S32). objects/lease.h says what each action means.

std::optional<OperationReply> LeaseSet::Apply(const paxos::CallContext& call,
                                              LeaseCall lease_call) {
  const Asking asking{{call.session, call.seq}, lease_call.tenant};
  return std::visit([&](auto& action) { return Do(asking, action); }, lease_call.action);
}

// ---- by the lease's id ----------------------------------------------------------------------

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, OpenLease& open) {
  if (!HasRoomFor(asking.tenant, open.label)) return LockError::kTooManyLocks;
  const LeaseId id = NewId(asking.opened);
  std::optional<OperationReply> reply = Leased{{}, id};
  if (open.take)
    reply = TakeFor(asking.call, detail::RequestForLease(id, now_, *std::move(open.take)));
  auto* leased = reply ? std::get_if<Leased>(&*reply) : nullptr;
  if (reply && leased == nullptr) {
    locks_.EndSession(id, Change::kReleased);  // it may have had reservations
    return reply;
  }
  LeaseFacts lease{id, asking.tenant, open.ttl, std::move(open.label), {}, open.take.has_value()};
  if (leased == nullptr) {
    Add(std::move(lease));
    return std::nullopt;
  }
  Begin(std::move(lease));
  leased->ttl = open.ttl;
  return reply;
}

bool LeaseSet::HasRoomFor(const Tenant& tenant, const std::string& label) const {
  return leases_.size() < options_.leases_max &&
         text_bytes_ + tenant.user.size() + label.size() <= options_.note_bytes_max;
}

// Adds a lease whose TTL begins with this command.
void LeaseSet::Begin(LeaseFacts facts) {
  LeaseFacts& lease = Add(std::move(facts));
  Prolong(lease, lease.ttl);
  if (lease.is_for_one_grant && UsesMarks(lease)) TakeOverMarks(lease);
  if (lease.id != NewId(0)) locks_.origins().Add(lease.id, locks_.origins().Of(NewId(0)));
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

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, ResumeLease& resume) {
  if (const auto error = WhyNot(asking.tenant, resume.lease)) return *error;
  if (!MayGoOn(leases_.at(resume.lease))) return LockError::kNotHeld;
  return Leased{{}, resume.lease, {}, {}, ++resumes_[resume.lease]};
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, EditKeys& edit) {
  if (values_ == nullptr) return LockError::kBadOperation;
  const auto resumes = resumes_.find(edit.writer);
  return detail::ApplyEdit(values_->keys(), locks_, leases_, asking.tenant, edit,
                           resumes == resumes_.end() ? 0 : resumes->second);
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
    if (values_ != nullptr) claims().EndKeysWithoutHolds(id);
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

// ---- named holders, and several actions at once ---------------------------------------------

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, EnterHold& enter) {
  if (values_ == nullptr) return LockError::kBadOperation;
  return holders_.Enter(asking.tenant, enter);
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, LeaveHold& leave) {
  return holders_.Leave(asking.tenant, leave);
}

std::optional<OperationReply> LeaseSet::Do(const Asking& asking, DrawPermits& draw) {
  if (values_ == nullptr) return LockError::kBadOperation;
  const AddToValue subtraction{CounterOf(draw.name), -std::int64_t{draw.permits}};
  const std::string& counter = subtraction.name;
  if (values_->IsTiedToALock(counter) || locks_.Look(counter).FindExclusive())
    return locks_.Deny(Denial::kWriteLocked, counter);
  const std::optional<std::int64_t> left = values_->SumOf(subtraction);
  if (!left) return locks_.Deny(Denial::kNotANumber, counter);
  if (*left < 0) return locks_.Deny(Denial::kBusy, draw.name);
  if (draw.permits > 0) values_->Write(asking.call.first, subtraction);
  return Leased{};
}

// [S37]
std::optional<OperationReply> LeaseSet::Do(const Asking& asking, ActTogether& together) {
  for (const LockStanding& lock : together.expected) {
    const std::size_t waiting = locks_.Look(lock.name).queue().size();
    if (StandingOf(lock.name, Answer({lock.name}), waiting) != lock)
      return locks_.Deny(Denial::kVersionDiffers, lock.name);
  }
  Leased all;
  Asking next = asking;
  for (ActTogether::Step& step : together.steps) {
    const OperationReply reply = *std::visit([&](auto& each) { return Do(next, each); }, step);
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr) break;
    ++all.count;
    const bool opens = std::holds_alternative<OpenLease>(step);
    if (opens && next.opened++ == 0) all.lease = leased->lease;
    if ((opens || std::holds_alternative<RenewLease>(step)) && leased->ttl != kEndless)
      all.ttl = all.ttl == kEndless ? leased->ttl : std::min(all.ttl, leased->ttl);
  }
  return all;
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
