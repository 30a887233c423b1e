// The keys of one run of a script: which of them are locks, and which of those the script holds.
// Redis has one kind of key, so the door goes by what the script does. This is what a write without
// NX does:
//
//   the key                    the write
//   is free                    takes the lock, if the script has read the key and gives it a TTL.
//                              Otherwise it makes a companion (objects/leases/script_commit.h)
//   is a companion             replaces it
//   seems the script's lock    changes its value. The token stays until FENCE is asked again
//   is another lock            takes it over under a new token, if it is the same user's
//
// A wrong guess of the holder gives no two values one token. A number that the script computes, and
// that outlasts a lock of the script, is a counter (ScriptCommit::counters).
//
// After an error, the script must be refused as a whole.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/locks/rehearsal.h"

namespace lockservice::doors::redis {

// "the script WHAT, but Quorate keeps only locks"
paxos::Status StoresData(const std::string& what);
// What is left of the TTL that was asked for, rounded to whole units.
std::int64_t TimeAsInRedis(paxos::Duration to_deadline, std::chrono::milliseconds unit);

class ScriptKeys {
 public:
  using Ttl = std::optional<std::chrono::milliseconds>;  // none: it stays
  // Adds a key to the rehearsal, unless it is there. False: the client has been refused.
  using LookAt = std::function<bool(const std::string&)>;

  // All must outlive it.
  ScriptKeys(Client& client, Rehearsal& rehearsal, const LookAt& look_at, const ScriptCall& call)
      : client_(client), rehearsal_(rehearsal), look_at_(look_at), call_(call) {}

  // Comes before each command on a key.
  paxos::Status Admit(const std::string& name, Right right);
  [[nodiscard]] const Rehearsal::Lock& LockOf(const std::string& name) const {
    return rehearsal_.LockOf(name);
  }

  // The script has learned whether the key exists.
  void NoteSeen(const std::string& name) { seen_.insert(name); }
  // It has read the value. If it was also given that value, it is taken to have compared the two.
  void NoteRead(const std::string& name);
  // It has named the holder by this word.
  void NoteHolder(const std::string& name, std::string_view word);

  // A command of plain locks. It fails where the door would not do what Redis does.
  paxos::Result<LockOutcome> Play(const LockRequest& request);
  paxos::Status Set(const std::string& name, const std::string& value, Ttl ttl);
  paxos::Result<std::int64_t> Add(const std::string& name, std::int64_t amount);
  // Sets the count in the one field of a hash, which takes the lock if that is free.
  paxos::Status SetEntries(const std::string& name, const std::string& holder,
                           std::int64_t entries);
  paxos::Status Delete(const std::string& name);

  // After the script's last command.
  paxos::Status End();

 private:
  paxos::Status Do(LockRequest request, const std::string& name);
  paxos::Status Create(const std::string& name, const std::string& value, Ttl ttl);
  paxos::Status Overwrite(const std::string& name, const std::string& value, Ttl ttl);
  [[nodiscard]] std::chrono::milliseconds TtlLeft(const std::string& name) const;
  [[nodiscard]] bool IsBesideItsLock(const std::string& name) const;
  [[nodiscard]] bool HasFoundTicket(const std::string& name) const;
  [[nodiscard]] bool Holds(const std::string& name) const;
  [[nodiscard]] bool HoldsAny() const;
  [[nodiscard]] bool IsCounter(const std::string& name) const;
  [[nodiscard]] const KeyRecord* StoredValueOf(const std::string& name) const;

  Client& client_;
  Rehearsal& rehearsal_;
  const LookAt& look_at_;
  const ScriptCall& call_;
  std::set<std::string> used_;
  std::set<std::string> found_;  // they were there before the script
  std::set<std::string> seen_;
  std::set<std::string> freed_;
  std::set<std::string> set_;  // taken without NX
  std::set<std::string> taken_over_;
  std::set<std::string> written_;              // as locks
  bool has_lock_ = false;                      // it has used a key that is held
  bool has_created_ = false;                   // a companion
  std::map<std::string, std::string> proofs_;  // the word by which it has named each holder
  std::map<std::string, paxos::Status> refused_without_lock_;
  std::set<std::uint64_t> own_commands_;  // that have granted or last renewed those keys
};

}  // namespace lockservice::doors::redis
