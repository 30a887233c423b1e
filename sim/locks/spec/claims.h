// What claims mean (S34): keys follow the holds and waits that they are tied to. A key gets its
// token when its claim is granted and ends when the claim does, and a placeholder goes once nobody
// needs to wait behind it. After each command every placeholder is looked at.
//
// ClaimSpec changes keys and only reads the locks. A claim is known by the index of the command
// that asked for it.
#pragma once

#include <utility>
#include <vector>

#include "sim/locks/spec/keys.h"

namespace paxos::sim {

class LockSpec;

class ClaimSpec {
 public:
  using Key = lockservice::KeyRecord;
  using Reply = lockservice::OperationReply;

  // All must outlive it.
  ClaimSpec(const LockSpec& locks, KeySpec& keys, GrantListener& listener)
      : locks_(locks), keys_(keys), listener_(listener) {}

  // Null: no key waits for this claim.
  [[nodiscard]] const Key* WaitingKeyOf(CommandIndex asked) const;
  // The placeholders of the tie's lock and mode, up to its own, whose keys wait no more. The
  // listener is told that they are passed, so the caller must delete them.
  [[nodiscard]] std::vector<Key> OrphansUpTo(const lockservice::KeyTie& tie) const;

  // The claim is granted or refused, and its key follows at once.
  void Conclude(CommandIndex asked, const Reply& reply);
  // Likewise, but its key follows in Settle.
  void ConcludeLater(CommandIndex asked, const Reply& reply) {
    answers_.emplace_back(asked, reply);
  }
  void EndKeysWithoutHolds(lockservice::LeaseId lease);
  // The last step of a command.
  void Settle();

 private:
  // By lock and mode, and then the oldest first.
  [[nodiscard]] std::vector<Key> Placeholders() const;
  void Check() const;

  const LockSpec& locks_;
  KeySpec& keys_;
  GrantListener& listener_;
  std::vector<std::pair<CommandIndex, Reply>> answers_;  // of this command
};

}  // namespace paxos::sim
