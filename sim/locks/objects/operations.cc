#include "sim/locks/objects/operations.h"

#include <array>
#include <limits>
#include <utility>

namespace paxos::sim {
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
    const auto value = spec_.values().find(name);
    lockservice::Version version =
        value == spec_.values().end() || In16(2) ? lockservice::Version{} : value->second.version;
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
      return lockservice::Break{hold.claim.name, "left", hold.holder.token};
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
      return lockservice::ListModes{{"o", In16(8) ? name : "", limit}, In16(8)};
    case 10:
      return lockservice::DescribeLease{In16(8) ? name : "", SomeLease().id};
    case 11:
      return lockservice::GetSession{SomeLease().id};
    default:
      return lockservice::DescribeLock{name};
  }
}

}  // namespace paxos::sim
