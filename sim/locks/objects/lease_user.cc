#include "sim/locks/objects/lease_user.h"

#include <algorithm>
#include <iterator>

#include "sim/locks/objects/holder_operations.h"
#include "sim/locks/objects/key_operations.h"

namespace paxos::sim {

using lockservice::Door;
using lockservice::LeaseId;

namespace {

constexpr std::size_t kLeasesMax = 3;

bool HasManyLocks(Door door) { return door >= Door::kEtcd; }

template <class Map>
auto AnyOf(Map& map, Random& random) {
  return std::next(map.begin(), static_cast<std::ptrdiff_t>(random.Below(map.size())));
}

}  // namespace

// ---- what it does ---------------------------------------------------------------------------

// Now and then it acts on anybody's lease, as a client does that comes through another server.
LeaseUser::Asking LeaseUser::Next() {
  Asking asking{.at = client_->Now(), .clock_epoch = client_->clock_epoch()};
  if (random_.Chance(1, 5)) {
    asking.call = operations_.Lease();
  } else if (random_.Chance(1, 4)) {
    asking.call = DrawHolderCall(random_, judge_.spec().locks(), operations_);
  } else if (leases_.empty() || (leases_.size() < kLeasesMax && random_.Chance(1, 5))) {
    asking.call = Open();
  } else {
    auto& [id, lease] = *AnyOf(leases_, random_);
    asking.about = id;
    asking.call = {lease.tenant, Tend(id, lease)};
  }
  return asking;
}

// Edits renew nothing, and what they take is believed by the doors' clients only.
LeaseUser::Asking LeaseUser::NextEdit() {
  return {.call = KeyOperations(random_, judge_.spec().locks(), operations_).Call(),
          .at = client_->Now(),
          .clock_epoch = client_->clock_epoch()};
}

lockservice::LeaseCall LeaseUser::Open() {
  const lockservice::Tenant tenant = operations_.Tenant();
  lockservice::OpenLease open{operations_.Ttl()};
  if (tenant.door != Door::kHttp && random_.Chance(1, 8)) open.ttl = lockservice::kEndless;
  if (tenant.door == Door::kHttp) open.take = operations_.LeaseTake();
  if (tenant.door == Door::kRedis) {
    open.take = {{{operations_.Name()}}, kFirstTakeOwner, lockservice::Queueing::kTry};
    if (random_.Chance(1, 2)) open.take->claims.push_back({operations_.Name()});
    open.take->note.resize(random_.Between(1, 2), 'n');
  }
  return {tenant, open};
}

lockservice::LeaseAction LeaseUser::Tend(LeaseId id, Known& lease) {
  const std::uint64_t dice = random_.Below(10);
  if (!lease.grants.empty() && (dice < 3 || !HasManyLocks(lease.tenant.door)))
    return KeepOrFree(id, lease);
  if (dice < 6 && HasManyLocks(lease.tenant.door)) {
    const bool takes_key = lease.tenant.door == Door::kConsul && random_.Chance(3, 4);
    lockservice::Take take = takes_key ? operations_.KeyTake() : operations_.LeaseTake();
    if (lease.tenant.door == Door::kConsul) take.terms.lock_delay = kTermMax / 4;
    return lockservice::TakeInLease{id, take};
  }
  if (dice < 9) return lockservice::RenewLease{id};
  return lockservice::CloseLease{id};
}

lockservice::LeaseAction LeaseUser::KeepOrFree(LeaseId id, Known& lease) {
  const auto [token, take] = *AnyOf(lease.grants, random_);
  lockservice::FreeHeld held{{take.claims.front().name}, {token}};
  if (lease.tenant.door == Door::kRedis) {
    held.proof = {.note = take.note};
    if (random_.Chance(1, 3)) held.names.push_back(take.claims.back().name);
  }
  if (HasManyLocks(lease.tenant.door)) {
    held.proof.lease = id;
    const bool rewrites = lease.tenant.door == Door::kConsul && random_.Chance(2, 3);
    if (auto rewrite = rewrites ? operations_.Rewrite(held) : std::nullopt)
      return *std::move(rewrite);
  } else if (random_.Chance(1, 2)) {
    return operations_.Keep(held);
  }
  lease.grants.erase(token);
  return held;
}

// ---- what it is told ------------------------------------------------------------------------

void LeaseUser::OnCompletion(const Asking& asked, const lockservice::Completion& completion) {
  const lockservice::LeaseAction& action = asked.call.action;
  if (NeedsHoldersLevel(asked.call)) return;  // only the doors' clients believe in what these take
  const auto* leased = std::get_if<lockservice::Leased>(&completion.result);
  const auto* error = std::get_if<lockservice::LockError>(&completion.result);
  const bool frees = std::holds_alternative<lockservice::FreeHeld>(action);
  const bool is_over = (error != nullptr && *error == lockservice::LockError::kNotHeld) ||
                       std::holds_alternative<lockservice::CloseLease>(action) ||
                       (frees && !HasManyLocks(asked.call.tenant.door));
  if (is_over) leases_.erase(asked.about);
  if (is_over || frees || leased == nullptr) return;
  if (std::holds_alternative<lockservice::RewriteHeld>(action) ||
      std::holds_alternative<lockservice::ContestLease>(action) ||
      std::holds_alternative<lockservice::ResumeLease>(action))
    return;  // they renew nothing
  Known& lease = leases_[leased->lease];
  lease.tenant = asked.call.tenant;
  if (leased->taken) lease.grants[leased->taken->token] = *TakeOf(asked.call);
  const CommandIndex index = client_->judge().IndexOfReplyTo(completion.call);
  if (!std::holds_alternative<lockservice::TakeInLease>(action) && index > lease.renewed) {
    lease.renewed = index;
    Trust(lease, asked, leased->ttl);
  }
  CheckBeliefs(leased->lease);
}

// [S32]
void LeaseUser::Trust(Known& lease, const Asking& asked, std::chrono::milliseconds ttl) const {
  lease.clock_epoch = asked.clock_epoch;
  lease.trusted_until = ttl == lockservice::kEndless
                            ? kNever
                            : asked.at + options_.drift.Shorten(ttl) - options_.epsilon;
}

// ---- what it believes -----------------------------------------------------------------------

// The promise does not cover what another call has shortened, ended or freed, which only the
// specification can tell.
bool LeaseUser::Believes(LeaseId lease, const std::string& name, lockservice::Token token) const {
  const auto found = leases_.find(lease);
  if (found == leases_.end() || !found->second.grants.contains(token)) return false;
  const Known& known = found->second;
  const LockSpec& spec = judge_.spec().locks();
  if (spec.WasCutShortAfter(lease, known.renewed) || spec.WasFreed(name, token)) return false;
  const auto claims = AllClaimsOf(known.grants.at(token).claims);
  return known.clock_epoch == client_->clock_epoch() && client_->Now() < known.trusted_until &&
         std::any_of(claims.begin(), claims.end(),
                     [&](const lockservice::Claim& claim) { return claim.name == name; });
}

void LeaseUser::CheckBeliefs(LeaseId id) const {
  for (const auto& [token, take] : leases_.at(id).grants) {
    for (const lockservice::Claim& claim : AllClaimsOf(take.claims)) {
      if (!Believes(id, claim.name, token)) continue;
      const LockSpec& spec = judge_.spec().locks();
      const auto* rewritten = spec.WasRewritten(token) ? spec.Find(claim.name, token) : nullptr;
      const auto owner = rewritten != nullptr ? rewritten->holder.owner : take.owner;
      judge_.CheckBelief(id, claim.name, owner, token);
    }
  }
}

}  // namespace paxos::sim
