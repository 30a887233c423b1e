#include "lockservice/objects/leases/holder_set.h"

#include <algorithm>
#include <utility>

#include "lockservice/objects/leases/lease_set.h"

namespace lockservice::detail {

HolderSet::Entry* HolderSet::Live(const Key& key) {
  const auto found = holders_.find(key);
  if (found == holders_.end() || locks_.WeightOf(found->second.lease) == 0) return nullptr;
  return &found->second;
}

// It may take the place of one that a break has left nothing. That lease ends by itself.
void HolderSet::Add(Key key, Entry entry) {
  const auto [at, is_new] = holders_.try_emplace(std::move(key), entry);
  if (!is_new) by_lease_.erase(std::exchange(at->second, entry).lease);
  by_lease_.emplace(entry.lease, at);
}

void HolderSet::OnLeaseEnd(LeaseId lease) {
  const auto known = by_lease_.find(lease);
  if (known == by_lease_.end()) return;
  if (locks_.IsWaiting(lease, lease.value())) locks_.Withdraw(lease, lease.value());
  holders_.erase(known->second);
  by_lease_.erase(known);
}

bool HolderSet::IsQueued(LeaseId lease) const {
  const auto known = by_lease_.find(lease);
  return known != by_lease_.end() && known->second->second.is_queued;
}

std::optional<LockState::HoldAt> HolderSet::HoldOf(const std::string& lock, const LockOwner& owner,
                                                   Mode mode) const {
  return locks_.Look(lock).FindOwn(owner, [mode](const LockHold& own) { return own.mode == mode; });
}

// ---- entering -------------------------------------------------------------------------------

OperationReply HolderSet::Enter(const Tenant& tenant, const EnterHold& enter) {
  const std::string& name = enter.claim.name;
  for (const std::string& note : enter.notes) {
    Entry* const entry = Live({tenant.door, tenant.user, name, note, enter.owner});
    if (entry == nullptr) continue;
    if (enter.notes.size() > 1) return locks_.Deny(Denial::kHeldOtherwise, name);
    return EnterAgain(*entry, enter);
  }
  if (enter.claim.mode == Mode::kPermits) return EnterPermits(tenant, enter);
  return Open(leases_.NewId(0), tenant, enter, enter.claim, enter.notes.front());
}

OperationReply HolderSet::Open(LeaseId id, const Tenant& tenant, const EnterHold& enter,
                               const Claim& claim, const std::string& note) {
  if (!leases_.HasRoomFor(tenant, "")) return LockError::kTooManyLocks;
  Take take{{claim}, enter.owner, enter.queues ? Queueing::kWait : Queueing::kTry, note};
  std::optional<TakeOutcome> outcome =
      locks_.Admit(RequestForLease(id, leases_.now_, std::move(take)));
  const bool waits = !outcome;
  OperationReply reply =
      outcome ? ReplyToLease(id, *std::move(outcome)) : locks_.Deny(Denial::kBusy, claim.name);
  auto* leased = std::get_if<Leased>(&reply);
  if (!waits && leased == nullptr) return reply;
  const std::chrono::milliseconds ttl = waits ? kTtlInQueue : enter.ttl;
  leases_.Begin({id, tenant, ttl, "", {}, true});
  // [S32] Its grant may come of an expiry. That is settled when it hears of the grant.
  if (waits) leases_.leases_.at(id).is_undisputed = false;
  Add({tenant.door, tenant.user, claim.name, note, enter.owner}, {id, waits});
  if (leased != nullptr) leased->ttl = ttl;
  return reply;
}

// [S36] An outer entry may count on its own TTL, so the lease is never shortened.
OperationReply HolderSet::EnterAgain(Entry& entry, const EnterHold& enter) {
  const std::string& name = enter.claim.name;
  const Mode mode = enter.claim.mode;
  const LockOwner owner{entry.lease, enter.owner};
  LeaseFacts& lease = leases_.leases_.at(entry.lease);
  const auto same = HoldOf(name, owner, mode);
  if (locks_.IsRevoked(lease.id)) return locks_.Deny(Denial::kBusy, name);
  if (entry.is_queued && !same) {
    if (enter.queues) leases_.Prolong(lease, kTtlInQueue);
    return locks_.Deny(Denial::kBusy, name);
  }
  const bool hears = std::exchange(entry.is_queued, false);
  if (hears && leases_.KeepsPastOf(lease)) leases_.TakeOverMarks(lease);
  if (!hears && enter.reentry == Reentry::kRefused)
    return locks_.Deny(Denial::kHeldOtherwise, name);
  const auto permits = HoldOf(name, owner, Mode::kPermits);
  if (enter.claim.permits != (permits ? (*permits)->extras().places.size() : 0))
    return locks_.Deny(Denial::kHeldOtherwise, name);
  const bool counts = !hears && enter.reentry == Reentry::kCounts;
  if (counts && !same && mode == Mode::kExclusive) return locks_.Deny(Denial::kBusy, name);
  if (!same || counts) {
    Take take{{enter.claim}, enter.owner, Queueing::kTry, enter.notes.front()};
    TakeOutcome outcome = *locks_.Admit(RequestForLease(lease.id, leases_.now_, std::move(take)));
    if (!std::holds_alternative<Taken>(outcome)) return ReplyToLease(lease.id, std::move(outcome));
  }
  const auto other = HoldOf(name, owner, mode == Mode::kShared ? Mode::kExclusive : Mode::kShared);
  if (other && !counts && (mode == Mode::kExclusive || lease.renewed <= enter.as_of))
    locks_.Free(name, *other);

  if (enter.ttl == kEndless) leases_.MakeEndless(lease);
  if (lease.ttl != kEndless) lease.ttl = enter.ttl;
  if (hears && lease.ttl != kEndless) leases_.SetDeadline(lease, leases_.DeadlineAfter(lease.ttl));
  leases_.Prolong(lease, lease.ttl);
  const LockHold& hold = **HoldOf(name, owner, mode);
  Taken taken{{hold.holder.token, hold.holder.count}};
  if (mode == Mode::kPermits) taken.places[name] = hold.extras().places;
  return Leased{lease.id, enter.ttl, std::move(taken)};
}

OperationReply HolderSet::EnterPermits(const Tenant& tenant, const EnterHold& enter) {
  Claim claim = enter.claim;
  if (claim.limit == 0) {
    const std::int64_t counted = leases_.values_->SumOf({CounterOf(claim.name), 0}).value_or(0);
    claim.limit = static_cast<std::uint32_t>(std::clamp<std::int64_t>(counted, 0, kPlacesMax));
  }
  const Occupancy before = locks_.Look(claim.name).occupancy();
  if (before.places + enter.notes.size() * claim.permits > claim.limit)
    return locks_.Deny(Denial::kBusy, claim.name);
  if (before.limit != 0 && before.limit < claim.limit && HasLockToItself(tenant, claim.name))
    locks_.RaiseLimit(claim.name, claim.limit);
  claim.limit = std::max(claim.limit, before.limit);

  OperationReply first;
  std::vector<LeaseId> opened;
  for (const std::string& note : enter.notes) {
    const LeaseId id = leases_.NewId(opened.size());
    OperationReply reply = Open(id, tenant, enter, claim, note);
    if (!std::holds_alternative<Leased>(reply)) {
      leases_.End(opened, Change::kReleased);
      return reply;
    }
    if (opened.empty()) first = std::move(reply);
    opened.push_back(id);
  }
  return first;
}

bool HolderSet::HasLockToItself(const Tenant& tenant, const std::string& lock) const {
  const auto is_its = [&](const LockHold* hold) {
    return by_lease_.contains(hold->holder.session) &&
           leases_.all().at(hold->holder.session).tenant == tenant;
  };
  return locks_.Look(lock).queue().empty() &&
         std::ranges::all_of(locks_.Look(lock).holds(), is_its);
}

bool HolderSet::Rename(const Tenant& tenant, const Holder& holder, const NewNote& change) {
  if (by_lease_.contains(holder.session))
    return holder.note == change.note && !IsQueued(holder.session);
  if (change.entries == 0) return true;
  Key key{tenant.door, tenant.user, change.name, change.note, holder.owner};
  if (Live(key) != nullptr || locks_.WeightOf(holder.session) > 1) return false;
  Add(std::move(key), {holder.session});
  return true;
}

// ---- leaving --------------------------------------------------------------------------------

OperationReply HolderSet::Leave(const Tenant& tenant, const LeaveHold& leave) {
  if (const auto known = had_more_.find(leave.request); known != had_more_.end())  // [S36]
    return Leased{{}, {}, {}, known->second ? 1U : 0U};
  const Entry* const entry = Live({tenant.door, tenant.user, leave.name, leave.note, leave.owner});
  if (entry == nullptr || entry->is_queued != leave.gives_up) return LockError::kNotHeld;
  const LeaseId id = entry->lease;
  if (leave.lease != LeaseId{} && leave.lease != id) return LockError::kNotHeld;
  bool has_more = false;
  if (!leave.gives_up) {
    const auto hold = HoldOf(leave.name, {id, leave.owner}, leave.mode);
    if (!hold) return LockError::kNotHeld;
    has_more = (*hold)->holder.count > 1;
    locks_.Apply(id, Give{{(*hold)->ClaimOn(leave.name)}, leave.owner, (*hold)->holder.token});
  }
  if (leave.gives_up || locks_.WeightOf(id) == 0) {
    leases_.End({id}, Change::kReleased);
  } else if (has_more && !locks_.IsRevoked(id)) {
    LeaseFacts& lease = leases_.leases_.at(id);
    leases_.Prolong(lease, lease.ttl);
  }
  if (leave.request != 0) Remember(leave.request, has_more);
  return Leased{{}, {}, {}, has_more ? 1U : 0U};
}

void HolderSet::Remember(std::uint64_t request, bool has_more) {
  had_more_.emplace(request, has_more);
  leaves_.push_back(request);
  if (leaves_.size() <= options_.leaves_max) return;
  had_more_.erase(leaves_.front());
  leaves_.pop_front();
}

// ---- reads and snapshots --------------------------------------------------------------------

std::vector<NamedHolder> HolderSet::Find(const Tenant& tenant, const std::string& lock,
                                         const std::string& note_prefix) const {
  std::vector<NamedHolder> found;
  auto at = holders_.lower_bound({tenant.door, tenant.user, lock, note_prefix, OwnerId{}});
  for (; at != holders_.end(); ++at) {
    const auto& [door, user, name, note, owner] = at->first;
    if (door != tenant.door || user != tenant.user || name != lock) break;
    if (!note.starts_with(note_prefix)) break;
    NamedHolder& holder = found.emplace_back(NamedHolder{owner, note, at->second.lease});
    for (const Mode mode : {Mode::kExclusive, Mode::kShared, Mode::kPermits}) {
      const auto hold = HoldOf(lock, {holder.lease, owner}, mode);
      if (hold && !at->second.is_queued)
        holder.holds.push_back({mode, (*hold)->holder.token, (*hold)->holder.count});
    }
  }
  return found;
}

void HolderSet::Save(paxos::BinaryWriter& writer) const {
  writer.Write(holders_.size());
  for (const auto& [key, entry] : holders_) {
    const auto& [door, user, name, note, owner] = key;
    writer.Write(entry.lease);
    writer.Write(name);
    writer.Write(note);
    writer.Write(owner);
    writer.Write(entry.is_queued);
  }
  writer.Write(leaves_.size());
  for (const std::uint64_t request : leaves_) {
    writer.Write(request);
    writer.Write(had_more_.at(request));
  }
}

const char* HolderSet::Load(paxos::BinaryReader& reader) {
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    Key key;
    Entry entry;
    auto& [door, user, name, note, owner] = key;
    reader.Read(entry.lease);
    reader.Read(name);
    reader.Read(note);
    reader.Read(owner);
    reader.Read(entry.is_queued);
    if (!leases_.IsAlive(entry.lease)) return "a named holder without its lease";
    door = leases_.all().at(entry.lease).tenant.door;
    user = leases_.all().at(entry.lease).tenant.user;
    if (holders_.contains(key) || by_lease_.contains(entry.lease)) return "a named holder twice";
    Add(std::move(key), entry);
  }
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    std::uint64_t request = 0;
    bool has_more = false;
    reader.Read(request);
    reader.Read(has_more);
    if (request == 0 || had_more_.contains(request)) return "a leave that no request leads to";
    Remember(request, has_more);
  }
  return nullptr;
}

void HolderSet::Copy(const HolderSet& from) {
  for (const auto& [key, entry] : from.holders_) {
    if (leases_.IsAlive(entry.lease) && !entry.is_queued) Add(key, entry);
  }
}

}  // namespace lockservice::detail
