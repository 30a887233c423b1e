#include "lockservice/client/recipes/value_io.h"

#include "lockservice/client/deadline_io.h"

namespace lockservice {
namespace {

template <class Done>
Deniable<Version> VersionWritten(const Deniable<Done>& done) {
  if (!done.has_value()) return {done.error(), done.denied()};
  return done->version;
}

}  // namespace

paxos::Result<Indexed<ValueView>> Value::Get() {
  return session_.ReadAs<ValueView>(GetValue{name_});
}

Deniable<Version> Value::Set(std::string bytes, std::optional<Version> if_version) {
  const bool ends_with_session = lifetime_ == ValueLifetime::kSession;
  return VersionWritten(Write(PutValue{name_, std::move(bytes), ends_with_session}, if_version));
}

Deniable<Version> Value::Delete(std::optional<Version> if_version) {
  return VersionWritten(Write(DeleteValue{name_}, if_version));
}

Deniable<std::int64_t> Value::Add(std::int64_t amount, std::optional<Version> if_version) {
  const Deniable<Committed> done = Write(AddToValue{name_, amount}, if_version);
  if (!done.has_value()) return {done.error(), done.denied()};
  if (done->sums.empty()) return FailureOf(*done);
  return done->sums.front();
}

Deniable<Committed> Value::Write(ValueWrite write, std::optional<Version> if_version) {
  Transact transact{.owner = session_.NewOwner()};
  if (if_version) transact.checks.emplace_back(VersionIs{name_, *if_version});
  transact.writes.push_back(std::move(write));
  return ReplyAs<Committed>(session_.Call(std::move(transact)));
}

// Under the lock, a value changes only by ending with its session. Only that makes a try fail
// there.
Deniable<Version> Value::Update(const Edit& edit, const WaitOptions& wait) {
  const WaitDeadline deadline(wait);
  for (int tries = 0;; ++tries) {
    Transaction transaction(session_);
    if (tries >= kOptimisticTries) {
      const auto held =
          transaction.Acquire(name_, {"updates the value", deadline.left(), wait.cancel});
      if (!held.has_value()) return {held.error(), held.denied()};
    }
    Deniable<Version> done = EditIn(transaction, edit);
    if (!done.IsDenied(Denial::kVersionDiffers) && !done.IsDenied(Denial::kWriteLocked))
      return done;
  }
}

Deniable<Version> Value::EditIn(Transaction& transaction, const Edit& edit) {
  const paxos::Result<ValueView> seen = transaction.Get(name_);
  if (!seen.has_value()) return seen.error();
  paxos::Result<std::string> bytes = edit(*seen);
  if (!bytes.has_value()) return bytes.error();
  return VersionWritten(transaction.Put(name_, std::move(*bytes), lifetime_).Commit());
}

}  // namespace lockservice
