// LockSpec: transactions (S29), and what they do with values (S27).
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <limits>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {
namespace {

std::optional<std::int64_t> Plus(const std::string& digits, std::int64_t amount) {
  const std::size_t sign = digits.starts_with('-') ? 1 : 0;
  if (digits.size() == sign || digits.find_first_not_of("0123456789", sign) != std::string::npos)
    return std::nullopt;
  errno = 0;
  const std::int64_t number = std::strtoll(digits.c_str(), nullptr, 10);
  using Range = std::numeric_limits<std::int64_t>;
  const bool fits = amount > 0 ? number <= Range::max() - amount : number >= Range::min() - amount;
  return errno == 0 && fits ? std::optional(number + amount) : std::nullopt;
}

}  // namespace

std::optional<LockSpec::Reply> LockSpec::Failure(const lockservice::Condition& check) const {
  if (const auto* held = std::get_if<lockservice::HeldWith>(&check)) {
    if (IsValid(held->name, held->token)) return std::nullopt;
    return Deny(Denial::kNotHolder, held->name);
  }
  const auto& [name, version] = std::get<lockservice::VersionIs>(check);
  lockservice::Denied denied = Deny(Denial::kVersionDiffers, name);
  if (const Key* key = keys_.Find(KeySpace::kFlat, name)) denied.version = key->version;
  return denied.version == version ? std::nullopt : std::optional<Reply>(denied);
}

std::optional<LockSpec::Reply> LockSpec::WriteInto(KeySpec::Keys& after, SessionId session,
                                                   const lockservice::Transact& transact) const {
  for (const lockservice::ValueWrite& write : transact.writes) {
    const std::string& name = NameOf(write);
    const std::pair place{KeySpace::kFlat, name};
    if (after.contains(place) && after[place].tie) return Deny(Denial::kWriteLocked, name);  // S34
    std::set<Owner> shown;
    for (const lockservice::Condition& check : transact.checks) {
      const auto* held = std::get_if<lockservice::HeldWith>(&check);
      if (held == nullptr || held->name != name) continue;
      const lockservice::Holder& holder = Find(name, held->token)->holder;
      shown.emplace(holder.session, holder.owner);
    }
    for (const Hold* hold : HoldsOn(name)) {
      const bool may = hold->owner() == Owner{session, transact.owner} ||
                       shown.contains({hold->holder.session, hold->holder.owner});
      if (hold->mode == Mode::kExclusive && hold->IsGranted() && !may)
        return Deny(Denial::kWriteLocked, name);
    }
    const auto* put = std::get_if<lockservice::PutValue>(&write);
    const bool would_go = put != nullptr ? put->ends_with_session
                                         : std::holds_alternative<lockservice::DeleteValue>(write);
    if (const Key* key = keys_.Find(KeySpace::kFlat, name); would_go && IsCounter(key)) {
      lockservice::Denied denied = Deny(Denial::kWriteLocked, name);
      denied.version = key->version;
      return denied;
    }
    if (put != nullptr) {
      after[place] = {.name = name,
                      .bytes = put->bytes,
                      .lease = put->ends_with_session ? session : SessionId{}};
    } else if (const auto* add = std::get_if<lockservice::AddToValue>(&write)) {
      const auto sum = Plus(after.contains(place) ? after[place].bytes : "0", add->amount);
      if (!sum) return Deny(Denial::kNotANumber, name);
      after[place] = {.name = name, .bytes = std::to_string(*sum), .lease = after[place].lease};
    } else {
      after.erase(place);
    }
    if (after.contains(place) && lockservice::NumberInValue(after[place].bytes) &&
        IsCounter(keys_.Find(KeySpace::kFlat, name)))
      after[place].kind = lockservice::KeyKind::kSavedNote;
  }
  // A transaction makes no key that outlives its lock. So their share of the room does not bind it,
  // and a counter can always get more digits.
  KeySpec::Keys weighed = after;
  for (auto& [place, key] : weighed) key.kind = lockservice::KeyKind::kPlain;
  if (keys_.IsWithinBounds(keys_.all(), weighed, session)) return std::nullopt;
  return Deny(Denial::kFull, NameOf(transact.writes.front()));
}

LockSpec::Reply LockSpec::Do(const Call& call, const lockservice::Transact& transact) {
  for (const lockservice::Condition& check : transact.checks) {
    if (const auto failure = Failure(check)) return *failure;
  }
  KeySpec::Keys after = keys_.all();
  if (const auto failure = WriteInto(after, call.session, transact)) return *failure;
  Wait wait = WaitFor(call, transact.take.value_or(lockservice::Take{}));
  wait.take.queueing = lockservice::Queueing::kTry;
  if (const auto failure = transact.take ? WhyNot(wait) : std::nullopt) return *failure;
  std::vector<const Hold*> given;
  for (const lockservice::Give& give : transact.gives) {
    for (const Claim& claim : AllClaimsOf(give.claims)) {
      const Hold* hold = given.emplace_back(Find(claim.name, give.token, claim.mode));
      if (hold == nullptr || hold->owner() != Owner{call.session, give.owner} ||
          std::count(given.begin(), given.end(), hold) > hold->holder.count)
        return Deny(Denial::kNotHolder, claim.name);
    }
  }

  lockservice::Committed committed{now_.index};
  for (const lockservice::ValueWrite& write : transact.writes) {
    const std::pair place{KeySpace::kFlat, NameOf(write)};
    if (std::holds_alternative<lockservice::AddToValue>(write))
      committed.sums.push_back(std::stoll(after.at(place).bytes));
    if (after.contains(place)) {
      keys_.Write(after.at(place), call.session);
    } else if (const Key* key = keys_.Find(KeySpace::kFlat, NameOf(write))) {
      keys_.Delete(*key, call.session);
    }
  }
  if (transact.take) committed.taken = std::get<lockservice::Taken>(*Ask(wait));
  for (const lockservice::Give& give : transact.gives) Do(call.session, give);
  return committed;
}

}  // namespace paxos::sim
