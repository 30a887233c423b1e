#include "sim/locks/objects/operations.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <utility>

#include "lockservice/objects/leases/upkeep.h"
#include "sim/locks/objects/holder_operations.h"

namespace paxos::sim {

using lockservice::Door;
using std::chrono::milliseconds;

namespace {

constexpr std::array kObjectNames{"o/t/1", "o/t", "op", "o/t/2", "oq", "o", "o/u"};

}  // namespace

ObjectOperations::ObjectOperations(Random& random, const LockSpec& spec, std::uint64_t taste)
    : random_(random), spec_(spec) {
  Random chance(taste);
  const auto share = [&] { return std::array<std::uint64_t, 4>{0, 1, 3, 9}[chance.Below(4)]; };
  names_ = chance.Between(2, kObjectNames.size());
  permits_ = share();
  durable_ = share();
  timed_ = share();
  several_ = share();
  writers_ = chance.Below(10);
}

std::string ObjectOperations::Name() { return kObjectNames[random_.Below(names_)]; }

lockservice::OwnerId ObjectOperations::Owner() { return kFirstTakeOwner + (In16(3) ? 1 : 0); }

lockservice::Claim ObjectOperations::Claim(std::string name) {
  using lockservice::Mode;
  lockservice::Claim claim{std::move(name), In16(15 - writers_) ? Mode::kShared : Mode::kExclusive};
  if (In16(4)) claim.mode = lockservice::kModes[random_.Below(4)];
  if (In16(claim.name == "op" ? 12 : permits_)) {
    claim.mode = Mode::kPermits;
    claim.permits = In16(4) ? 2 : 1;
    claim.limit = In16(1) ? 2 : 3;
  }
  claim.tree = In16(several_);
  return claim;
}

lockservice::Terms ObjectOperations::Terms() {
  const auto time = [&] { return kTermMax * static_cast<int>(random_.Between(1, 20)) / 20; };
  lockservice::Terms terms;
  if (In16(durable_)) terms.durable_owner = In16(12) ? "d" : "e";
  if (In16(timed_)) terms.lock_delay = time();
  if (In16(timed_) && In16(8)) terms.min_hold = time();
  if (In16(timed_) && In16(4)) terms.max_hold = std::max(terms.min_hold, time());
  return terms;
}

lockservice::Take ObjectOperations::Take() {
  lockservice::Take take{{Claim(Name())},
                         Owner(),
                         In16(3) ? lockservice::Queueing::kTry : lockservice::Queueing::kWait,
                         "",
                         Terms()};
  take.note.resize(random_.Chance(1, 64) ? lockservice::kBusyNoteBytesMax + 1 : random_.Below(4),
                   'n');
  while (take.claims.size() < 3 && In16(several_)) take.claims.push_back(Claim(Name()));
  // A durable owner comes back for what it has, left behind or not.
  for (const LockSpec::Hold& hold : spec_.holds()) {
    if (hold.terms.durable_owner.empty() || !hold.IsGranted() || !In16(2)) continue;
    if (In16(14)) take.terms.durable_owner = hold.terms.durable_owner;
    take.claims.clear();
    for (const LockSpec::Hold& each : spec_.holds()) {
      if (each.holder.token == hold.holder.token) take.claims.push_back(each.claim);
    }
    if (In16(2)) take.claims.pop_back();
    if (In16(1)) take.claims.push_back(Claim(Name()));
    break;
  }
  return Validate(take).ok() ? take : Take();
}

lockservice::Take ObjectOperations::Again(lockservice::Take take) {
  if (In16(10)) take.claims.back() = Claim(take.claims.back().name);
  if (In16(6)) take.claims.back() = {take.claims.back().name, lockservice::Mode::kExclusive};
  if (In16(2)) take.claims.push_back(Claim(Name()));
  if (In16(2)) take.terms = Terms();
  return Validate(take).ok() ? take : Take();
}

lockservice::Token ObjectOperations::TokenOn(const std::string& name) {
  const auto holds = spec_.HoldsOn(name);
  if (!holds.empty() && In16(12)) return holds[random_.Below(holds.size())]->holder.token;
  const std::uint64_t beyond = spec_.last_token().value() + 1;
  return lockservice::Token{beyond - std::min(beyond, random_.Below(12))};
}

lockservice::ValueWrite ObjectOperations::Write(const std::string& name) {
  constexpr std::array kBytes{"", "7", "-3", "12", "5x", "9223372036854775807", "some words"};
  if (In16(3)) return lockservice::DeleteValue{name};
  if (In16(6))
    return lockservice::AddToValue{name, static_cast<std::int64_t>(random_.Below(7)) - 2};
  return lockservice::PutValue{name, kBytes[random_.Below(kBytes.size())], In16(6)};
}

lockservice::Transact ObjectOperations::Transact() {
  lockservice::Transact transact{Owner()};
  for (std::uint64_t parts = random_.Between(1, 3); parts > 0; --parts) {
    const std::string name = Name();
    const auto value = spec_.keys().all().find({lockservice::KeySpace::kFlat, name});
    lockservice::Version version = value == spec_.keys().all().end() || In16(2)
                                       ? lockservice::Version{}
                                       : value->second.version;
    if (In16(2)) version = lockservice::Version{random_.Below(spec_.index().value() + 2)};
    if (In16(5)) transact.checks.emplace_back(lockservice::VersionIs{name, version});
    if (In16(3)) transact.checks.emplace_back(lockservice::HeldWith{name, TokenOn(name)});
    if (In16(11)) transact.writes.push_back(Write(name));
  }
  if (In16(4)) transact.take = Take();
  // No user has this owner, so the last part fails.
  if (const std::string name = Name(); In16(1))
    transact.gives.push_back({{Claim(name)}, kFirstTakeOwner + 2, TokenOn(name)});
  return Validate(transact).ok() ? transact : Transact();
}

lockservice::Break ObjectOperations::Break() {
  const std::string name = Name();
  return {name, "why", In16(8) ? TokenOn(name) : lockservice::Token{}, In16(6)};
}

std::optional<lockservice::Break> ObjectOperations::TidyUp() {
  for (const LockSpec::Hold& hold : spec_.holds()) {
    const auto lease = spec_.leases().find(hold.holder.session);
    const bool is_endless = lease != spec_.leases().end() && hold.IsGranted() &&
                            lease->second.ttl == lockservice::kEndless;
    if ((hold.state == lockservice::HoldState::kLeft || is_endless) && In16(1))
      return lockservice::Break{hold.claim.name, "left", hold.holder.token, is_endless};
  }
  return std::nullopt;
}

lockservice::ReadEvents ObjectOperations::Events() {
  const std::uint64_t ahead = spec_.index().value() + 3;
  const CommandIndex index{ahead - std::min(ahead, random_.Below(60))};
  return {.name = In16(4) ? "o" : Name(),
          .is_prefix = In16(8),
          .after = In16(8) ? lockservice::EndOf(index) : lockservice::EventPosition{index, 0},
          .limit = static_cast<std::uint32_t>(In16(8) ? 64 : random_.Between(1, 4))};
}

lockservice::Query ObjectOperations::Query(SessionId session) {
  const std::string name = Name();
  const auto limit = static_cast<std::uint32_t>(random_.Below(3));
  // Chance alone seldom reads a note before it is gone.
  for (const auto& [place, key] : spec_.keys().all()) {
    if (key.kind == lockservice::KeyKind::kSavedNote && In16(8))
      return lockservice::DescribeLease{key.name};
  }
  switch (random_.Below(14)) {
    case 0:
    case 1:
      return lockservice::Check{name, TokenOn(name)};
    case 2:
      return lockservice::GetLock{name};
    case 3:
      return lockservice::GetQueue{name};
    case 4:
      return lockservice::ListLocks{"o", In16(8) ? name : "", limit};
    case 5:
      return lockservice::GetSession{session};
    case 6:
      return lockservice::GetValue{name};
    case 7:
      return lockservice::ListValues{In16(8) ? name : "", In16(8) ? Name() : "", limit};
    case 8:
      return Events();
    case 9:
      return lockservice::ListModes{"o", In16(8) ? name : "", limit, In16(8)};
    case 10:
      return lockservice::DescribeLease{In16(8) ? name : "", SomeLease().id};
    case 11:
      return lockservice::GetSession{SomeLease().id};
    default:
      return lockservice::DescribeLock{name};
  }
}

// ---- leases ---------------------------------------------------------------------------------
// Any action on any lease, with the right proof or nearly so.

lockservice::Tenant ObjectOperations::Tenant() {
  const auto door = static_cast<Door>(random_.Between(1, static_cast<int>(Door::kZooKeeper)));
  return {door, In16(4) ? "u" : ""};
}

milliseconds ObjectOperations::Ttl() {
  if (In16(1)) return lockservice::kTtlAfterWaitMax + milliseconds{500};
  return milliseconds{50} * static_cast<int>(random_.Between(1, In16(4) ? 6 : 60));
}

lockservice::Take ObjectOperations::LeaseTake() {
  lockservice::Take take = Take();
  take.terms.durable_owner.clear();
  // The owner id of a key's claim is the index of its command, and nothing reserves those.
  if (In16(1)) take.owner = lockservice::OwnerId{spec_.index().value() + random_.Below(4)};
  for (const LockSpec::Wait& wait : spec_.waits()) {
    if (wait.is_claim && In16(2)) take.owner = wait.take.owner;
  }
  return take;
}

lockservice::Take ObjectOperations::KeyTake() {
  return {{{In16(4) ? Name() : "okey" + std::to_string(random_.Below(2))}},
          Owner(),
          lockservice::Queueing::kTry};
}

// Mostly one that there is.
lockservice::LeaseFacts ObjectOperations::SomeLease() {
  const auto& leases = spec_.leases();
  if (leases.empty() || In16(1))
    return {lockservice::LeaseId{random_.Below(spec_.index().value() + 2)}, Tenant()};
  return std::next(leases.begin(), static_cast<std::ptrdiff_t>(random_.Below(leases.size())))
      ->second;
}

lockservice::FreeHeld ObjectOperations::SomeHeld(lockservice::LeaseId lease) {
  lockservice::FreeHeld held;
  for (const LockSpec::Hold* hold : spec_.HoldsOf(lease)) {
    if (!held.names.empty() && In16(8)) continue;
    held.names.push_back(hold->claim.name);
    held.proof = {hold->holder.token, hold->holder.note, lease};
  }
  if (held.names.empty() || In16(3)) held.names.push_back(Name());
  if (In16(8)) held.proof.token = In16(2) ? TokenOn(held.names.front()) : lockservice::Token{};
  if (In16(8)) held.proof.note = In16(2) ? std::optional<std::string>("n") : std::nullopt;
  if (In16(10)) held.proof.lease = In16(2) ? SomeLease().id : lockservice::LeaseId{};
  return held;
}

// Sums stay small, so that a run can wait for its leases to end.
lockservice::LeaseAction ObjectOperations::Keep(const lockservice::FreeHeld& held) {
  const bool are_short = std::all_of(spec_.leases().begin(), spec_.leases().end(), [&](auto& each) {
    return each.second.deadline < spec_.log_time() + kLeaseTimeMax / 2;
  });
  if (are_short && In16(4))
    return lockservice::KeepHeld{held.names, held.proof, milliseconds{200}, true};
  lockservice::KeepHeld keep{held.names, held.proof, In16(8) ? std::optional(Ttl()) : std::nullopt};
  // One name several times does not stand for the other holds of its lease.
  if (In16(4)) keep = {std::vector(4, held.names.front()), {}, milliseconds{50}};
  const auto lease = spec_.leases().find(held.proof.lease);
  if (lease == spec_.leases().end() || !In16(8)) return keep;
  // As of a read just before the last renewal, or just after it.
  const CommandIndex renewed = lease->second.renewed;
  if (renewed != CommandIndex{} && In16(12)) {
    if (In16(3)) keep.ttl = lockservice::kEndless;
    return lockservice::RetimeHeld{keep, In16(6) ? renewed.prev() : renewed};
  }
  keep.seen = lease->second.deadline.value_or(LogTime{});
  return keep;
}

std::optional<lockservice::RewriteHeld> ObjectOperations::Rewrite(
    const lockservice::FreeHeld& held) {
  const auto lease = spec_.leases().find(held.proof.lease);
  if (lease == spec_.leases().end() || lease->second.renewed == CommandIndex{} ||
      held.proof.token == lockservice::Token{})
    return std::nullopt;
  return lockservice::RewriteHeld{held.names.front(), held.proof.token, Owner(),
                                  std::string(random_.Below(In16(2) ? 40 : 3), '7'),
                                  static_cast<lockservice::Sequel>(random_.Below(3))};
}

lockservice::LeaseCall ObjectOperations::Lease() {
  if (In16(5)) return DrawHolderCall(random_, spec_, *this);
  const std::uint64_t dice = random_.Below(16);
  if (dice < 4) {
    return {Tenant(),
            lockservice::OpenLease{In16(2) ? lockservice::kEndless : Ttl(), In16(4) ? "label" : "",
                                   In16(10) ? std::optional(LeaseTake()) : std::nullopt}};
  }
  const lockservice::LeaseFacts lease = SomeLease();
  const lockservice::Tenant tenant = In16(2) ? Tenant() : lease.tenant;
  if (dice < 5) return {tenant, lockservice::RenewLease{lease.id}};
  if (dice == 5 && spec_.KnowsContenders() && In16(4))
    return lockservice::detail::CallFor(lockservice::detail::RevokeIfIdle{lease.id});
  if (dice == 6 && spec_.KnowsContenders() && In16(4)) {
    // Any other id may be a native session, whose client would lose locks that it still trusts.
    const auto id = spec_.leases().contains(lease.id) ? lease.id : lockservice::LeaseId{};
    return lockservice::detail::CallFor(lockservice::detail::ExpireLease{id});
  }
  if (dice < 7) return {tenant, lockservice::CloseLease{lease.id}};
  if (lease.tenant.door == lockservice::Door::kRedis && lease.renewed != CommandIndex{} && In16(3))
    return {tenant, lockservice::ContestLease{lease.id}};
  if (const auto holds = spec_.HoldsOf(lease.id); !holds.empty() && In16(4)) {
    const LockSpec::Hold& hold = *holds[random_.Below(holds.size())];
    const lockservice::Token token = In16(2) ? TokenOn(hold.claim.name) : hold.holder.token;
    if (auto rewrite = Rewrite({{hold.claim.name}, {.token = token, .lease = lease.id}}))
      return {tenant, *std::move(rewrite)};
  }
  if (dice < 11)
    return {tenant, lockservice::TakeInLease{lease.id, In16(5) ? KeyTake() : LeaseTake()}};
  if (dice < 14) return {tenant, Keep(SomeHeld(lease.id))};
  return {tenant, SomeHeld(lease.id)};
}

}  // namespace paxos::sim
