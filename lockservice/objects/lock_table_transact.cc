// Transactions (S29): every part is judged first, and only then is anything changed.
#include <algorithm>
#include <utility>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/lock_table_parts.h"

namespace lockservice {
namespace {

std::optional<Denied> JudgeCheck(const LockTableParts& table, const Condition& check) {
  if (const auto* held = std::get_if<HeldWith>(&check)) {
    if (table.locks.IsValid(held->name, held->token)) return std::nullopt;
    return table.locks.Deny(Denial::kNotHolder, held->name);
  }
  const auto& [name, version] = std::get<VersionIs>(check);
  if (table.values.VersionOf(name) == version) return std::nullopt;
  Denied denied = table.locks.Deny(Denial::kVersionDiffers, name);
  denied.version = table.values.VersionOf(name);
  return denied;
}

// Beside an X hold, only its owner has valid tokens. So any HeldWith that has passed speaks for it.
bool MayWrite(const LockState& lock, const std::string& name, const LockOwner& writer,
              const std::vector<Condition>& checks) {
  if (lock.CountIn(Mode::kExclusive) == 0) return true;
  const auto excludes = [&](const LockHold* hold) {
    return hold->mode == Mode::kExclusive && hold->IsGranted() && !hold->IsOwnedBy(writer);
  };
  const auto shows_token = [&](const Condition& check) {
    return std::holds_alternative<HeldWith>(check) && std::get<HeldWith>(check).name == name;
  };
  const auto holds = lock.holds();
  return std::none_of(holds.begin(), holds.end(), excludes) ||
         std::any_of(checks.begin(), checks.end(), shows_token);
}

std::optional<Denied> JudgeWrites(const LockTableParts& table, paxos::SessionId session,
                                  const Transact& transact) {
  for (const ValueWrite& write : transact.writes) {
    const std::string& name = NameOf(write);
    if (table.values.IsTiedToALock(name) ||
        !MayWrite(table.locks.Look(name), name, {session, transact.owner}, transact.checks))
      return table.locks.Deny(Denial::kWriteLocked, name);
    const auto* put = std::get_if<PutValue>(&write);
    const auto* add = std::get_if<AddToValue>(&write);
    const KeyRecord* key = table.values.keys().Find(KeySpace::kFlat, name);
    if (add == nullptr && (put == nullptr || put->ends_with_session) &&
        detail::IsGuardedCounter(key, table.now.levels)) {
      Denied denied = table.locks.Deny(Denial::kWriteLocked, name);
      denied.version = key->version;
      return denied;
    }
    if (add != nullptr && !table.values.SumOf(*add))
      return table.locks.Deny(Denial::kNotANumber, name);
  }
  if (transact.writes.empty() || table.values.HasRoomFor(session, transact.writes))
    return std::nullopt;
  return table.locks.Deny(Denial::kFull, NameOf(transact.writes.front()));
}

std::optional<Denied> JudgeGives(const LockSet& locks, paxos::SessionId session,
                                 const std::vector<Give>& gives) {
  std::map<std::tuple<std::string_view, Token, Mode>, std::uint32_t> given;
  for (const Give& give : gives) {
    for (const Claim& claim : give.claims) {
      const auto hold = locks.Look(claim.name).FindGranted(give.token, claim.mode);
      const std::uint32_t times = ++given[{claim.name, give.token, claim.mode}];
      if (!hold || !(*hold)->IsOwnedBy({session, give.owner}) || times > (*hold)->holder.count)
        return locks.Deny(Denial::kNotHolder, claim.name);
    }
  }
  return std::nullopt;
}

}  // namespace

OperationReply ApplyTransaction(LockTableParts& table, const paxos::CallContext& call,
                                Transact transact) {
  for (const Condition& check : transact.checks) {
    if (auto denied = JudgeCheck(table, check)) return *std::move(denied);
  }
  if (auto denied = JudgeWrites(table, call.session, transact)) return *std::move(denied);
  std::optional<LockRequest> request;
  if (transact.take) {
    request = RequestFor(call, *std::move(transact.take));
    request->take.queueing = Queueing::kTry;
    if (auto refusal = table.locks.Refusal(*request)) return *std::move(refusal);
  }
  for (Give& give : transact.gives) give.claims = *Flatten(std::move(give.claims));
  if (auto denied = JudgeGives(table.locks, call.session, transact.gives))
    return *std::move(denied);

  Committed committed{call.index};
  for (const ValueWrite& write : transact.writes) {
    if (const auto* add = std::get_if<AddToValue>(&write))
      committed.sums.push_back(*table.values.SumOf(*add));
    table.values.Write(call.session, write);
  }
  if (request) committed.taken = std::get<Taken>(*table.locks.Acquire(*std::move(request)));
  for (const Give& give : transact.gives) table.locks.Apply(call.session, give);
  return committed;
}

}  // namespace lockservice
