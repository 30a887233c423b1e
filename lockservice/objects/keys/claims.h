// How keys and their claims end together, and how long placeholders stay (S34). edit.h says what a
// claim is. The keys have all the state, so this class is made where it is needed.
//
// A placeholder goes when its claim is granted. If the claim ends while it waits, the placeholder
// stays as an *orphan*, since some clients go on when the keys before theirs are gone, and do not
// look for their own. An orphan goes when a later claim is granted, which it would hold up, or when
// the lock is idle. Of orphans that follow each other only the first is kept, so there is at most
// one more of them than there are waiters.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lockservice/objects/keys/key_store.h"
#include "lockservice/objects/locks/lock_set.h"

namespace lockservice::detail {

class Claims {
 public:
  Claims(KeyStore& keys, LockSet& locks) : keys_(keys), locks_(locks) {}

  // Of a key that has a claim. None: that waits, or its hold has ended.
  [[nodiscard]] std::optional<LockState::HoldAt> HoldOf(const KeyRecord& key) const;

  // The claim of `tie` is granted, so its placeholder and the orphans before it go. `revision` is
  // asked only if there are any.
  void ErasePlaceholdersUpTo(const KeyTie& tie, const std::function<Revision()>& revision);
  // False: it is not the wait of a claim.
  bool OnOutcome(const LateOutcome& late);
  // An edit has deleted or replaced `former`. Its claim ends, unless a key still has it.
  void EndClaimOf(const KeyRecord& former);
  // The lease ends. Its waits go with their keys, and its holds are the caller's to end.
  void EndKeysOf(paxos::SessionId lease);
  // Holds of the lease were freed or removed.
  void EndKeysWithoutHolds(paxos::SessionId lease);
  // Last in each command: removes the orphans that are not needed any more, and begins the turns of
  // contenders.
  void Settle();

  // After a snapshot has filled both. Returns what is wrong, or null.
  const char* OnLoaded();
  // S24: the keys of an endless lease, whose holds have been copied under `new_tokens`.
  void CopyKeys(const KeyStore& from, paxos::SessionId lease,
                const std::map<Token, Token>& new_tokens);

 private:
  [[nodiscard]] bool IsOrphan(const KeyRecord& placeholder) const;
  void EndKey(const KeyRecord& key);

  KeyStore& keys_;
  LockSet& locks_;
};

}  // namespace lockservice::detail
