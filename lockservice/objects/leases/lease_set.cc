#include "lockservice/objects/leases/lease_set.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/leases/lease_actions.h"
#include "lockservice/objects/rules.h"

namespace lockservice {
namespace {

std::size_t TextBytesOf(const LeaseFacts& lease) {
  return lease.tenant.user.size() + lease.label.size();
}

// The bits that a snapshot has for each lease from kRenewalsLevel on.
constexpr unsigned kSavedUndisputed = 1;
constexpr unsigned kSavedContested = 2;

}  // namespace

std::optional<OperationReply> LeaseSet::Apply(const paxos::CallContext& call,
                                              LeaseCall lease_call) {
  return detail::LeaseActions(*this, call, lease_call.tenant).Apply(lease_call.action);
}

// ---- beginnings and deadlines ---------------------------------------------------------------

bool LeaseSet::HasRoomFor(const Tenant& tenant, const std::string& label) const {
  return HasRoomForLeases(tenant, 1) &&
         text_bytes_ + tenant.user.size() + label.size() <= options_.note_bytes_max;
}

// Without the reserve, one client that leaks leases would stop new locks at all doors.
bool LeaseSet::HasRoomForLeases(const Tenant& tenant, std::size_t more) const {
  const std::size_t limit = options_.leases_max;
  if (leases_.size() + more <= limit) return true;
  if (!detail::RulesAt(now_.levels).has_reserves) return false;  // [U1]
  const auto own = count_of_tenant_.find(tenant);
  const std::size_t held = own == count_of_tenant_.end() ? 0 : own->second;
  return held + more <= limit / 8 && leases_.size() + more <= limit + limit / 4;
}

// Adds a lease whose TTL begins with this command.
void LeaseSet::Begin(LeaseFacts&& facts) {
  LeaseFacts& lease = Add(std::move(facts));
  Prolong(lease, lease.ttl);
  if (lease.is_for_one_grant && UsesMarks(lease)) TakeOverMarks(lease);
  if (lease.id != NewId(0)) locks_.origins().Add(lease.id, Origin(locks_.origins().Of(NewId(0))));
}

// [S32] The mark of a name passes to its next grant, and ends with that.
void LeaseSet::TakeOverMarks(LeaseFacts& lease) {
  lease.is_undisputed = true;
  if (marks_.empty()) return;
  for (const std::string& name : locks_.NamesHeldBy(lease.id)) {
    if (marks_.Remove(name)) lease.is_undisputed = false;
  }
}

LeaseFacts& LeaseSet::Add(LeaseFacts&& lease) {
  text_bytes_ += TextBytesOf(lease);
  ++count_of_tenant_[lease.tenant];
  if (lease.deadline) by_deadline_.emplace(*lease.deadline, lease.id);
  const LeaseId id = lease.id;
  return leases_.emplace_hint(leases_.end(), id, std::move(lease))->second;
}

bool LeaseSet::UsesMarks(const LeaseFacts& lease) const {
  return lease.tenant.door == Door::kRedis &&
         detail::RulesAt(now_.levels).marks_expired_redis_locks;  // [U1]
}

bool LeaseSet::KeepsPastOf(const LeaseFacts& lease) const {
  return lease.tenant.door == Door::kRedis &&
         detail::RulesAt(now_.levels).keeps_redis_pasts;  // [U1]
}

// Why nobody is expected to come late for a lease that expires with this command. Empty: somebody
// may. Whoever has asked for an early end is still surprised by a break.
std::string_view LeaseSet::ExcuseOf(const LeaseFacts& lease) const {
  if (contested_.contains(lease.id)) return detail::kExpiredAfterRefusal;
  const auto past = pasts_.find(lease.id);
  const bool ends_as_asked = past != pasts_.end() && past->second.is_shortened && lease.deadline &&
                             lease.deadline <= now_.log_time && !locks_.IsRevoked(lease.id);
  return ends_as_asked ? detail::kExpiredAsAsked : "";
}

void LeaseSet::LeaveMarks(const LeaseFacts& lease) {
  const bool has_keys = (lease.tenant.door == Door::kEtcd || lease.tenant.door == Door::kConsul) &&
                        detail::RulesAt(now_.levels).marks_expired_keys;  // [U1]
  if ((!has_keys && !UsesMarks(lease)) || !ExcuseOf(lease).empty()) return;
  for (std::string& name : locks_.NamesHeldBy(lease.id))
    (has_keys ? key_marks_.expired : marks_).Add(std::move(name));
}

// Nobody has been told the token of a grant that this command has made.
void LeaseSet::NoteRewrite(const LeaseFacts& lease, const std::string& name) {
  if (KeepsPastOf(lease) && lease.is_for_one_grant &&
      FirstOfItsCommand(lease.id, locks_.opening_token()) != NewId(0))
    pasts_[lease.id].rewritten.insert(name);
}

// [S32] A holder whose release was refused would otherwise be refused for as long as it renews.
void LeaseSet::NoteRenewal(LeaseFacts& lease) {
  if (contested_.erase(lease.id) > 0 && KeepsPastOf(lease)) pasts_[lease.id].is_eased = true;
  if (detail::RulesAt(now_.levels).records_renewals) lease.renewed = now_.index;  // [U1]
}

void LeaseSet::SetDeadline(LeaseFacts& lease, paxos::LogTime deadline) {
  NoteRenewal(lease);
  if (const auto past = pasts_.find(lease.id); past != pasts_.end() && lease.deadline != deadline)
    past->second.is_shortened = false;
  if (lease.deadline) by_deadline_.erase({*lease.deadline, lease.id});
  lease.deadline = deadline;
  by_deadline_.emplace_hint(by_deadline_.end(), deadline, lease.id);
}

// It never brings the deadline forward.
void LeaseSet::Prolong(LeaseFacts& lease, std::chrono::milliseconds ttl) {
  if (lease.ttl == kEndless) return NoteRenewal(lease);
  SetDeadline(lease, std::max(DeadlineAfter(ttl), lease.deadline.value_or(paxos::LogTime{})));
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
  if (const auto contender = locks_.Look(breaking.name).FindContender(breaking.token)) {
    const LeaseId id = (*contender)->holder.session;
    if (IsAlive(id) && broken_at_once_.insert(id).second) LeaveMarks(leases_.at(id));
    return;
  }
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
  const bool says_why = how == Change::kExpired && KeepsPastOf(lease->second);
  const std::string_view why = says_why ? ExcuseOf(lease->second) : "";
  contested_.erase(id);
  pasts_.erase(id);
  resumes_.erase(id);
  holders_.OnLeaseEnd(id);
  if (values_ != nullptr) claims().EndKeysOf(id);
  locks_.EndSession(id, how, why);
  if (lease->second.deadline) by_deadline_.erase({*lease->second.deadline, id});
  text_bytes_ -= TextBytesOf(lease->second);
  if (const auto own = count_of_tenant_.find(lease->second.tenant); --own->second == 0)
    count_of_tenant_.erase(own);
  leases_.erase(lease);
}

// ---- reads ----------------------------------------------------------------------------------

LeaseView LeaseSet::Answer(const DescribeLease& describe) const {
  const LockState& lock = locks_.Look(describe.name);
  LeaseView view{.holder = lock.OldestHolder(),
                 .is_free = lock.hold_count() == 0 && lock.queue().empty(),
                 .last_token = locks_.last_token(),
                 .saved = values_ != nullptr ? values_->NoteOf(describe.name) : std::nullopt,
                 .refusals = refusals_.CountOf(describe.name, now_.log_time)};
  LeaseId id = describe.name.empty() ? describe.lease : LeaseId{};
  if (view.holder) id = view.holder->session;
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return view;
  view.lease = lease->second;
  view.is_broken = locks_.IsRevoked(id);
  if (const auto past = pasts_.find(id); past != pasts_.end()) {
    view.is_rewritten = past->second.rewritten.contains(describe.name);
    view.is_eased = past->second.is_eased;
  }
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

bool LeaseSet::OnlyTimesACompanion(LeaseId id) const {
  return values_ != nullptr && values_->CountOf(id) == 1 && locks_.WeightOf(id) == 0 &&
         detail::IsCompanion(*values_->keys().OfLease(id).front());
}

// KeepHeld can put a deadline further away than the TTL.
std::chrono::milliseconds LeaseSet::longest_ttl(paxos::LogTime log_time) const {
  std::chrono::milliseconds longest{};
  for (const auto& [id, lease] : leases_) {
    if (OnlyTimesACompanion(id)) continue;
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

void LeaseSet::SavePasts(paxos::BinaryWriter& writer) const {
  writer.Write(pasts_);
  refusals_.Save(writer);
}

const char* LeaseSet::LoadPasts(paxos::BinaryReader& reader) {
  reader.Read(pasts_);
  refusals_.Load(reader);
  const auto is_of_a_lease = [this](const auto& each) { return IsAlive(each.first); };
  return std::ranges::all_of(pasts_, is_of_a_lease) ? nullptr : "a past without its lease";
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

}  // namespace lockservice
