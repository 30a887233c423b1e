// Checks, writes and locks that take effect in one command, or not at all (S29).
//
//   Transaction(*session).IfVersion("a", seen).Put("a", "1").Add("changes", 1).Commit();
//
// It may also take locks one by one, which it holds until it ends (S30):
//
//   Transaction transfer(*session);
//   if (auto held = transfer.Acquire("accounts/ann"); !held) return held.error();
//   auto balance = transfer.Get("accounts/ann");
//   transfer.Put("accounts/ann", less(balance->bytes));
//   auto done = transfer.Commit();   // checks the tokens, writes, and releases
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/client/session_io.h"

namespace lockservice {

enum class ValueLifetime : std::uint8_t { kUntilDeleted, kSession };

struct TransactionResult {
  Version version{};                 // of all that it wrote
  std::vector<std::int64_t> sums{};  // one for each Add
  std::optional<Lock> lock{};        // of TryAcquire
};

// One thread at a time. Commit and Discard leave it empty, and ready to be used again. The
// destructor discards it without waiting.
class Transaction {
 public:
  // `session` must outlive it.
  explicit Transaction(Session& session);

  // ---- These ask the servers at once.

  // As Session::Acquire; a timeout of 0 is SQL's NOWAIT. The transaction is one owner, so it may
  // take a name again, also in a stronger mode. After a failure it keeps its other locks; after
  // Denial::kDeadlock (S21) or kUpgradeConflict, discard it, since others wait for them. A
  // durable owner is refused (kInvalidArgument): take such a lock from the Session, and see
  // Release.
  Deniable<Token> Acquire(const std::string& name, const LockOptions& options = {});
  // Commit checks that the value is still the one that was read. A Put or Delete of this
  // transaction shows, with version 0. An Add does not.
  paxos::Result<ValueView> Get(const std::string& name);

  // The newest token of Acquire; 0 if it holds nothing. Enter guards with this one: a guard does
  // not know owners, and would take an older token for stale once it has seen this one (guard.h).
  [[nodiscard]] Token token() const;

  // ---- These stay in the client until Commit.

  Transaction& IfVersion(std::string name, Version version);
  Transaction& IfAbsent(std::string name);
  // It also permits writing the value of that name.
  Transaction& IfHeld(std::string name, Token token);

  // A Put or Delete replaces earlier writes of its name. An Add must be its name's only write.
  Transaction& Put(std::string name, std::string bytes,
                   ValueLifetime lifetime = ValueLifetime::kUntilDeleted);
  Transaction& Delete(std::string name);
  Transaction& Add(std::string name, std::int64_t amount);

  // The commit takes this lock, which outlasts it, or fails with Denial::kBusy. Further calls add
  // names to the same Lock, which has the note and the terms of the first.
  Transaction& TryAcquire(const std::string& name, const LockOptions& options = {});
  // The commit gives back this lock of the same session, and may write the values of its names.
  // `lock` must stay where it is until then. If the commit is denied, it is still held. A durable
  // lock is freed only if the commit takes effect. If the outcome is unknown and it does not, the
  // lock is left behind for its durable owner.
  Transaction& Release(Lock& lock);

  // ---- Both give back the locks of Acquire, whatever they return.

  // After kNotFound or kUnavailable the outcome is unknown, and the locks of Release are given back
  // too, after their stop tokens have been stopped. MayHaveTakenEffect says whether anything may
  // have been written. To try again, begin with the first step: a failed Commit that is only
  // repeated fails with kInvalidArgument.
  Deniable<TransactionResult> Commit();
  paxos::Status Discard();

 private:
  Transaction& Replace(ValueWrite write);
  Deniable<Committed> Send(Transact transact);
  Deniable<TransactionResult> ResultOf(std::optional<Take> take, Committed committed);

  Session& session_;
  Transact parts_;
  std::vector<Lock> held_;
  std::vector<Lock*> to_release_;
  bool has_commit_failed_ = false;  // the last one
};

}  // namespace lockservice
