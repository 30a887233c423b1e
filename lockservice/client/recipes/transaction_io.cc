#include "lockservice/client/recipes/transaction_io.h"

#include <algorithm>
#include <utility>

#include "lockservice/client/session_thread_io.h"

namespace lockservice {

Transaction::Transaction(Session& session)
    : session_(session), parts_{.owner = session.NewOwner()} {}

Deniable<Token> Transaction::Acquire(const std::string& name, const LockOptions& options) {
  if (!options.terms.durable_owner.empty())
    return detail::Mistake(name +
                           ": the locks of a transaction end with it, so none is durable; "
                           "take it with Session::Acquire, and pass it to Release");
  Deniable<Lock> lock = Lock::Obtain(session_.thread_, Lock::TakeFor(name, options, parts_.owner),
                                     {options.timeout, options.cancel}, Lock::Wording::kTake);
  if (!lock.has_value()) return {lock.error(), lock.denied()};
  return held_.emplace_back(std::move(*lock)).token();
}

Token Transaction::token() const {
  Token newest;
  for (const Lock& lock : held_) newest = std::max(newest, lock.token());
  return newest;
}

paxos::Result<ValueView> Transaction::Get(const std::string& name) {
  for (const ValueWrite& write : parts_.writes) {
    if (NameOf(write) != name) continue;
    if (const auto* put = std::get_if<PutValue>(&write)) return ValueView{name, put->bytes};
    if (std::holds_alternative<DeleteValue>(write)) return ValueView{name};
  }
  auto value = session_.ReadAs<ValueView>(GetValue{name});
  if (!value.has_value()) return value.error();
  IfVersion(name, value->version);
  return std::move(*value);
}

// ---- the parts of the commit ----------------------------------------------------------------

Transaction& Transaction::IfVersion(std::string name, Version version) {
  parts_.checks.emplace_back(VersionIs{std::move(name), version});
  return *this;
}

Transaction& Transaction::IfAbsent(std::string name) {
  return IfVersion(std::move(name), Version{});
}

Transaction& Transaction::IfHeld(std::string name, Token token) {
  parts_.checks.emplace_back(HeldWith{std::move(name), token});
  return *this;
}

Transaction& Transaction::Put(std::string name, std::string bytes, ValueLifetime lifetime) {
  return Replace(PutValue{std::move(name), std::move(bytes), lifetime == ValueLifetime::kSession});
}

Transaction& Transaction::Delete(std::string name) { return Replace(DeleteValue{std::move(name)}); }

Transaction& Transaction::Replace(ValueWrite write) {
  std::erase_if(parts_.writes, [&](const ValueWrite& old) { return NameOf(old) == NameOf(write); });
  parts_.writes.push_back(std::move(write));
  return *this;
}

Transaction& Transaction::Add(std::string name, std::int64_t amount) {
  parts_.writes.emplace_back(AddToValue{std::move(name), amount});
  return *this;
}

Transaction& Transaction::TryAcquire(const std::string& name, const LockOptions& options) {
  Take take = Lock::TakeFor(name, options, parts_.owner);
  if (parts_.take) {
    parts_.take->claims.insert(parts_.take->claims.end(), take.claims.begin(), take.claims.end());
  } else {
    parts_.take = std::move(take);
  }
  return *this;
}

Transaction& Transaction::Release(Lock& lock) {
  for (const Claim& claim : lock.take_.claims) IfHeld(claim.name, lock.token());
  parts_.gives.push_back(lock.AsGive());
  to_release_.push_back(&lock);
  return *this;
}

// ---- the end --------------------------------------------------------------------------------

Deniable<TransactionResult> Transaction::Commit() {
  // It would succeed, and the caller would believe in writes that are lost.
  if (has_commit_failed_ && held_.empty() && parts_ == Transact{.owner = parts_.owner})
    return detail::Mistake("the transaction is empty since its commit failed: begin it again");
  std::optional<Take> take = parts_.take;
  Deniable<Committed> done = Send(std::exchange(parts_, {}));
  // If this fails, the session has ended or goes on trying.
  static_cast<void>(Discard());
  has_commit_failed_ = !done.has_value();
  if (!done.has_value()) return {done.error(), done.denied()};
  return ResultOf(std::move(take), std::move(*done));
}

// Its next use is another owner, so that it does not re-enter the lock of a TryAcquire.
paxos::Status Transaction::Discard() {
  parts_ = {.owner = session_.NewOwner()};
  to_release_.clear();
  has_commit_failed_ = false;
  if (held_.empty()) return paxos::Status::Ok();
  const Deniable<Committed> done = Send({});
  held_.clear();
  return done.has_value() ? paxos::Status::Ok() : done.error();
}

// [S30] A Give fails unless its token holds the lock, so the gives are the checks of the tokens.
// A lock that the command may have given back must not look held.
Deniable<Committed> Transaction::Send(Transact transact) {
  for (const Lock& lock : held_) transact.gives.push_back(lock.AsGive());
  Deniable<Committed> done = ReplyAs<Committed>(session_.thread_->Perform(
      std::move(transact), {}, {.stops_locks_if_unanswered = !to_release_.empty()}));
  if (done.has_value()) {
    for (Lock& lock : held_) lock.Forget();
    for (Lock* lock : to_release_) lock->Forget();
    held_.clear();
  } else if (done.error().MayHaveTakenEffect()) {
    for (Lock* lock : to_release_) lock->Abandon();
    held_.clear();
  }
  return done;
}

Deniable<TransactionResult> Transaction::ResultOf(std::optional<Take> take, Committed committed) {
  TransactionResult result{committed.version, std::move(committed.sums)};
  if (!take || !committed.taken) return result;
  Deniable<Lock> lock = Lock::Accept(session_.thread_, std::move(*take),
                                     std::move(*committed.taken), Lock::Wording::kTake);
  if (!lock.has_value()) return lock.error().Annotate("committed, but its lock is not held");
  result.lock = std::move(*lock);
  return result;
}

}  // namespace lockservice
