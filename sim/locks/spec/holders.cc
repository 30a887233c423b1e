#include "sim/locks/spec/holders.h"

#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::Denial;
using lockservice::kEndless;
using lockservice::Leased;
using lockservice::LeaseId;
using lockservice::LockError;
using lockservice::Mode;
using lockservice::Reentry;

namespace {

constexpr std::chrono::milliseconds kPlaceIsKept{10'000};

const LockSpec::Hold* HoldIn(const LockSpec& spec, const HolderSpec::Named& named, Mode mode) {
  for (const LockSpec::Hold* hold : spec.HoldsOf(named.lease)) {
    if (hold->mode == mode && hold->holder.owner == named.owner) return hold;
  }
  return nullptr;
}

// A saved note may outlast a break, and makes nobody a holder.
bool HoldsOrWaits(const LockSpec& spec, LeaseId lease) {
  return spec.WeightOf(lease) > spec.keys().KeysOf(lease).size();
}

// None: the value is no number.
std::optional<std::int64_t> CountOf(const LockSpec& spec, const std::string& lock) {
  const auto* key = spec.keys().Find(lockservice::KeySpace::kFlat, lock + "#permits");
  return key == nullptr ? 0 : lockservice::NumberInValue(key->bytes);
}

}  // namespace

HolderSpec::Named* HolderSpec::Find(const Tenant& tenant, const std::string& lock,
                                    const std::string& note, lockservice::OwnerId owner) {
  for (Named& each : named_) {
    if (each.tenant == tenant && each.lock == lock && each.note == note && each.owner == owner &&
        HoldsOrWaits(spec_, each.lease))
      return &each;
  }
  return nullptr;
}

bool HolderSpec::IsQueued(LeaseId lease) const {
  return std::ranges::any_of(
      named_, [&](const Named& each) { return each.lease == lease && each.is_queued; });
}

void HolderSpec::OnLeaseEnd(LeaseId lease) {
  if (IsQueued(lease)) spec_.Withdraw({lease, lease.value()});
  named_.remove_if([&](const Named& each) { return each.lease == lease; });
}

HolderSpec::Reply HolderSpec::Act(SessionId /*caller*/, const Tenant& tenant,
                                  const lockservice::EnterHold& enter) {
  lockservice::Claim claim = enter.claim;
  for (const std::string& note : enter.notes) {
    if (Named* named = Find(tenant, claim.name, note, enter.owner))
      return enter.notes.size() == 1 ? EnterAgain(*named, enter)
                                     : spec_.Deny(Denial::kHeldOtherwise, claim.name);
  }
  if (claim.mode == Mode::kPermits) {
    const std::optional<std::uint32_t> limit = LimitFor(tenant, enter);
    if (!limit) return spec_.Deny(Denial::kBusy, claim.name);
    claim.limit = *limit;
  }
  std::vector<Reply> replies;
  std::vector<LeaseId> leases;
  for (const std::string& note : enter.notes) {
    const LeaseId id = spec_.IdOfLease(leases.size());
    replies.push_back(EnterAnew({tenant, claim.name, note, enter.owner, id}, enter, claim));
    if (!std::holds_alternative<Leased>(replies.back())) {
      spec_.EndLeases(leases, LeaseChange::kClosed);
      return replies.back();
    }
    leases.push_back(id);
  }
  return replies.front();
}

std::optional<std::uint32_t> HolderSpec::LimitFor(const Tenant& tenant,
                                                  const lockservice::EnterHold& enter) {
  const std::string& name = enter.claim.name;
  const std::int64_t asked = std::min<std::int64_t>(
      enter.claim.limit != 0 ? enter.claim.limit : CountOf(spec_, name).value_or(0), 65'536);
  std::set<std::uint32_t> places;
  bool is_all_its_own = spec_.QueueOf(name).empty();
  for (const LockSpec::Hold* hold : spec_.HoldsOn(name)) {
    places.insert(hold->places.begin(), hold->places.end());
    is_all_its_own &= std::ranges::any_of(named_, [&](const Named& each) {
      return each.lease == hold->holder.session && each.tenant == tenant;
    });
  }
  if (std::ssize(places) + std::ssize(enter.notes) * enter.claim.permits > asked)
    return std::nullopt;
  const std::uint32_t before = spec_.LimitOf(name);
  const std::uint32_t limit = std::max(static_cast<std::uint32_t>(asked), before);
  for (const LockSpec::Hold* hold : spec_.HoldsOn(name)) {
    if (is_all_its_own && before != 0) LockSpec::Edit(hold).claim.limit = limit;
  }
  return limit;
}

HolderSpec::Reply HolderSpec::EnterAnew(Named named, const lockservice::EnterHold& enter,
                                        const lockservice::Claim& claim) {
  if (!spec_.HasRoomForLeases(named.tenant, {std::string()})) return LockError::kTooManyLocks;
  const auto queueing = enter.queues ? lockservice::Queueing::kWait : lockservice::Queueing::kTry;
  LockSpec::Wait wait = spec_.WaitFor({named.lease, spec_.index().value()},
                                      {{claim}, named.owner, queueing, named.note});
  wait.is_claim = true;
  const std::optional<Reply> reply = spec_.Ask(wait);
  if (reply && !std::holds_alternative<lockservice::Taken>(*reply)) return *reply;
  named.is_queued = !reply;
  named_.remove_if([&](const Named& each) {
    return each.tenant == named.tenant && each.lock == named.lock && each.note == named.note &&
           each.owner == named.owner;
  });
  named_.push_back(named);
  spec_.BeginLease({named.lease, named.tenant, reply ? enter.ttl : kPlaceIsKept, "", {}, true});
  if (!reply) return spec_.Deny(Denial::kBusy, claim.name);
  return Leased{named.lease, enter.ttl, std::get<lockservice::Taken>(*reply)};
}

HolderSpec::Reply HolderSpec::EnterAgain(Named& named, const lockservice::EnterHold& enter) {
  const Mode mode = enter.claim.mode;
  LockSpec::Lease& lease = spec_.leases_.at(named.lease);
  const bool has_it = HoldIn(spec_, named, mode) != nullptr;
  const bool is_broken = spec_.IsRevoked(lease.id);
  if (named.is_queued && !has_it && enter.queues && !is_broken) spec_.Renew(lease, kPlaceIsKept);
  if (is_broken || (named.is_queued && !has_it)) return spec_.Deny(Denial::kBusy, named.lock);
  const bool was_queued = std::exchange(named.is_queued, false);
  if (was_queued && spec_.KnowsTakeovers() && named.tenant.door == lockservice::Door::kRedis)
    lease.is_undisputed = std::erase(spec_.expired_at_redis_, named.lock) == 0;
  const Reentry reentry = was_queued ? Reentry::kReplaces : enter.reentry;
  const bool mixes_permits =
      has_it ? HoldIn(spec_, named, mode)->claim.permits != enter.claim.permits
             : mode == Mode::kPermits || HoldIn(spec_, named, Mode::kPermits) != nullptr;
  if (reentry == Reentry::kRefused || mixes_permits)
    return spec_.Deny(Denial::kHeldOtherwise, named.lock);
  if (reentry == Reentry::kCounts && mode == Mode::kExclusive && !has_it)
    return spec_.Deny(Denial::kBusy, named.lock);
  if (reentry == Reentry::kCounts || !has_it) {
    const Reply reply = *spec_.Ask(
        spec_.WaitFor({lease.id, spec_.index().value()},
                      {{enter.claim}, named.owner, lockservice::Queueing::kTry, named.note}));
    if (!std::holds_alternative<lockservice::Taken>(reply)) return reply;
  }
  for (const Mode other : {Mode::kShared, Mode::kExclusive}) {
    const LockSpec::Hold* hold = HoldIn(spec_, named, other);
    if (other == Mode::kExclusive && enter.as_of < lease.renewed) continue;
    if (reentry == Reentry::kReplaces && other != mode && hold != nullptr) spec_.Free(hold);
  }
  if (enter.ttl == kEndless) lease.deadline.reset();
  if (lease.ttl != kEndless) lease.ttl = enter.ttl;
  if (was_queued && lease.ttl != kEndless) {
    spec_.cut_short_[lease.id] = spec_.index();
    spec_.SetDeadline(lease, spec_.log_time() + spec_.Longer(lease.ttl), LeaseChange::kShortened,
                      lease.ttl);
  }
  spec_.Renew(lease, lease.ttl);
  const LockSpec::Hold& hold = *HoldIn(spec_, named, mode);
  lockservice::Taken taken{{hold.holder.token, hold.holder.count}};
  if (!hold.places.empty()) taken.places[named.lock] = hold.places;
  return Leased{lease.id, enter.ttl, taken};
}

HolderSpec::Reply HolderSpec::Act(SessionId /*caller*/, const Tenant& tenant,
                                  const lockservice::LeaveHold& leave) {
  Leased leased;
  for (const auto& [request, count] : leaves_) {
    leased.count = count;
    if (request == leave.request) return leased;
  }
  const Named* named = Find(tenant, leave.name, leave.note, leave.owner);
  if (named == nullptr || named->is_queued != leave.gives_up) return LockError::kNotHeld;
  const LeaseId id = named->lease;
  if (leave.lease != id && leave.lease != LeaseId{}) return LockError::kNotHeld;
  const LockSpec::Hold* hold = leave.gives_up ? nullptr : HoldIn(spec_, *named, leave.mode);
  if (hold == nullptr && !leave.gives_up) return LockError::kNotHeld;
  leased.count = hold != nullptr && hold->holder.count > 1 ? 1 : 0;
  if (leased.count > 0) {
    --LockSpec::Edit(hold).holder.count;
    if (!spec_.IsRevoked(id)) spec_.Renew(spec_.leases_.at(id), spec_.leases_.at(id).ttl);
  } else if (hold != nullptr) {
    spec_.Free(hold);
  }
  if (leave.gives_up || spec_.HoldsOf(id).empty()) spec_.EndLeases({id}, LeaseChange::kClosed);
  if (leave.request != 0) leaves_.emplace_back(leave.request, leased.count);
  if (leaves_.size() > spec_.limits_.leaves_max) leaves_.erase(leaves_.begin());
  return leased;
}

// As a transaction would do it that knows the counter.
HolderSpec::Reply HolderSpec::Act(SessionId caller, const Tenant& /*tenant*/,
                                  const lockservice::DrawPermits& draw) {
  const std::string counter = draw.name + "#permits";
  const auto* key = spec_.keys().Find(lockservice::KeySpace::kFlat, counter);
  const bool is_locked =
      std::ranges::any_of(spec_.HoldsOn(counter), [](const LockSpec::Hold* hold) {
        return hold->mode == Mode::kExclusive && hold->IsGranted();
      });
  if (is_locked || (key != nullptr && key->tie)) return spec_.Deny(Denial::kWriteLocked, counter);
  const std::optional<std::int64_t> count = CountOf(spec_, draw.name);
  if (!count) return spec_.Deny(Denial::kNotANumber, counter);
  if (*count < draw.permits) return spec_.Deny(Denial::kBusy, draw.name);
  if (draw.permits > 0)
    spec_.Do({caller, 0}, lockservice::Transact{.writes = {lockservice::AddToValue{
                                                    counter, -std::int64_t{draw.permits}}}});
  return Leased{};
}

}  // namespace paxos::sim
