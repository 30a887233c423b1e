// Plays requests on a copy of their locks, one after the other. That gives their outcomes, and the
// ScriptCommit that makes them true. It decides by the same Planner as a RequestRunner, to which a
// companion looks like a lock of the client's own.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/locks/planner.h"
#include "lockservice/objects/leases/script_commit.h"

namespace lockservice::doors::redis {

class Rehearsal {
 public:
  enum class Form : std::uint8_t {
    kPlain,      // it is free, or has no named holder of the client's user
    kHash,       // it has one, as Redisson's RLock does
    kOtherHash,  // a read-write lock or a semaphore
    kCompanion,
  };
  struct Lock {
    LeaseView view{};
    Occupancy occupancy{};
    bool is_awaited = false;
    bool is_watched = false;  // so a plain SET may take it
    // Its client is taken to have compared the value, so DEL and EXPIRE need no other evidence.
    bool is_compared = is_watched;
    Form form = Form::kPlain;
  };

  // `client` must be admitted, and outlive it.
  Rehearsal(const Client& client, paxos::LogTime now) : client_(client), now_(now) {
    grants_.set_first_token(client.grants.first_token());
    grants_.OnHangUp(client.grants.horizon());
  }

  void Add(const std::string& name, Lock lock);
  // `deadline`: that of its lease, if it has one.
  void AddCompanion(const std::string& name, const SavedNote& saved,
                    std::optional<paxos::LogTime> deadline);
  [[nodiscard]] const Lock& LockOf(const std::string& name) const { return locks_.at(name); }
  [[nodiscard]] bool Knows(const std::string& name) const { return locks_.contains(name); }
  [[nodiscard]] paxos::LogTime now() const { return now_; }
  void NoteCompared(const std::string& name) { locks_.at(name).is_compared = true; }
  // All its locks must have been added. None: their values have more than `bytes_max`.
  std::optional<LockOutcome> Play(const LockRequest& request, std::size_t bytes_max);
  // A FENCE has met these locks. The rehearsal is void, and must follow their new tokens.
  [[nodiscard]] const std::set<std::string>& tokens_due() const { return tokens_due_; }
  void MoveChangesTo(lockservice::detail::ScriptCommit& commit);

  // ---- for scripts
  // Whether Rewrite can change the lock. It does not ask whether the client is the holder.
  [[nodiscard]] bool CanRewrite(const std::string& name) const;
  void Rewrite(const lockservice::detail::NewNote& change);
  // The key must be free, or a companion.
  void Put(lockservice::detail::CompanionWrite write);
  void NoteCounter(const std::string& name) { counters_.push_back(name); }
  void Excuse(const std::string& name) { std::erase(disputed_, name); }

  // As Planner::Disputed, for all requests so far, also if the operator lets them pass.
  [[nodiscard]] const std::vector<std::string>& disputed() const { return disputed_; }
  // The locks that they have tried to free or to give another TTL.
  [[nodiscard]] const std::set<std::string>& touched() const { return touched_; }

 private:
  LockOutcome Look(const LockRequest& request);
  LockOutcome Decide(const LockRequest& request);
  LockOutcome Replace(const LockRequest& request);
  LockOutcome WriteNewValue(const LockRequest& request);
  bool AdmitNewValue(const LockRequest& request, const LockOutcome& seen);
  void Apply(const OpenLease& open);
  std::size_t Apply(const FreeHeld& free);
  bool Apply(const KeepHeld& keep);
  void KeepCompanion(const std::string& name, const KeepHeld& keep);
  // Null: the lease was there before.
  OpenLease* OpeningOf(LeaseId lease);

  const Client& client_;
  const Caller& caller_ = client_.steps.caller();
  const paxos::LogTime now_;
  OwnGrants grants_;  // those of the client on its locks, and the new ones
  std::map<std::string, Lock> locks_;
  std::vector<ActTogether::Step> steps_;
  std::map<std::string, lockservice::detail::NewNote> notes_;
  std::map<std::string, lockservice::detail::CompanionWrite> companions_;
  std::vector<std::string> counters_;
  std::vector<std::string> disputed_;
  std::set<std::string> touched_;
  std::set<std::string> tokens_due_;
};

}  // namespace lockservice::doors::redis
