// ObjectOperations: any action on any lease, with the right proof or nearly so.
#include <algorithm>
#include <iterator>

#include "sim/locks/objects/operations.h"

namespace paxos::sim {

using lockservice::Door;
using std::chrono::milliseconds;

lockservice::Tenant ObjectOperations::Tenant() {
  const auto door = static_cast<Door>(random_.Between(1, static_cast<int>(Door::kConsul)));
  return {door, In16(4) ? "u" : ""};
}

milliseconds ObjectOperations::Ttl() {
  if (In16(1)) return lockservice::kTtlAfterWaitMax + milliseconds{500};
  return milliseconds{50} * static_cast<int>(random_.Between(1, In16(4) ? 6 : 60));
}

lockservice::Take ObjectOperations::LeaseTake() {
  lockservice::Take take = Take();
  take.terms.durable_owner.clear();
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
  const std::uint64_t dice = random_.Below(16);
  if (dice < 4) {
    return {Tenant(),
            lockservice::OpenLease{In16(2) ? lockservice::kEndless : Ttl(), In16(4) ? "label" : "",
                                   In16(10) ? std::optional(LeaseTake()) : std::nullopt}};
  }
  const lockservice::LeaseFacts lease = SomeLease();
  const lockservice::Tenant tenant = In16(2) ? Tenant() : lease.tenant;
  if (dice < 5) return {tenant, lockservice::RenewLease{lease.id}};
  if (dice < 7) return {tenant, lockservice::CloseLease{lease.id}};
  if (lease.tenant.door == lockservice::Door::kRedis && lease.renewed != CommandIndex{} && In16(3))
    return {tenant, lockservice::ContestLease{{lease.id}}};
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
